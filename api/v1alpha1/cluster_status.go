package v1alpha1

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ClusterStatus is what was last seen and decided. Each field has one writer; targetPrimary alone is shared
// between topology and the user.
type ClusterStatus struct {
	// ObservedGeneration is the metadata.generation that the phase and conditions speak of.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// Flavor is the kind of server that the instances run.
	// +optional
	Flavor Flavor `json:"flavor,omitempty"`
	// Image is spec.imageName as the operator last read it.
	// +optional
	Image string `json:"image,omitempty"`

	// ServerVersion is that of the current primary's server, as it was last seen: the data are of that version.
	// +optional
	ServerVersion string `json:"serverVersion,omitempty"`

	// Instances is how many instances exist. The API server fills in a
	// 0 that a writer leaves out: so it is shown, and no writer sends a field that is another's.
	// +kubebuilder:default=0
	// +optional
	Instances int32 `json:"instances,omitempty"`
	// ReadyInstances is how many of the instances are Ready.
	// +kubebuilder:default=0
	// +optional
	ReadyInstances int32 `json:"readyInstances,omitempty"`
	// LabelSelector selects the instances' Pods, for the scale subresource.
	// +optional
	LabelSelector string `json:"labelSelector,omitempty"`
	// PrimaryKnows are the instances that the current primary is known to know of, itself among them. While the API
	// server cannot be reached it may go on by their word that none of them takes its lease; whoever is not among them
	// was not asked, and is not promoted while the lease has merely expired. Absent: all instances.
	// +optional
	// +listType=set
	PrimaryKnows []string `json:"primaryKnows,omitempty"`
	// InstanceNames are the instances that exist, by ordinal.
	// +optional
	InstanceNames []string `json:"instanceNames,omitempty"`
	// LeavingInstance is the one that scaling down is taking out. It receives nothing more, and belongs to the Cluster until
	// enough of the others hold all that it holds.
	// +optional
	LeavingInstance string `json:"leavingInstance,omitempty"`
	// LatestGeneratedNode is the highest ordinal ever given to an instance.
	// +optional
	LatestGeneratedNode int32 `json:"latestGeneratedNode,omitempty"`

	// CurrentPrimary is the instance that holds the role. The promoted instance writes it, in one update
	// with the generation, the timestamp, promotionGTIDExecuted and currentPrimaryServerUUID.
	// +optional
	CurrentPrimary string `json:"currentPrimary,omitempty"`
	// CurrentPrimaryTimestamp is when it claimed the role, by its own machine's date.
	// +optional
	CurrentPrimaryTimestamp *metav1.MicroTime `json:"currentPrimaryTimestamp,omitempty"`
	// CurrentPrimaryGeneration counts promotions.
	// +optional
	CurrentPrimaryGeneration int64 `json:"currentPrimaryGeneration,omitempty"`
	// PromotionGTIDExecuted is what the primary had executed when it was promoted.
	// +optional
	PromotionGTIDExecuted string `json:"promotionGTIDExecuted,omitempty"`
	// CurrentPrimaryServerUUID is the author of the transactions that the current primary commits.
	// +optional
	CurrentPrimaryServerUUID string `json:"currentPrimaryServerUUID,omitempty"`

	// TargetPrimary is the instance that should be the primary. A user asks for a switchover by writing it
	// (kubectl patch --subresource=status, or kubectl cnmsql promote). The operator fills the timestamp.
	// +optional
	TargetPrimary string `json:"targetPrimary,omitempty"`
	// TargetPrimaryTimestamp is when the operator last began a change of primary.
	// +optional
	TargetPrimaryTimestamp *metav1.MicroTime `json:"targetPrimaryTimestamp,omitempty"`
	// PrimaryTransition is the one change of primary that is under way.
	// +optional
	PrimaryTransition *PrimaryTransition `json:"primaryTransition,omitempty"`

	// PrimaryFailingSince is when the current primary was first seen to have failed; cleared only by a
	// healthy, writable primary.
	// +optional
	PrimaryFailingSince *metav1.MicroTime `json:"primaryFailingSince,omitempty"`
	// PrimaryOpening is the run of the server that a failed primary was last seen with; cleared with
	// primaryFailingSince. Each run has its own time to open for writes.
	// +optional
	PrimaryOpening *PrimaryOpening `json:"primaryOpening,omitempty"`
	// PrimaryUnroutedSince is since when no client is led to a primary that lives, because its Pod is not Ready or was never
	// shown as the primary's.
	// +optional
	PrimaryUnroutedSince *metav1.MicroTime `json:"primaryUnroutedSince,omitempty"`
	// PrimaryHealthySince is the start of the present primary's last healthy stretch without a break.
	// +optional
	PrimaryHealthySince *metav1.MicroTime `json:"primaryHealthySince,omitempty"`
	// LastFailoverTimestamp is when the last automatic promotion was completed. With its target and generation it is kept
	// a second time in annotations of the Cluster.
	// +optional
	LastFailoverTimestamp *metav1.Time `json:"lastFailoverTimestamp,omitempty"`
	// LastFailoverTarget is the instance that was promoted then.
	// +optional
	LastFailoverTarget string `json:"lastFailoverTarget,omitempty"`
	// LastFailoverGeneration is the generation that began then.
	// +optional
	LastFailoverGeneration int64 `json:"lastFailoverGeneration,omitempty"`
	// LastFailoverSettled is when that failover had settled (failoverPolicy.primaryStabilityWindow), if a later
	// break of the primary's health would hide it.
	// +optional
	LastFailoverSettled *metav1.Time `json:"lastFailoverSettled,omitempty"`
	// LastElection tells who was considered for the last automatic promotion, and why not chosen.
	// +optional
	LastElection *Election `json:"lastElection,omitempty"`

	// Failback tells of a move of the role to a preferred instance, or away from a cordoned node, that had to be
	// ended; it is tried again later.
	// +optional
	Failback *FailbackStatus `json:"failback,omitempty"`

	// PrimaryLease is the holder of the Lease <cluster>-primary; written when it changes, some 2 s later while the role of primary moves.
	// +optional
	PrimaryLease *PrimaryLeaseStatus `json:"primaryLease,omitempty"`

	// SemiSync is the state of semi-synchronous replication.
	// +optional
	SemiSync *SemiSyncStatus `json:"semiSync,omitempty"`

	// DivergedInstances hold transactions that the primary does not. They are kept read-only and out of
	// every Service, with their data, until a person has them re-initialised (mysql.cnmsql.co/reinit).
	// +optional
	DivergedInstances []string `json:"divergedInstances,omitempty"`
	// Divergence names those transactions.
	// +listType=map
	// +listMapKey=instance
	// +optional
	Divergence []Divergence `json:"divergence,omitempty"`
	// FencedInstances are those that a person asked to fence, by the annotation mysql.cnmsql.co/fencing or kubectl cnmsql
	// fence: they are in no Service, their servers are stopped or about to be, their Pods run on, and none is promoted.
	// +listType=set
	// +optional
	FencedInstances []string `json:"fencedInstances,omitempty"`
	// StoppedInstances are the fenced ones whose manager reports that the server has ended: nothing changes their files.
	// +listType=set
	// +optional
	StoppedInstances []string `json:"stoppedInstances,omitempty"`
	// Reinit are the instances whose data are being discarded, as a person asked by the annotation mysql.cnmsql.co/reinit or
	// kubectl cnmsql reinit. No volume claim is deleted that is not named here.
	// +listType=map
	// +listMapKey=instance
	// +optional
	Reinit []ReinitStatus `json:"reinit,omitempty"`
	// ReplicationBrokenInstances are reachable replicas whose replication stopped with an error or does not get to the primary,
	// or which need transactions that the binary logs of the primary have no more.
	// +optional
	ReplicationBrokenInstances []string `json:"replicationBrokenInstances,omitempty"`
	// ReplicationErrorByInstance is the error at which the replication of each of these stopped, in its server's words.
	// +optional
	ReplicationErrorByInstance map[string]string `json:"replicationErrorByInstance,omitempty"`
	// FailedInstances are instances whose Pod or server is not running.
	// +optional
	FailedInstances []string `json:"failedInstances,omitempty"`
	// Provisioning is the progress of instances that are being initialised or cloned.
	// +listType=map
	// +listMapKey=instance
	// +optional
	Provisioning []InstanceProvisioning `json:"provisioning,omitempty"`

	// EstablishedAt is when all instances were ready for the first time. Never cleared.
	// +optional
	EstablishedAt *metav1.Time `json:"establishedAt,omitempty"`

	// GTIDExecutedByInstance is the last executed set seen of each instance, refreshed now and then.
	// +optional
	GTIDExecutedByInstance map[string]string `json:"gtidExecutedByInstance,omitempty"`
	// GTIDExecutedUpdatedAt is when gtidExecutedByInstance was last refreshed.
	// +optional
	GTIDExecutedUpdatedAt *metav1.Time `json:"gtidExecutedUpdatedAt,omitempty"`

	// ReplicationLagByInstance is how many milliseconds each replica was last seen to be behind the primary, by the
	// heartbeat, refreshed now and then; 0 for less than can be measured. Instances of which it is not known are absent.
	// +optional
	ReplicationLagByInstance map[string]int64 `json:"replicationLagByInstance,omitempty"`
	// ReplicationLagUpdatedAt is when replicationLagByInstance was last refreshed.
	// +optional
	ReplicationLagUpdatedAt *metav1.Time `json:"replicationLagUpdatedAt,omitempty"`

	// Certificates is what cert-manager issued for this Cluster, and what the user gives.
	// +optional
	Certificates *CertificatesStatus `json:"certificates,omitempty"`

	// ContinuousArchiving is the state of the binary log archive.
	// +optional
	ContinuousArchiving *ContinuousArchivingStatus `json:"continuousArchiving,omitempty"`
	// Backup summarizes the backups and the recoverable window.
	// +optional
	Backup *ClusterBackupStatus `json:"backup,omitempty"`
	// LastRetentionRunTime is when the retention policy was last applied to the store.
	// +optional
	LastRetentionRunTime *metav1.Time `json:"lastRetentionRunTime,omitempty"`
	// Recovery records what this Cluster was recovered from.
	// +optional
	Recovery *RecoveryStatus `json:"recovery,omitempty"`

	// Phase is the state of the whole in one word. Ready: a writable primary and all instances. Degraded: something is
	// missing. Provisioning: instances are being made. Switchover and FailingOver: the primary is being changed. Blocked: a person must decide,
	// or wait for what the reason names. Hibernated, Deleting.
	// +optional
	Phase Phase `json:"phase,omitempty"`
	// PhaseReason is the state in a sentence: what is missing, or waited for.
	// +optional
	PhaseReason string `json:"phaseReason,omitempty"`

	// Conditions are Ready, Progressing, Degraded, FailoverBlocked and those of single reconcilers.
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// TransitionKind says why the primary changes.
// +kubebuilder:validation:Enum=bootstrap;switchover;failover
type TransitionKind string

// The kinds of transition.
const (
	// TransitionBootstrap makes the first primary of a Cluster.
	TransitionBootstrap TransitionKind = "bootstrap"
	// TransitionSwitchover moves the role from a living primary, which hands over what it executed.
	TransitionSwitchover TransitionKind = "switchover"
	// TransitionFailover replaces a primary that has failed; there is no handoff to wait for.
	TransitionFailover TransitionKind = "failover"
)

// TransitionCause says what led to a change of primary.
// +kubebuilder:validation:Enum=bootstrap;asked;failed;unreachable;fenced;stopping;cordoned;preferred;restart;acceptedLoss;statusLost
type TransitionCause string

// The causes of a transition.
const (
	// CauseBootstrap: the Cluster's first primary.
	CauseBootstrap TransitionCause = "bootstrap"
	// CauseAsked: somebody wrote status.targetPrimary.
	CauseAsked TransitionCause = "asked"
	// CauseFailed: the primary has failed.
	CauseFailed TransitionCause = "failed"
	// CauseUnreachable: the primary lives, and no client reaches it.
	CauseUnreachable TransitionCause = "unreachable"
	// CauseFenced: a person fenced the primary, and its server has stopped.
	CauseFenced TransitionCause = "fenced"
	// CauseStopping: the primary's Pod is being stopped.
	CauseStopping TransitionCause = "stopping"
	// CauseCordoned: no Pod may be placed any more on the primary's node.
	CauseCordoned TransitionCause = "cordoned"
	// CauseRestart: the primary is to be restarted.
	CauseRestart TransitionCause = "restart"
	// CausePreferred: a more preferred instance is fit (failoverPolicy.preferredPrimary).
	CausePreferred TransitionCause = "preferred"
	// CauseAcceptedLoss: a person accepted a stated loss (the annotation mysql.cnmsql.co/accept-loss).
	CauseAcceptedLoss TransitionCause = "acceptedLoss"
	// CauseStatusLost: the status named no primary any more, and the instances showed who is to be it.
	CauseStatusLost TransitionCause = "statusLost"
)

// PrimaryTransition is one change of primary. Instances act on it, never on a raw targetPrimary.
type PrimaryTransition struct {
	// Attempt is a fresh id: a handoff recorded for another attempt does not count.
	Attempt string         `json:"attempt"`
	Kind    TransitionKind `json:"kind"`
	// From is the primary that gives the role up; empty for the first one.
	// +optional
	From string `json:"from,omitempty"`
	// To is the instance that is to be promoted; empty while the primary has still to stop, so that another can be elected.
	To string `json:"to"`
	// Generation is what currentPrimaryGeneration becomes.
	Generation int64 `json:"generation"`
	// StartedAt is when it was written.
	StartedAt metav1.MicroTime `json:"startedAt"`
	// Deadline is when it is ended at the latest.
	// +optional
	Deadline *metav1.MicroTime `json:"deadline,omitempty"`
	// Cause is what led to it.
	// +optional
	Cause TransitionCause `json:"cause,omitempty"`
	// Reason is the cause in a sentence.
	// +optional
	Reason string `json:"reason,omitempty"`
}

// Leaves tells that scaling down takes an instance out, or has: its Pod may go on for a while, and what it acknowledged then would
// go with it.
func (s *ClusterStatus) Leaves(instance string) bool {
	return s.LeavingInstance == instance || len(s.InstanceNames) > 0 && !slices.Contains(s.InstanceNames, instance)
}

// PendingTransition is the change of primary that is under way; nil when there is none. One is over once its target has claimed the
// role, which begins the generation that it is for, or somebody else has.
func (s *ClusterStatus) PendingTransition() *PrimaryTransition {
	t := s.PrimaryTransition
	if t == nil || t.Generation != s.CurrentPrimaryGeneration+1 {
		return nil
	}
	return t
}

// Unserved tells that clients are not led to the old primary any more, whatever it does: its Pod is leaving the Services by
// itself, or they do not reach it.
func (t *PrimaryTransition) Unserved() bool {
	return t.Cause == CauseStopping || t.Cause == CauseUnreachable
}

// PrimaryOpening is one run of the server of a primary that does not serve.
type PrimaryOpening struct {
	// Server identifies the run; empty while there is none.
	// +optional
	Server string `json:"server,omitempty"`
	// Since is when this run was first seen.
	Since metav1.MicroTime `json:"since"`
}

// FailbackStatus is a move of the role that nobody asked for and that had to be ended.
type FailbackStatus struct {
	// Instance is where the role was to go, or the primary if that did not let go of it.
	Instance string `json:"instance"`
	// Reason is why it was ended.
	Reason string `json:"reason"`
	// Attempts counts the tries in this generation.
	Attempts int32 `json:"attempts"`
	// EndedAt is when the last try was ended.
	EndedAt metav1.Time `json:"endedAt"`
}

// Election is who was considered for a promotion.
type Election struct {
	// At is when it was held, or when the first of several in a row came to this verdict without a winner.
	At metav1.Time `json:"at"`
	// Verdict is why the winner may have the role and what may be lost by that, or why nobody won.
	Verdict string `json:"verdict"`
	// WaitingSince is since when it has waited for instances that are expected back and may hold more than those that
	// answer, also while nobody could be promoted meanwhile; absent when it has waited for none. It goes on without them after 45 s, or
	// 10 minutes where all went down together.
	// +optional
	WaitingSince *metav1.MicroTime `json:"waitingSince,omitempty"`
	// Winner is the instance that was chosen; absent when none was.
	// +optional
	Winner string `json:"winner,omitempty"`
	// Candidates are the instances that were considered.
	// +optional
	Candidates []Candidate `json:"candidates,omitempty"`
}

// Candidate is one instance in an election.
type Candidate struct {
	// Instance is its name.
	Instance string `json:"instance"`
	// Eligible tells that it could be promoted: it was chosen, or another comes first that holds as much.
	Eligible bool `json:"eligible"`
	// Reason is why it was not eligible or not chosen.
	// +optional
	Reason string `json:"reason,omitempty"`
	// Refused tells that it was elected for this failover and did not take the role. The others come first, then it is tried again.
	// +optional
	Refused bool `json:"refused,omitempty"`
	// Missing counts transactions that the primary was last known to have and this instance does not hold; absent when that was not read.
	// +optional
	Missing *int64 `json:"missing,omitempty"`
	// Lag is how far behind the primary it was when that failed, by the heartbeat; absent where nobody can say.
	// +optional
	Lag *metav1.Duration `json:"lag,omitempty"`
}

// PrimaryLeaseStatus is who holds the primary lease.
type PrimaryLeaseStatus struct {
	// Holder is <instance>/<Pod UID>; empty when the lease is free.
	// +optional
	Holder string `json:"holder"` // always written: an empty object, applied, would become null, which is refused
	// Since is when the holder took it; absent while it is free.
	// +optional
	Since *metav1.Time `json:"since,omitempty"`
}

// Divergence is what an instance holds that the primary does not.
type Divergence struct {
	// Instance is the one that has diverged.
	Instance string `json:"instance"`
	// GTIDSet holds the errant transactions.
	GTIDSet string `json:"gtidSet"`
	// Count is how many they are.
	Count int64 `json:"count"`
	// Since is when it was marked.
	// +optional
	Since *metav1.Time `json:"since,omitempty"`
}

// ReinitStatus is the discarding of one instance's data. It ends when all that it names is gone.
type ReinitStatus struct {
	// Instance is the one that is made anew.
	Instance string `json:"instance"`
	// PodUID is of the Pod that goes; empty when there was none.
	// +optional
	PodUID string `json:"podUID,omitempty"`
	// Claims are the volume claims that go.
	// +listType=map
	// +listMapKey=name
	// +optional
	Claims []DiscardedClaim `json:"claims,omitempty"`
	// StartedAt is when it was written.
	StartedAt metav1.Time `json:"startedAt"`
}

// DiscardedClaim is a volume claim that goes: no other of its name.
type DiscardedClaim struct {
	// Name is the claim's.
	Name string `json:"name"`
	// UID tells it from a later claim of that name.
	UID string `json:"uid"`
}

// InstanceProvisioning is how far the making of an instance's data is.
type InstanceProvisioning struct {
	// Instance is the one whose data are being made.
	Instance string `json:"instance"`
	// Step is what is being done: initialising, joining, cloning.
	Step string `json:"step"`
	// Percent is how much of a clone is copied.
	// +optional
	Percent int32 `json:"percent,omitempty"`
	// Attempts counts the tries.
	// +optional
	Attempts int32 `json:"attempts,omitempty"`
	// LastError is why the last try failed.
	// +optional
	LastError string `json:"lastError,omitempty"`
}

// CertificatesStatus is the certificates in use: what cert-manager issued, and what the user gives.
type CertificatesStatus struct {
	// Expirations are the ends of validity (RFC 3339) by Secret.
	// +optional
	Expirations map[string]string `json:"expirations,omitempty"`
}

// Phase is the state of a Cluster in one word.
type Phase string

// The phases.
const (
	PhaseProvisioning Phase = "Provisioning"
	PhaseReady        Phase = "Ready"
	PhaseSwitchover   Phase = "Switchover"
	PhaseFailingOver  Phase = "FailingOver"
	PhaseDegraded     Phase = "Degraded"
	PhaseBlocked      Phase = "Blocked"
	PhaseHibernated   Phase = "Hibernated"
	PhaseDeleting     Phase = "Deleting"
)
