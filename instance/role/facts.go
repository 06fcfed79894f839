package role

import (
	"time"

	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/protocol"
)

// Facts is what this instance knows of itself and its peers at one moment.
type Facts struct {
	// Instance is this instance's name.
	Instance string
	// ServerRunning tells that mysqld answers; ServerGone that no mysqld process exists. Between the two
	// lies a server that is starting or hanging.
	ServerRunning bool
	ServerGone    bool
	// ServerStarting tells that mysqld was started and does not accept connections yet: it takes no writes.
	// ServerStuck tells that it runs and has for too long answered nothing, or not become read-only for a fence.
	ServerStarting bool
	ServerStuck    bool
	// ServerKilled tells that it was killed so long ago that nobody is answered any more, though its process is still there.
	ServerKilled bool
	// ServerHeld tells that the server is kept stopped, or being stopped for that: it is not started again by itself.
	ServerHeld bool
	// MySQL is what the server answered; nil unless ServerRunning.
	MySQL *protocol.MySQL
	// SemiSync tells that semi-synchronous replication is configured.
	SemiSync bool
	// PurgesRelayLog reports whether changing the source or the delay deletes the relay log: the flavor lacks KeepsRelayLog.
	PurgesRelayLog bool
	Lease          LeaseFacts
	// Peers is what the other instances answered when last asked; nil when they were not asked since the
	// last step that changed something.
	Peers *Peers
	// ApplierLocked tells that the applier has waited for long for a lock that somebody else has.
	ApplierLocked bool
	// RetryDue tells that a replication thread that stopped with an error may be started again.
	RetryDue bool
	// StaleLogin reports whether the replication channel should be given another password.
	StaleLogin bool
	// LatelyPrimary tells that this instance was the primary until a moment ago: clients of the primary may
	// still be led here.
	LatelyPrimary bool
	// Misled tells that clients are connected whose writes were refused. It is looked at only where MayMislead.
	Misled bool
	// HandoverOverdue tells that a fenced primary has waited long enough for a replica that holds everything.
	HandoverOverdue bool
	// LeavingOverdue tells that an instance that is being removed has waited long enough for its applier to end.
	LeavingOverdue bool
	// LetGo tells that the operator asked, a moment ago, to let commits go that wait for acknowledgements which do not
	// come.
	LetGo bool
	// NoRoom tells that the server's volume takes no more: commits wait.
	NoRoom bool
	// TransitionKnown is for how long this manager has known of the attempt of the transition that is under way.
	TransitionKnown time.Duration
	// AcksOverdue tells that commits have waited for acknowledgements for longer than Intent.AckTimeoutMillis.
	AcksOverdue bool
	// Closed is set when somebody else made the running server read-only, which this manager had opened.
	Closed *Closed
	// Refusal is what this manager refused a moment ago; it stands until the operator makes another attempt
	// or, for a resume, until it is looked at again.
	Refusal *Refusal
	// ShuttingDown tells that the Pod is being stopped: the role is not taken any more. StepDownDue tells
	// that the operator had its time to move the role away, and that this instance now gives it up itself.
	ShuttingDown bool
	StepDownDue  bool
}

// Closed is a primary that somebody else made read-only.
type Closed struct {
	// Wait is how long it must stay so, since the same has happened before.
	Wait time.Duration
	// Recorded tells that the opening which is due is recorded on the Lease.
	Recorded bool
}

// Refusal is why this instance did not take, or take up again, the role.
type Refusal struct {
	// Attempt is the transition that was refused; empty for a resume, which Generation then names.
	Attempt    string
	Generation int64
	Why        string
}

func (r *Refusal) ofAttempt(attempt string) bool {
	return r != nil && attempt != "" && r.Attempt == attempt
}

func (r *Refusal) ofResume(generation int64) bool {
	return r != nil && r.Attempt == "" && r.Generation == generation
}

// LeaseFacts is the primary lease as last seen, and what it means to this instance.
type LeaseFacts struct {
	// Known is false until the Lease was read once.
	Known bool
	// Holder is the instance that holds it; empty when it is free.
	Holder string
	// Mine tells that this very Pod is the holder; InForce that its renewal deadline has not passed, and Left is how long
	// that is away.
	Mine    bool
	InForce bool
	Left    time.Duration
	// Expired tells that another's lease was watched for a whole TTL without a renewal.
	Expired bool
	// PromisedTo is the holder that this instance has vouched for a moment ago: until the promise ends, it does
	// not take the lease. Empty when there is none.
	PromisedTo string
	// Unwatched tells that nobody would kill the server if its manager stood still.
	Unwatched bool
	// Handoff is what the last holder had executed when it was read-only; nil when none is recorded or it
	// cannot be read. HandoffAttempt is the transition it was recorded for.
	Handoff        *gtid.Set
	HandoffAttempt string
}

func (l LeaseFacts) held() bool { return l.Known && l.Mine && l.InForce }

// handedOver tells that the old primary recorded what it had executed, for this very attempt.
func (l LeaseFacts) handedOver(attempt string) bool {
	return l.Handoff != nil && l.HandoffAttempt == attempt
}

