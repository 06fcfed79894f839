package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// TransitionKind is the kind of a change of primary.
// +kubebuilder:validation:Enum=bootstrap;switchover;failover
type TransitionKind string

// The kinds of transition.
const (
	// TransitionBootstrap promotes the first primary of a Cluster.
	TransitionBootstrap TransitionKind = "bootstrap"
	// TransitionSwitchover moves the primary role from a running primary, which hands off its executed GTID set.
	TransitionSwitchover TransitionKind = "switchover"
	// TransitionFailover replaces a failed primary; there is no handoff to wait for.
	TransitionFailover TransitionKind = "failover"
)

// TransitionCause is what triggered a change of primary.
// +kubebuilder:validation:Enum=bootstrap;asked;failed;unreachable;fenced;stopping;cordoned;preferred;restart;acceptedLoss;statusLost
type TransitionCause string

// The causes of a transition.
const (
	// CauseBootstrap: the Cluster's first primary.
	CauseBootstrap TransitionCause = "bootstrap"
	// CauseAsked: a user set status.targetPrimary.
	CauseAsked TransitionCause = "asked"
	// CauseFailed: the primary has failed.
	CauseFailed TransitionCause = "failed"
	// CauseUnreachable: the primary is running, but clients cannot reach it.
	CauseUnreachable TransitionCause = "unreachable"
	// CauseFenced: a user fenced the primary, and its server has stopped.
	CauseFenced TransitionCause = "fenced"
	// CauseStopping: the primary's Pod is being stopped.
	CauseStopping TransitionCause = "stopping"
	// CauseCordoned: the primary's node is cordoned.
	CauseCordoned TransitionCause = "cordoned"
	// CauseRestart: the primary must be restarted.
	CauseRestart TransitionCause = "restart"
	// CausePreferred: a more preferred instance is eligible (failoverPolicy.preferredPrimary).
	CausePreferred TransitionCause = "preferred"
	// CauseAcceptedLoss: a user accepted a stated loss (the annotation mysql.cnmsql.co/accept-loss).
	CauseAcceptedLoss TransitionCause = "acceptedLoss"
	// CauseStatusLost: the status lost its primary, and the operator chose one from the instances' state.
	CauseStatusLost TransitionCause = "statusLost"
)

// PrimaryTransition is one change of primary. Instances act on it, never on a raw targetPrimary.
type PrimaryTransition struct {
	// Attempt is a unique ID. A handoff recorded for another attempt is ignored.
	Attempt string         `json:"attempt"`
	Kind    TransitionKind `json:"kind"`
	// From is the old primary; empty for the first promotion.
	// +optional
	From string `json:"from,omitempty"`
	// To is the instance to promote; empty while the old primary must stop before an election can be held.
	To string `json:"to"`
	// Generation is the next value of currentPrimaryGeneration.
	Generation int64 `json:"generation"`
	// StartedAt is when the transition started.
	StartedAt metav1.MicroTime `json:"startedAt"`
	// Deadline is when the transition is aborted if it has not completed.
	// +optional
	Deadline *metav1.MicroTime `json:"deadline,omitempty"`
	// WaitingSince is when a planned switchover began to wait for its target. Such a switchover is interrupted if it
	// stops writes for too long, and then waits again.
	// +optional
	WaitingSince *metav1.MicroTime `json:"waitingSince,omitempty"`
	// Interruptions is how often that has happened.
	// +optional
	Interruptions int32 `json:"interruptions,omitempty"`
	// Cause is what triggered the transition.
	// +optional
	Cause TransitionCause `json:"cause,omitempty"`
	// Reason describes the cause.
	// +optional
	Reason string `json:"reason,omitempty"`
	// Lossless is true if the new primary is certain to have every commit that the old one confirmed to a client. It is
	// copied to promotions or, on MariaDB, to mariadbTimeline.
	// +optional
	Lossless bool `json:"lossless,omitempty"`
	// ElectedGTIDSet is what the target of a failover held when it was chosen. The target refuses the promotion if it
	// has lost any of it since, as after a crash of its node.
	// +optional
	ElectedGTIDSet string `json:"electedGTIDSet,omitempty"`
	// Recalled is true if the target is slow to apply its relay log, or you requested the old primary. The old primary
	// then starts without waiting for the promotion, and takes the role back if it is ready first.
	// +optional
	Recalled bool `json:"recalled,omitempty"`
	// Revocation is set in a failover that fences the old primary by acknowledgements.
	// +optional
	Revocation *Revocation `json:"revocation,omitempty"`
}

