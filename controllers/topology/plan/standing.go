package plan

import api "cnmsql.co/operator/api/v1alpha1"

// Judge gives the code shared by all replication modes its view of replication. It reads the plan, so its results
// reflect the steps that have already run.
type Judge interface {
	Standing(instance string) Standing
	Primary() PrimaryStanding
	// ScaleUpBlocker is what must happen before an instance is added; empty for nothing.
	ScaleUpBlocker() string
	// BlockedWrites is why commits on a writable primary hang, with a condition's reason; empty when they complete.
	BlockedWrites() (reason, text string)
	// DisruptionBlocker is why this instance must not be disrupted now; empty if it may be.
	DisruptionBlocker(instance string) string
	Auditor
	Traits() Traits
}

// Auditor judges whether a replica can hold acknowledged commits that the primary lacks.
type Auditor interface {
	// WithinPrimary reports whether an instance is seen now to hold no transaction that the primary never had.
	WithinPrimary(instance string) bool
	// KeptCommits reports whether the primary is known to have every acknowledged commit that the earlier primary of
	// this record had. It is asked in the pass that first sees a promotion.
	KeptCommits(earlier *api.AutoReinitStatus) bool
}

// Traits are the fixed properties of a replication mode.
type Traits struct {
	// Quorum is set if commits need a majority of the instances, so that they leave strictly one after another.
	Quorum bool
	// Leaving is the text that follows an instance's name in the message about its removal by a scale-down.
	Leaving string
	// Asleep, Awake and Waking are message texts about the primary role: when hibernation starts, when it ends, and
	// until there is a primary again.
	Asleep, Awake, Waking string
}

// Standing is the judgment of one instance. Each part is computed on demand, since several compare GTID sets.
type Standing interface {
	// Route is whether it serves writes and reads, as its Pod's labels should show. The instance must have a Pod.
	Route() (role string, routable bool)
	Replica() Replica
	// UpToDate reports whether a replica that is Following has all that the status records of the primary.
	UpToDate() bool
	// Problem describes a replica that is listed as broken, with the remedy.
	Problem() string
	// Removal is the next step of removing it while the replicas in stay remain. leaving is set after the step Leave.
	Removal(stay []string, leaving bool) Removal
	// Handover is why the primary cannot switch over to a replica before a restart; empty if it can.
	Handover() string
	// Indispensable is why its data must not be discarded while it is in service; empty if it may be.
	Indispensable() string
	// OutageWarning is the effect of its absence on commits, to append to a message; empty for none.
	OutageWarning() string
}

// Replica is an instance's replication state.
type Replica struct {
	// Receiving is set while it is in service and receives from the primary, Following while it also applies.
	Receiving, Following bool
	// Disconnected is set when its only fault is that it cannot reach a healthy primary.
	Disconnected bool
	// Lagging is set while maxReadyLag keeps it from being Ready.
	Lagging bool
	// Acknowledging is set when it acknowledges commits, or no commit needs that.
	Acknowledging bool
	// NeedsRestart is set when it cannot acknowledge commits until it is restarted.
	NeedsRestart bool
	// FailoverNote is set while it is down and a failover depends on it. It is the remedy, to append to a message.
	FailoverNote string
	// Outside is set when it is known to take no part in a group, so that stopping it affects nothing.
	Outside bool
	// Counted is set while it counts toward a group's majority. That outlasts a crash by some seconds.
	Counted bool
	// NeedsPurged is set when it cannot catch up, because the binary logs that it needs were purged.
	NeedsPurged bool
	// Excluded is set while it may hold commits that a recovery of its group gave up.
	Excluded bool
	// NotOnline describes it while it is up but not an ONLINE member of its group.
	NotOnline string
}

// PrimaryStanding is the judgment of the current primary.
type PrimaryStanding struct {
	// Problem is why it is not healthy; empty when it is.
	Problem string
	// Failed is set on evidence that it cannot serve. Unreachable is set if the operator merely cannot reach it.
	Failed, Unreachable bool
	// AcksMissing is set while its commits wait for acknowledgements.
	AcksMissing bool
	// Resigns is set if it gives up the role by stopping, because no switchover is possible.
	Resigns bool
	// Origin is the UUID or server_id in the GTIDs of its commits.
	Origin string
	// Unflushed is set if a crash of its node can lose commits without a change of primary.
	Unflushed bool
}

// Removal is a step of a scale-down.
type Removal int

const (
	// Keep leaves the instance in service for now.
	Keep Removal = iota
	// Leave takes it out of replication. It is still a member.
	Leave
	// Remove ends its membership.
	Remove
)