// Peers is one round of questions to every other instance of the Cluster.
type Peers struct {
	// SinceLease tells that they were asked after this instance took the lease: from then on nobody can
	// write, and what they hold is final.
	SinceLease bool
	// Answers holds those that answered, Silent names those that did not.
	Answers []Peer
	Silent  []string
}

// Peer is what one other instance answered.
type Peer struct {
	Instance   string
	ServerUUID string
	Generation int64
	Executed   gtid.Set
	Held       gtid.Set
	// Received is what it received of the server with SourceUUID, which it follows or followed last.
	Received   gtid.Set
	SourceUUID string
	// ReadOnly tells that its server takes no writes of clients.
	ReadOnly bool
	// Errant is what the operator has marked of what it holds: that no primary had, or a person has given up. It is no reason
	// against a promotion; whatever else this instance holds is.
	Errant gtid.Set
}

// PeerOf is what an instance answered, of which that much is marked as errant; false when its server did not answer: then it
// says nothing of what it holds.
func PeerOf(r *protocol.Report, errant gtid.Set) (p Peer, ok bool) {
	m := r.MySQL
	if m == nil {
		return p, false
	}
	p = Peer{
		Instance: r.Instance, ServerUUID: m.ServerUUID, Generation: r.Role.Generation,
		Executed: m.Executed, Held: m.Held(), ReadOnly: m.Closed(), Errant: errant,
	}
	if m.Replication != nil {
		p.Received, p.SourceUUID = m.Replication.Received, m.Replication.SourceUUID
	}
	return p, true
}

// sentBy is what it received of a server and nobody has given up.
func (p Peer) sentBy(serverUUID string) gtid.Set {
	if p.SourceUUID != serverUUID {
		return gtid.Set{}
	}
	return p.Received.Minus(p.Errant)
}

func (p *Peers) find(instance string) (Peer, bool) {
	if p == nil {
		return Peer{}, false
	}
	for _, a := range p.Answers {
		if a.Instance == instance {
			return a, true
		}
	}
	return Peer{}, false
}

// holding is how many of them hold all of a set.
func (p *Peers) holding(set gtid.Set) int {
	n := 0
	for _, a := range p.Answers {
		if a.Held.Contains(set) {
			n++
		}
	}
	return n
}

// Intent is the Cluster as last seen.
type Intent struct {
	// Known is false until the Cluster was read once.
	Known bool
	// Live tells that the Cluster and the Lease were read from the API server itself in this very pass.
	Live           bool
	CurrentPrimary string
	Generation     int64
	Transition     *Transition
	// PromotionExecuted is what the current primary had executed at its promotion; nil when none is
	// recorded, PromotionUnreadable when what is recorded does not parse.
	PromotionExecuted   *gtid.Set
	PromotionUnreadable bool
	// Diverged tells that the operator found this instance to hold what the primary does not.
	Diverged bool
	// Leaving tells that scaling down takes this instance out, or has: what it holds is to be final.
	Leaving bool
	// Awaited is set while a switchover that the user requested waits for this instance to catch up.
	Awaited bool
	// Fenced tells that a person took this instance out of service: its server is to be stopped.
	Fenced bool
	// FenceAsked tells that the person's own words name this instance, whatever the operator has made of them: a server that
	// is kept stopped is not started.
	FenceAsked bool
	// AckCount is how many acknowledgements the primary waits for, AckTimeoutMillis for how long; 0 as its server has it.
	AckCount         int
	AckTimeoutMillis int64
	// AcksBeginWith is how many replicas must be able to acknowledge before the commits of a primary that takes writes
	// begin to wait for them; 0 once they have waited, from when on they always do.
	AcksBeginWith int
	// Timeline interprets the GTID sets of this Cluster. The sets in Facts and Intent are resolved by it.
	Timeline gtid.Timeline `json:"-"`
	// RelayLogChosen is true if the user has chosen a background flush, by relayLogFlush or a sync_relay_log other than 1.
	RelayLogChosen bool
}

// Kind says why the primary changes.
type Kind string

// The kinds, as in the API.
const (
	Bootstrap  Kind = "bootstrap"
	Switchover Kind = "switchover"
	Failover   Kind = "failover"
)

// Transition is the one change of primary that is under way. To is empty while the primary has still to stop, so that
// another can be elected.
type Transition struct {
	Attempt    string
	Kind       Kind
	From, To   string
	Generation int64
	// Unserved tells that clients are not led to the old primary any more, whatever it does.
	Unserved bool
	// Elected is the GTID set or position that the target of a failover held when it was chosen.
	Elected string
}

// successor is who is to take the role, in words.
func (t *Transition) successor() string {
	if t.To == "" {
		return "the next elected replica"
	}
	return t.To
}

// pending returns the transition that is still to be carried out. One whose target is already the primary
// in its generation, or that belongs to an earlier generation, is over.
func (i Intent) pending() *Transition {
	t := i.Transition
	if t == nil || t.Generation != i.Generation+1 {
		return nil
	}
	return t
}