// PendingTransition is the change of primary in progress, or nil. A transition is over once its target, or any other
// instance, has recorded a promotion for its generation.
func (s *ClusterStatus) PendingTransition() *PrimaryTransition {
	t := s.PrimaryTransition
	if t == nil || t.Generation != s.CurrentPrimaryGeneration+1 {
		return nil
	}
	return t
}

// Unserved reports whether clients can no longer reach the old primary, whatever it does: its Pod is terminating, or
// the Services do not route to it.
func (t *PrimaryTransition) Unserved() bool {
	return t.Cause == CauseStopping || t.Cause == CauseUnreachable
}

// CatchUpStatus is the progress of an instance that must apply a backlog before it can be the writable primary.
type CatchUpStatus struct {
	// Instance is the instance that is catching up.
	Instance string `json:"instance"`
	// Cause is what triggered the switchover that waits for the instance while the primary stays writable. It is absent
	// if the instance is already being promoted; writes are then blocked.
	// +optional
	Cause TransitionCause `json:"cause,omitempty"`
	// Since is when the wait began.
	Since metav1.MicroTime `json:"since"`
	// UpdatedAt is when the other fields were measured.
	UpdatedAt metav1.MicroTime `json:"updatedAt"`
	// Transactions is how many transactions the instance has left to apply.
	Transactions int64 `json:"transactions"`
	// SecondsBehind is the lag that its server reports; absent if unknown.
	// +optional
	SecondsBehind *int64 `json:"secondsBehind,omitempty"`
	// ApplyRate is how many transactions per second it applied since the previous update; absent before the first.
	// +optional
	ApplyRate *int64 `json:"applyRate,omitempty"`
	// CommitRate is how many transactions per second the primary committed in that time; absent if unknown, or if
	// writes are blocked.
	// +optional
	CommitRate *int64 `json:"commitRate,omitempty"`
	// SecondsLeft is how long catching up takes at these rates; absent if they are unknown or the gap is not closing.
	// +optional
	SecondsLeft *int64 `json:"secondsLeft,omitempty"`
	// Applied is the instance's count of executed transactions, from which the next applyRate is computed.
	Applied TransactionCount `json:"applied"`
	// Committed is the same for the primary.
	// +optional
	Committed *TransactionCount `json:"committed,omitempty"`
	// Checkpoint is what the instance must apply before writes stop.
	// +optional
	Checkpoint *GTIDCheckpoint `json:"checkpoint,omitempty"`
	// Interruptions is how often the switchover stopped writes for too long, so that the primary resumed.
	// +optional
	Interruptions int32 `json:"interruptions,omitempty"`
	// InterruptedAt is when that last happened.
	// +optional
	InterruptedAt *metav1.MicroTime `json:"interruptedAt,omitempty"`
}

// GTIDCheckpoint is what the primary had executed at one time.
type GTIDCheckpoint struct {
	// GTIDSet is the primary's executed GTID set or position.
	GTIDSet string `json:"gtidSet"`
	// At is when the operator read it.
	At metav1.MicroTime `json:"at"`
}

// DemotionWait is a demotion that waits for the Cluster that takes over.
type DemotionWait struct {
	// Since is when the wait began.
	Since metav1.MicroTime `json:"since"`
	// Checkpoint is what the other Cluster must apply before writes stop.
	// +optional
	Checkpoint *GTIDCheckpoint `json:"checkpoint,omitempty"`
}

