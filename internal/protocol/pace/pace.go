// Package pace holds the instance manager's intervals and timeouts. The simulator uses the same values, so its results
// hold for the shipped code. The primary lease's timings are in package lease.
// It also divides a Pod's termination grace period.
//
// The package holds only constants, and imports nothing from this module.
package pace

import "time"

// Timings of the role loop, which reads, decides, runs a step and repeats.
const (
	// ReadTimeout bounds reading the server's facts. AskTimeout bounds a query to another instance.
	ReadTimeout = 5 * time.Second
	AskTimeout  = 2 * time.Second
	// StepTimeout bounds a step. DemoteTimeout bounds making the server read-only, and OpenTimeout making it writable.
	StepTimeout   = 15 * time.Second
	DemoteTimeout = 30 * time.Second
	OpenTimeout   = 2 * time.Second
	// StepDownDrain is how long client transactions may finish in a planned step-down. FenceDrain is the same for
	// self-fencing. FenceRetry is the delay after a failed attempt to self-fence.
	StepDownDrain = time.Second
	FenceDrain    = 500 * time.Millisecond
	FenceRetry    = 200 * time.Millisecond
	// IdleBound is how long a planned step-down may disconnect idle clients before it stops writes.
	IdleBound = 10 * time.Second
	// MaxSteps limits the steps of one pass. RestPause is the interval between idle passes.
	MaxSteps  = 32
	RestPause = 5 * time.Second
	// A wait is rechecked after FirstWait, doubling up to LastWait. After LongWait it counts as idle.
	FirstWait = 50 * time.Millisecond
	LastWait  = time.Second
	LongWait  = 30 * time.Second
	// A failed step is retried after FirstRepeat, doubling up to LastRepeat.
	FirstRepeat = 100 * time.Millisecond
	LastRepeat  = 5 * time.Second
	// AnswersLast is the maximum age of a peer's answer. RefusalLasts is how long a refused step is not retried.
	// RetryBroken is the interval between restarts of replication that stopped with an error.
	AnswersLast  = 5 * time.Second
	RefusalLasts = 10 * time.Second
	RetryBroken  = 30 * time.Second
	// ApplierBound is how long the next primary's applier may make no progress before the manager checks whether
	// clients block it.
	ApplierBound = 10 * time.Second
	// AdmitBound is how long a primary with dataDurability: preferred refuses clients while too few replicas hold its
	// transactions.
	AdmitBound = 5 * time.Second
	// RoutesLag is how long clients may be routed to a former primary after the operator has finished the transition. The
	// endpoints and each node's kube-proxy must follow, and by default kube-proxy syncs once a second.
	RoutesLag = 3 * time.Second
	// RoutesLagAfterOutage replaces RoutesLag after the API server was unreachable. kube-proxy then waits for up to a minute
	// before it watches the endpoints again.
	RoutesLagAfterOutage = time.Minute + RoutesLag
	// RoutesHold is how long a change of primary leaves the Pods' labels and readiness as they are. A change of either would
	// start a sync period of kube-proxy, for which the route to the new primary would then wait.
	RoutesHold = 3 * time.Second
	// ReassertPause is the minimum interval between two reversals of an external change to read-only, if the Cluster
	// sets no failover cooldown. ClockError is how far in the future the record of the last reversal may be and still
	// count.
	ReassertPause = 5 * time.Minute
	ClockError    = 5 * time.Minute
)

// Timings of a shutdown.
const (
	// Unannounced is how long a switchover may take if the Pod is stopped without being deleted. A node that shuts down
	// chooses its Pods' grace period, and some allow only 15 s.
	Unannounced = 5 * time.Second
	// HandoffBound is how long a primary that has stepped down waits for one replica to hold all its transactions. It
	// counts from the closest replica's last progress.
	HandoffBound = 5 * time.Second
	// LeaveBound is how long a replica that is being removed waits for its applier to stop before it stops the
	// receiver.
	LeaveBound = 10 * time.Second
	// StepDownBound is how long the server may take to become read-only.
	StepDownBound = 60 * time.Second
	// HangBound is how long a running server may be unresponsive before it is killed. It cannot hand off, and no
	// instance can be promoted until its lease is free. A volume that accepts no writes for as long also counts as a
	// hang.
	HangBound = 10 * time.Second
	// GraceMargin is the part of the Pod's grace period that is reserved for the manager itself.
	GraceMargin = 3 * time.Second
)

// CloseBound returns how long a server may take to become read-only. On a full volume it may never finish.
func CloseBound(noRoom bool) time.Duration {
	if noRoom {
		return HangBound
	}
	return StepDownBound
}

// ShutdownFor returns the longest time that a shutdown may take in a grace period. The rest is reserved for the
// manager. A primary waits at most half of it for a successor.
func ShutdownFor(grace time.Duration) time.Duration {
	return max(grace-GraceMargin, GraceMargin)
}

// A server that exited is restarted after FirstRestart, doubling up to LastRestart. FactsEvery is how often the manager
// reads the facts for its report. AcksEvery is how often it checks whether commits are acknowledged. AckMargin is the
// extra time that the server gets to end a commit's wait by itself.
const (
	FirstRestart = 250 * time.Millisecond
	LastRestart  = 10 * time.Second
	FactsEvery   = time.Second
	AcksEvery    = 100 * time.Millisecond
	AckMargin    = time.Second
)
