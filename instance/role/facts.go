package role

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

// Facts is what this instance knows about itself and its peers at one moment.
type Facts struct {
	// Instance is this instance's name.
	Instance string
	// ServerRunning is true if mysqld responds, and ServerGone if no mysqld process exists. Both are false while mysqld
	// starts or hangs.
	ServerRunning bool
	ServerGone    bool
	// ServerStarting is true if mysqld was started but does not accept connections yet, so it takes no writes.
	// ServerStuck is true if it runs but has been unresponsive for too long, or has not become read-only in time for
	// fencing.
	ServerStarting bool
	ServerStuck    bool
	// ServerKilled is true if mysqld was killed so long ago that it cannot answer clients, although its process still
	// exists.
	ServerKilled bool
	// ServerHeld is true if mysqld is kept stopped, or is stopping for that purpose. It is not restarted automatically.
	ServerHeld bool
	// MySQL is the server's state. It is nil unless ServerRunning.
	MySQL *protocol.MySQL
	// SemiSync is true if semi-synchronous replication is configured.
	SemiSync bool
	// PurgesRelayLog reports whether changing the source or the delay deletes the relay log: the flavor lacks KeepsRelayLog.
	PurgesRelayLog bool
	// RefetchDue is true if MayRefetch has held for RefetchAfter.
	RefetchDue bool `json:",omitzero"`
	Lease      LeaseFacts
	// Peers holds the other instances' latest answers. It is nil if they have not been queried since the last step that
	// changed something.
	Peers *Peers
	// ApplierLocked is true if the applier has long been waiting for another session's lock.
	ApplierLocked bool
	// RetryDue is true if a replication thread that stopped with an error may be restarted.
	RetryDue bool
	// StaleLogin reports whether the replication channel should be given another password.
	StaleLogin bool
	// LatelyPrimary is true if this instance was the primary so recently that the primary's clients may still be routed
	// here.
	LatelyPrimary bool
	// OncePrimary is true if this manager has seen the instance as the primary, or found that it had been.
	OncePrimary bool
	// Misled is true if clients whose writes were refused are still connected. It is only used if MayMislead.
	Misled bool
	// HandoverOverdue is true if a fenced primary has timed out waiting for a replica to hold all its transactions.
	HandoverOverdue bool
	// LeavingOverdue is true if an instance that is being removed has timed out waiting for its applier to stop.
	LeavingOverdue bool
	// LetGo is true if the operator has just asked to release commits that wait for acknowledgements that cannot come.
	LetGo bool
	// NoRoom is true if the data volume is full, so commits block.
	NoRoom bool
	// TransitionKnown is how long this manager has known of the current transition attempt.
	TransitionKnown time.Duration
	// Proxies is the progress of the proxy sidecars in leaving this server.
	Proxies rolestream.Progress `json:",omitzero"`
	// AcksOverdue is true if commits have waited for acknowledgements for longer than Intent.AckTimeoutMillis.
	AcksOverdue bool
	// OfflineFor is how long the server has been writable while it refuses clients.
	OfflineFor time.Duration `json:",omitzero"`
	// Closed is set if this manager made the running server writable and something else then made it read-only.
	Closed *Closed
	// Refusal is this manager's recent refusal. It stands until the operator makes another attempt or, for a resume,
	// until it is re-evaluated.
	Refusal *Refusal
	// ShuttingDown is true if the Pod is being stopped, so the instance no longer takes the primary role. StepDownDue
	// is true once the operator's time for a switchover has passed, and the instance steps down by itself.
	ShuttingDown bool
	StepDownDue  bool
	// Source is about the source of a replica cluster. It is nil unless ServerRunning, and may be nil in other Clusters.
	Source *SourceFacts
}

// Closed describes a primary that was made read-only outside the operator.
type Closed struct {
	// Wait is how long the server must stay read-only, because this has happened before.
	Wait time.Duration
	// Recorded is true if the Lease records that the server is about to be made writable again.
	Recorded bool
}