// TransactionCount is how many transactions a server had executed at one time.
type TransactionCount struct {
	// Count is the number of transactions.
	Count int64 `json:"count"`
	// At is when it was read, by the clock of the server's node.
	At metav1.MicroTime `json:"at"`
}

// Awaits reports whether a switchover with this cause waits for the instance. c may be nil.
func (c *CatchUpStatus) Awaits(cause TransitionCause, instance string) bool {
	return c != nil && c.Cause == cause && c.Instance == instance
}

// PrimaryOpening is one mysqld process of a primary that is not serving.
type PrimaryOpening struct {
	// Server identifies the mysqld process; empty while none is running.
	// +optional
	Server string `json:"server,omitempty"`
	// Expansion is how far the expansion of its full volume has got.
	// +optional
	Expansion ExpansionStage `json:"expansion,omitempty"`
	// Busy is true while the server is known to be busy, which does not count towards the shorter timeouts.
	// +optional
	Busy bool `json:"busy,omitempty"`
	// Since is when the other fields last changed.
	Since metav1.MicroTime `json:"since"`
}

// ExpansionStage is a stage of the expansion of a primary's full volume.
type ExpansionStage string

// The stages.
const (
	ExpansionRunning  ExpansionStage = "Running"
	ExpansionFinished ExpansionStage = "Finished"
)

// FormerPrimary is the instance that a completed promotion has replaced.
type FormerPrimary struct {
	// Instance was the primary until that promotion.
	Instance string `json:"instance"`
	// Successor is the generation that the promotion started.
	Successor int64 `json:"successor"`
}

// FailbackStatus is an automatic switchover that was aborted.
type FailbackStatus struct {
	// Instance is the target of the switchover, or the primary if it did not step down.
	Instance string `json:"instance"`
	// Reason is why the switchover was aborted.
	Reason string `json:"reason"`
	// Attempts counts the attempts in this primary generation.
	Attempts int32 `json:"attempts"`
	// EndedAt is when the last attempt was aborted.
	EndedAt metav1.Time `json:"endedAt"`
}

// Election is the result of choosing an instance to promote.
type Election struct {
	// At is when the election was held. For consecutive elections with the same verdict and no winner, it is the time
	// of the first.
	At metav1.Time `json:"at"`
	// Verdict explains why the winner may be promoted and what may be lost, or why there is no winner.
	Verdict string `json:"verdict"`
	// WaitingSince is when the election started waiting for unreachable instances that are expected back and may have
	// more transactions than the reachable ones. Time without an eligible candidate counts too. The election proceeds
	// without them after 45 s, or after 10 minutes if all instances went down together. Absent if it has not waited.
	// +optional
	WaitingSince *metav1.MicroTime `json:"waitingSince,omitempty"`
	// Winner is the chosen instance; absent if there is none.
	// +optional
	Winner string `json:"winner,omitempty"`
	// Candidates are the instances that were considered.
	// +optional
	Candidates []Candidate `json:"candidates,omitempty"`
}

// Candidate is one instance in an election.
type Candidate struct {
	// Instance is the candidate's name.
	Instance string `json:"instance"`
	// Eligible is true if the instance could be promoted: it won, or an instance with the same transactions ranks
	// higher.
	Eligible bool `json:"eligible"`
	// Reason is why the instance was ineligible or not chosen.
	// +optional
	Reason string `json:"reason,omitempty"`
	// Refused is true if the instance was elected in this failover but did not take over. It is retried after the other
	// candidates.
	// +optional
	Refused bool `json:"refused,omitempty"`
	// Missing counts the primary's last known transactions that this instance does not have; absent if unknown.
	// +optional
	Missing *int64 `json:"missing,omitempty"`
	// Lag is the instance's heartbeat lag when the primary failed; absent if unknown.
	// +optional
	Lag *metav1.Duration `json:"lag,omitempty"`
}
