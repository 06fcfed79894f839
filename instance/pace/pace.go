// Package pace has the pauses and bounds of an instance's manager that the simulator runs with, too: what it shows
// holds for what is shipped. Those of the primary lease are in package lease.
//
// It holds nothing but constants, and imports nothing of ours.
package pace

import "time"

// Of the role loop: it reads, decides, takes a step, and begins again.
const (
	// ReadTimeout bounds the reading of the server's facts, AskTimeout a question to another instance.
	ReadTimeout = 5 * time.Second
	AskTimeout  = 2 * time.Second
	// StepTimeout bounds a step; DemoteTimeout the one that makes the server read-only, OpenTimeout the one that opens it.
	StepTimeout   = 15 * time.Second
	DemoteTimeout = 30 * time.Second
	OpenTimeout   = 2 * time.Second
	// StepDownDrain is how long client transactions may finish by themselves in a planned step-down, FenceDrain in a
	// fence for a lease that could not be renewed; FenceRetry is the pause after one that failed.
	StepDownDrain = time.Second
	FenceDrain    = 500 * time.Millisecond
	FenceRetry    = 200 * time.Millisecond
	// MaxSteps is how many steps one turn takes, RestPause the pause where nothing is to be done.
	MaxSteps  = 32
	RestPause = 5 * time.Second
	// A wait is looked at again after FirstWait, then after twice as long, up to LastWait; one that has lasted for
	// LongWait is at rest.
	FirstWait = 50 * time.Millisecond
	LastWait  = time.Second
	LongWait  = 30 * time.Second
	// What failed is repeated after FirstRepeat, then after twice as long, up to LastRepeat.
	FirstRepeat = 100 * time.Millisecond
	LastRepeat  = 5 * time.Second
	// AnswersLast is how old an answer of another instance may be, RefusalLasts for how long a refused step is not tried
	// again, RetryBroken the pause between two starts of replication that stopped with an error.
	AnswersLast  = 5 * time.Second
	RefusalLasts = 10 * time.Second
	RetryBroken  = 30 * time.Second
	// ApplierBound is for how long the applier of an instance that is to take the role may apply nothing before it is looked
	// whether clients hold it up.
	ApplierBound = 10 * time.Second
	// RoutesLag is how long clients may be led to a former primary after the Cluster names another: until the
	// labels, the endpoints and each node's kube-proxy, which by default programs once a second, have followed.
	RoutesLag = 3 * time.Second
	// ServeOn is how long a primary whose role is moved goes on for the clients that it has, from when it first sees that.
	// Meanwhile new ones are led away, and each kube-proxy begins the second in which it changes its node no more. The new
	// primary should be there when that second is over: this leaves 0.45 s of it for the handover and for the news of it.
	ServeOn = 550 * time.Millisecond
	// ReassertPause is between two openings of a server that somebody else made read-only, where the Cluster names no
	// minimum time between failovers. ClockError is how far in the future the record of the last may lie and still count.
	ReassertPause = 5 * time.Minute
	ClockError    = 5 * time.Minute
)

// Of the end of a server.
const (
	// Unannounced is how long the role may take to be moved where the Pod is not being deleted: a machine that shuts down gives
	// its Pods what it likes, and some give 15 s.
	Unannounced = 5 * time.Second
	// HandoffBound is how long a primary that has stepped down waits for one replica to hold what it executed, from when the nearest
	// last came closer to that.
	HandoffBound = 5 * time.Second
	// LeaveBound is how long a replica that is being removed waits for its applier to end before it receives nothing more.
	LeaveBound = 10 * time.Second
	// StepDownBound is how long the server may take to become read-only.
	StepDownBound = 60 * time.Second
	// HangBound is for how long a server that runs may answer nothing at all before it is killed: it can hand nothing
	// over, and until its lease is free nobody can take the role. A volume that takes nothing for as long counts as one that hangs.
	HangBound = 10 * time.Second
	// GraceMargin is kept of the Pod's grace period, for the manager itself.
	GraceMargin = 3 * time.Second
)

// CloseBound is how long a server may take to become read-only. On a volume without room it may never.
func CloseBound(noRoom bool) time.Duration {
	if noRoom {
		return HangBound
	}
	return StepDownBound
}

// ShutdownFor is how long a shutdown takes at most in a grace period: what is left is for the manager itself. A primary
// waits no longer than half of it for somebody to take the role.
func ShutdownFor(grace time.Duration) time.Duration {
	return max(grace-GraceMargin, GraceMargin)
}

// A server that ended is started again after FirstRestart, then after twice as long, up to LastRestart. FactsEvery is how
// often the manager reads its facts for the report, AcksEvery how often whether commits are acknowledged. AckMargin is what a
// server has to end the waiting of a commit by itself.
const (
	FirstRestart = 250 * time.Millisecond
	LastRestart  = 10 * time.Second
	FactsEvery   = time.Second
	AcksEvery    = 100 * time.Millisecond
	AckMargin    = time.Second
)