// Refusal is why this instance did not take or resume the primary role.
type Refusal struct {
	// Attempt identifies the refused transition. It is empty for a resume, which Generation identifies.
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

// LeaseFacts is the primary lease as this instance last saw it.
type LeaseFacts struct {
	// Known is false until the Lease has been read.
	Known bool
	// Holder is the instance that holds the lease, or "" if it is free.
	Holder string
	// Version is the Lease's resourceVersion.
	Version string
	// Mine is true if this Pod is the holder. InForce is true until the renewal deadline, and Left is the time to that
	// deadline.
	Mine    bool
	InForce bool
	Left    time.Duration
	// SelfFenced is true from when this manager missed the renewal deadline until it has the lease again.
	SelfFenced bool `json:",omitzero"`
	// Expired is true if another instance's lease was observed for a full TTL without a renewal.
	Expired bool
	// PromisedTo is the holder whose lease this instance recently confirmed, or "". This instance does not acquire the
	// lease until that promise expires.
	PromisedTo string
	// Unwatched is true if no watchdog would kill the server if its manager stalled.
	Unwatched bool
	// Handoff is what the last holder had executed once it was read-only. It is nil if missing or unreadable.
	// HandoffAttempt is the transition that it was recorded for.
	Handoff        *gtid.Set
	HandoffAttempt string
}

func (l LeaseFacts) held() bool { return l.Known && l.Mine && l.InForce }

// handedOver reports whether the old primary recorded its handoff for this attempt.
func (l LeaseFacts) handedOver(attempt string) bool {
	return l.Handoff != nil && l.HandoffAttempt == attempt
}

// Peers is the result of one round of queries to all other instances of the Cluster.
type Peers struct {
	// SinceLease is true if the round began after this instance acquired the lease. No instance can write from then on,
	// so the answers are final.
	SinceLease bool
	// Answers holds the instances that answered. Silent names the unreachable ones.
	Answers []Peer
	Silent  []string
}

// Peer is another instance's answer.
type Peer struct {
	Instance   string
	ServerUUID string
	Generation int64
	Executed   gtid.Set
	Held       gtid.Set
	// Received is what the peer received from SourceUUID, its current or last source.
	Received   gtid.Set
	SourceUUID string
	// ReadOnly is true if the peer's server refuses client writes.
	ReadOnly bool
	// Errant is the peer's transactions that the operator has marked: no primary had them, or the user accepted their
	// loss. They do not block a promotion. Any other transaction that the peer holds can.
	Errant gtid.Set
	// WithoutData is protocol.MySQL.WithoutData. It blocks no promotion.
	WithoutData gtid.Set
	// Excluded is true if no acknowledged commit depends on the peer. It blocks no promotion.
	Excluded bool
	// RolledBack is what the peer's last rewind removed. The operator may not have recorded it yet.
	RolledBack gtid.Set `json:",omitzero"`
	// NonAcker is true if the peer has confirmed that it no longer acknowledges commits.
	NonAcker bool `json:",omitzero"`
	// LacksAckers is true if the peer is writable, and its commits wait for replicas that are not connected.
	LacksAckers bool `json:",omitzero"`
	// Purged is what the peer's binary log no longer has.
	Purged gtid.Set `json:",omitzero"`
	// Source is what the primary of a replica cluster last read of its source, or nil.
	Source *protocol.SourceState
}

// PeerOf converts an instance's report and its marked errant transactions to a Peer. It returns false if the instance's
// mysqld did not respond, because its GTID sets are then unknown.
func PeerOf(r *protocol.Report, errant gtid.Set) (p Peer, ok bool) {
	m := r.MySQL
	if m == nil {
		return p, false
	}
	p = Peer{
		Instance: r.Instance, ServerUUID: m.ServerUUID, Generation: r.Role.Generation,
		Executed: m.Executed, Held: m.Held(), ReadOnly: m.Closed(), Errant: errant, WithoutData: m.WithoutData,
		NonAcker: r.Role.NonAcker != 0, LacksAckers: m.Writable() && !m.SemiSync.CanAcknowledge(), Purged: m.Purged,
	}
	if m.Replication != nil {
		p.Received, p.SourceUUID = m.Replication.Received, m.Replication.SourceUUID
	}
	if r.Rewind != nil {
		p.RolledBack = r.Rewind.Removed
	}
	if r.Following != nil {
		p.Source = r.Following.Source
	}
	return p, true
}

// sentBy returns what the peer received from a server, without the marked errant transactions.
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

// holding counts the peers that hold all of set.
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
	// Known is false until the Cluster has been read.
	Known bool
	// Live is true if this pass read the Cluster and the Lease directly from the API server.
	Live           bool
	CurrentPrimary string
	Generation     int64
	Transition     *Transition
	// PromotionExecuted is what the current primary had executed at its promotion, or nil if that is not recorded.
	// PromotionUnreadable is true if the recorded set does not parse.
	PromotionExecuted   *gtid.Set
	PromotionUnreadable bool
	// PrimaryFailing is true if the operator replaces the primary because it has failed or clients cannot reach it.
	PrimaryFailing bool `json:",omitzero"`
	// Diverged is true if the operator found errant transactions on this instance.
	Diverged bool
	// Rewound is true if this instance was rewound as a former primary, which gave it a new server UUID.
	Rewound bool
	// RolledBack is what the recorded rewinds of all instances removed, or nil. It is a pointer so that an Intent stays
	// comparable.
	RolledBack *gtid.Set `json:",omitempty"`
	// Leaving is true if a scale-down is removing or has removed this instance. Its held set must stop growing.
	Leaving bool
	// Awaited is set while a requested switchover or a stopping primary waits for this instance to catch up.
	Awaited bool
	// Fenced is true if the user took this instance out of service. Its mysqld must be stopped.
	Fenced bool
	// FenceAsked is true if the user's fencing request names this instance, whether or not the operator has accepted
	// it. A mysqld that is kept stopped is then not started.
	FenceAsked bool
	// AckCount is how many acknowledgements the primary waits for. AckTimeoutMillis is how long it waits; 0 keeps the
	// server's setting.
	AckCount         int
	AckTimeoutMillis int64
	// AcksBeginWith is how many replicas must be able to acknowledge before a writable primary first enables semi-sync.
	// It is 0 once commits have waited for acknowledgements; from then on they always wait.
	AcksBeginWith int
	// Alone is true if the status lets the primary commit without acknowledgements, although semi-sync is configured.
	Alone bool `json:",omitzero"`
	// Ackers must hold the primary's transactions before it admits clients. It is nil if none must; see AckersOf.
	Ackers *Ackers `json:",omitempty"`
	// Timeline interprets the GTID sets of this Cluster. The sets in Facts and Intent are resolved by it.
	Timeline gtid.Timeline `json:"-"`
	// NonAcker is the generation of this instance's entry in status.neverPromote, or 0. With one, it must not
	// acknowledge commits.
	NonAcker int64
	// Unrecorded is true until the status shows that this instance has data; see Unrecorded.
	Unrecorded bool `json:",omitzero"`
	// RelayLogChosen is true if the user has chosen a background flush, by relayLogFlush or a sync_relay_log other than 1.
	RelayLogChosen bool
	// SpecGeneration is the Cluster's metadata.generation if it is fenced by acknowledgements, and otherwise 0.
	SpecGeneration int64
	// Replica is nil unless the Cluster is or was a replica cluster.
	Replica *ReplicaIntent
}

// Kind is the reason for a change of primary.
type Kind string

// The kinds, as in the API.
const (
	Bootstrap  Kind = "bootstrap"
	Switchover Kind = "switchover"
	Failover   Kind = "failover"
)

// Transition is the change of primary in progress. To is empty while the primary must still stop before an election.
type Transition struct {
	Attempt    string
	Kind       Kind
	From, To   string
	Generation int64
	// Unserved is true if clients are no longer routed to the old primary, whatever its state.
	Unserved bool
	// Elected is the GTID set or position that the target of a failover held when it was chosen.
	Elected string
	// Revocation has an ID if the replicas must not acknowledge the old primary's commits.
	Revocation api.Revocation
}

// successor describes the next primary, for messages.
func (t *Transition) successor() string {
	if t.To == "" {
		return "the next elected replica"
	}
	return t.To
}

// pending returns the unfinished transition, or nil. A transition is finished once the Cluster has reached or passed
// its generation.
func (i Intent) pending() *Transition {
	t := i.Transition
	if t == nil || t.Generation != i.Generation+1 {
		return nil
	}
	return t
}
