package v1alpha1

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ClusterStatus is the observed state of a Cluster and the operator's decisions. Each field has one writer, except
// targetPrimary, which both the operator and the user write.
type ClusterStatus struct {
	// ObservedGeneration is the metadata.generation that the phase and conditions describe.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// Flavor is the kind of server that the instances run.
	// +optional
	Flavor Flavor `json:"flavor,omitempty"`
	// Image is spec.imageName as the operator last read it.
	// +optional
	Image string `json:"image,omitempty"`

	// ServerVersion is the last observed server version of the current primary, and so the version of the data.
	// +optional
	ServerVersion string `json:"serverVersion,omitempty"`
	// ManagerProtocol is the lowest protocol version of the instance managers. A default that needs a newer manager takes
	// effect once they have all been restarted or upgraded.
	// +optional
	// +cnmsql:private
	ManagerProtocol int32 `json:"managerProtocol,omitempty"`

	// Instances is the number of instances that exist. The API server defaults it to 0, so that it is always shown and
	// writers of other fields need not send it.
	// +kubebuilder:default=0
	// +optional
	Instances int32 `json:"instances,omitempty"`
	// ReadyInstances is the number of Ready instances.
	// +kubebuilder:default=0
	// +optional
	ReadyInstances int32 `json:"readyInstances,omitempty"`
	// LabelSelector selects the instances' Pods, for the scale subresource.
	// +optional
	LabelSelector string `json:"labelSelector,omitempty"`
	// PrimaryKnows lists the instances that the current primary is known to be aware of, including itself. While the
	// API server is unreachable, the primary stays writable if they confirm that none of them will take its lease. An
	// instance that is not listed gave no confirmation, so lease expiry alone is not enough to promote it. A replica in
	// downInstances is removed until it returns. Absent: all instances.
	// +optional
	// +listType=set
	// +cnmsql:private
	PrimaryKnows []string `json:"primaryKnows,omitempty"`
	// PrimaryKnowsID changes whenever the primary may stop asking another replica that is down. Only a report with this
	// ID adds an instance to primaryKnows. Absent: the primary asks every instance.
	// +optional
	// +cnmsql:private
	PrimaryKnowsID int64 `json:"primaryKnowsID,omitempty"`
	// InstanceNames are the instances that exist, by ordinal.
	// +optional
	InstanceNames []string `json:"instanceNames,omitempty"`
	// LeavingInstance is the instance that a scale-down is removing. It has stopped receiving transactions, and stays
	// in the Cluster until enough other instances have all of its transactions.
	// +optional
	LeavingInstance string `json:"leavingInstance,omitempty"`
	// LatestGeneratedNode is the highest ordinal ever assigned to an instance.
	// +optional
	// +cnmsql:private
	LatestGeneratedNode int32 `json:"latestGeneratedNode,omitempty"`

	// CurrentPrimary is the instance that has the primary role. The promoted instance writes it, in one update with the
	// generation, the timestamp, promotionGTIDExecuted and currentPrimaryServerUUID. With Group Replication the operator
	// writes them, from the group's view.
	// +optional
	CurrentPrimary string `json:"currentPrimary,omitempty"`
	// CurrentPrimaryTimestamp is when the primary recorded its promotion, by its node's clock.
	// +optional
	CurrentPrimaryTimestamp *metav1.MicroTime `json:"currentPrimaryTimestamp,omitempty"`
	// CurrentPrimaryGeneration counts promotions.
	// +optional
	CurrentPrimaryGeneration int64 `json:"currentPrimaryGeneration,omitempty"`
	// PromotionGTIDExecuted is the primary's gtid_executed at its promotion.
	// +optional
	// +cnmsql:private
	PromotionGTIDExecuted string `json:"promotionGTIDExecuted,omitempty"`
	// CurrentPrimaryServerUUID is the server_uuid (MariaDB: server_id) in the GTIDs that the current primary commits.
	// +optional
	// +cnmsql:private
	CurrentPrimaryServerUUID string `json:"currentPrimaryServerUUID,omitempty"`
	// FormerPrimary is the instance that the last completed promotion replaced.
	// +optional
	// +cnmsql:private
	FormerPrimary *FormerPrimary `json:"formerPrimary,omitempty"`
	// MariaDBTimeline lists the primaries of a MariaDB Cluster, oldest first. A MariaDB GTID position names only the
	// server of its last transaction, so the operator needs this history to detect errant transactions.
	// +listType=atomic
	// +optional
	MariaDBTimeline []TimelineEntry `json:"mariadbTimeline,omitempty"`
	// Promotions lists the last 16 promotions of a MySQL Cluster with failoverPolicy.rewind, oldest first. A former
	// primary is rewound only if all promotions since its own were lossless.
	// +listType=atomic
	// +optional
	Promotions []Promotion `json:"promotions,omitempty"`
	// Rewinds lists the last rewind of each instance that has had one.
	// +listType=atomic
	// +optional
	Rewinds []RewindStatus `json:"rewinds,omitempty"`

	// TargetPrimary is the instance that should be the primary. Set it to request a switchover (kubectl cnmsql promote,
	// or kubectl patch --subresource=status). The operator sets the timestamp.
	// +optional
	TargetPrimary string `json:"targetPrimary,omitempty"`
	// TargetPrimaryTimestamp is when the operator last started a change of primary.
	// +optional
	TargetPrimaryTimestamp *metav1.MicroTime `json:"targetPrimaryTimestamp,omitempty"`
	// PrimaryTransition is the change of primary in progress. There is at most one.
	// +optional
	PrimaryTransition *PrimaryTransition `json:"primaryTransition,omitempty"`
	// CatchUp is the progress of the next primary while a switchover or a promotion waits for its backlog. It is
	// refreshed after 3 s, then at growing intervals of up to 30 s.
	// +optional
	CatchUp *CatchUpStatus `json:"catchUp,omitempty"`
	// DemotionWait is set while writes continue although spec.replica is enabled, because its source has yet to catch up.
	// +optional
	DemotionWait *DemotionWait `json:"demotionWait,omitempty"`

	// PrimaryFailingSince is when the current primary was first observed as failed. Only a healthy, writable primary
	// clears it.
	// +optional
	PrimaryFailingSince *metav1.MicroTime `json:"primaryFailingSince,omitempty"`
	// PrimaryOpening is the mysqld process last observed on a failed primary. Each new process gets its own timeout to
	// become writable. It is cleared with primaryFailingSince.
	// +optional
	// +cnmsql:private
	PrimaryOpening *PrimaryOpening `json:"primaryOpening,omitempty"`
	// PrimaryResumedAt is when the current primary last took the role back from an elected replica. For 10 minutes, it
	// does that again only on request.
	// +optional
	PrimaryResumedAt *metav1.MicroTime `json:"primaryResumedAt,omitempty"`
	// PrimaryShutdown is set after a semi-sync primary was shut down outside the operator, which confirms its waiting
	// commits to their clients. It is removed once enough replicas hold those, or the primary is replaced.
	// +optional
	PrimaryShutdown *PrimaryShutdown `json:"primaryShutdown,omitempty"`
	// PrimaryUnroutedSince is when -rw stopped routing to a running primary, because its Pod is not Ready or never got
	// the primary label.
	// +optional
	// +cnmsql:private
	PrimaryUnroutedSince *metav1.MicroTime `json:"primaryUnroutedSince,omitempty"`
	// PrimaryHealthySince is since when the current primary has been continuously healthy.
	// +optional
	PrimaryHealthySince *metav1.MicroTime `json:"primaryHealthySince,omitempty"`
	// LastFailoverTimestamp is when the last automatic failover completed. Annotations on the Cluster keep a second
	// copy of it, with the target and the generation.
	// +optional
	LastFailoverTimestamp *metav1.Time `json:"lastFailoverTimestamp,omitempty"`
	// LastFailoverTarget is the instance that the last failover promoted.
	// +optional
	LastFailoverTarget string `json:"lastFailoverTarget,omitempty"`
	// LastFailoverGeneration is the primary generation that the last failover started.
	// +optional
	// +cnmsql:private
	LastFailoverGeneration int64 `json:"lastFailoverGeneration,omitempty"`
	// LastFailoverSettled is when the last failover settled (failoverPolicy.primaryStabilityWindow). It is recorded
	// only if the primary became unhealthy afterwards, which resets primaryHealthySince.
	// +optional
	// +cnmsql:private
	LastFailoverSettled *metav1.Time `json:"lastFailoverSettled,omitempty"`
	// LastElection lists the candidates for the last automatic promotion, and why each was or was not chosen.
	// +optional
	LastElection *Election `json:"lastElection,omitempty"`

	// Failback records an aborted automatic switchover to a preferred instance or away from a cordoned node. The
	// operator retries it later.
	// +optional
	Failback *FailbackStatus `json:"failback,omitempty"`

	// PrimaryLease is the holder of the Lease <cluster>-primary. It is updated when the holder changes, about 2 s later
	// during a change of primary.
	// +optional
	PrimaryLease *PrimaryLeaseStatus `json:"primaryLease,omitempty"`

	// SemiSync is the state of semi-synchronous replication.
	// +optional
	SemiSync *SemiSyncStatus `json:"semiSync,omitempty"`

	// NeverPromote lists the replicas that must not acknowledge commits: those in failoverPolicy.neverPromote, and those
	// with a lasting fault.
	// +listType=atomic
	// +optional
	NeverPromote []NonAcker `json:"neverPromote,omitempty"`

	// GroupReplication is the state of the group, in the mode groupReplication.
	// +optional
	GroupReplication *GroupReplicationStatus `json:"groupReplication,omitempty"`

	// Replica is the state of a replica cluster, or the record of its promotion.
	// +optional
	Replica *ReplicaStatus `json:"replica,omitempty"`

	// DivergedInstances have errant transactions, which the primary does not have. They keep their data and stay
	// read-only and out of every Service until you re-clone them (kubectl cnmsql reinit, or the annotation
	// mysql.cnmsql.co/reinit).
	// +optional
	DivergedInstances []string `json:"divergedInstances,omitempty"`
	// Divergence lists the errant transactions of each diverged instance.
	// +listType=map
	// +listMapKey=instance
	// +optional
	Divergence []Divergence `json:"divergence,omitempty"`
	// FencedInstances were fenced with kubectl cnmsql fence or the annotation mysql.cnmsql.co/fencing. Their Pods keep
	// running, but mysqld is stopped or stopping. They are in no Service and are never promoted.
	// +listType=set
	// +optional
	FencedInstances []string `json:"fencedInstances,omitempty"`
	// DownInstances are the replicas whose server has been stopped or unreachable for a minute, in the mode async.
	// +listType=atomic
	// +optional
	DownInstances []string `json:"downInstances,omitempty"`
	// Placements are the nodes of the instances' Pods, in the mode async. A deleted Pod is listed until the next one runs.
	// +listType=atomic
	// +optional
	// +cnmsql:private
	Placements []Placement `json:"placements,omitempty"`
	// StoppedInstances are the fenced instances whose mysqld is reported to have exited, so nothing changes their
	// files.
	// +listType=set
	// +optional
	StoppedInstances []string `json:"stoppedInstances,omitempty"`
	// Reinit lists the instances whose data is being deleted for a re-clone: one that you requested, or one that
	// failoverPolicy.autoReinit allows. Only the PVCs named here are deleted.
	// +listType=map
	// +listMapKey=instance
	// +optional
	Reinit []ReinitStatus `json:"reinit,omitempty"`
	// FollowedRequests numbers the reinit and accept-loss requests, so that none is followed twice.
	// +optional
	// +cnmsql:private
	FollowedRequests map[string]int64 `json:"followedRequests,omitempty"`
	// AutoReinit is the state of automatic re-clones; absent without failoverPolicy.autoReinit.
	// +optional
	AutoReinit *AutoReinitStatus `json:"autoReinit,omitempty"`
	// ReplicationBrokenInstances are reachable replicas whose replication stopped with an error, that cannot connect to
	// the primary, or that need transactions which the primary has purged from its binary logs.
	// +optional
	ReplicationBrokenInstances []string `json:"replicationBrokenInstances,omitempty"`
	// ReplicationErrorByInstance is the error that stopped replication on each of these instances, as mysqld reported
	// it.
	// +optional
	ReplicationErrorByInstance map[string]string `json:"replicationErrorByInstance,omitempty"`
	// StaleReplicas are more than 30s behind the primary, so reads avoid them. It is absent with maxReadyLag.
	// +listType=atomic
	// +optional
	StaleReplicas []string `json:"staleReplicas,omitempty"`
	// MissingTables has, by replica, the primary's databases and tables that it lacks.
	// +optional
	MissingTables map[string]MissingTables `json:"missingTables,omitempty"`
	// FailedInstances are instances whose Pod or server is not running.
	// +optional
	FailedInstances []string `json:"failedInstances,omitempty"`
	// Provisioning is the progress of instances that are being initialized or cloned.
	// +listType=map
	// +listMapKey=instance
	// +optional
	Provisioning []InstanceProvisioning `json:"provisioning,omitempty"`

	// EstablishedAt is when all instances were first Ready. It is never cleared.
	// +optional
	EstablishedAt *metav1.Time `json:"establishedAt,omitempty"`

	// GTIDExecutedByInstance is the last observed gtid_executed of each instance. It is refreshed periodically.
	// +optional
	GTIDExecutedByInstance map[string]string `json:"gtidExecutedByInstance,omitempty"`
	// GTIDExecutedUpdatedAt is when gtidExecutedByInstance was last refreshed.
	// +optional
	// +cnmsql:private
	GTIDExecutedUpdatedAt *metav1.Time `json:"gtidExecutedUpdatedAt,omitempty"`
	// GTIDsWithoutData has, by instance, the statements such as FLUSH that a replica logged without changing data. An
	// entry stays until the primary has these GTIDs or, on MariaDB, for a minute after the replica has removed them.
	// +optional
	// +cnmsql:private
	GTIDsWithoutData map[string]string `json:"gtidsWithoutData,omitempty"`

	// ReplicationLagByInstance is the last observed heartbeat lag of each replica, in milliseconds; 0 means too small
	// to measure. It is refreshed periodically. Instances with unknown lag are omitted.
	// +optional
	ReplicationLagByInstance map[string]int64 `json:"replicationLagByInstance,omitempty"`
	// ReplicationLagUpdatedAt is when replicationLagByInstance was last refreshed.
	// +optional
	ReplicationLagUpdatedAt *metav1.Time `json:"replicationLagUpdatedAt,omitempty"`

	// Certificates describes the certificates in use, both issued and user-provided.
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
	// RecoverySnapshot is the VolumeSnapshot from which a running recovery creates the first data volume.
	// +optional
	RecoverySnapshot *BackupSnapshot `json:"recoverySnapshot,omitempty"`

	// Rollout is the progress of applying a changed spec to the instances.
	// +optional
	Rollout *RolloutStatus `json:"rollout,omitempty"`
	// Catalog is what spec.imageCatalogRef last resolved to.
	// +optional
	Catalog *CatalogStatus `json:"catalog,omitempty"`
	// NextMaintenanceWindow is the maintenance window that is open, or else the next one. It is absent without valid
	// windows, and if they never close.
	// +optional
	NextMaintenanceWindow *MaintenancePeriod `json:"nextMaintenanceWindow,omitempty"`
	// OperatorExecutableHash is the SHA-256 of the operator's instance manager, the only binary that instances accept.
	// It is absent without spec.inPlaceInstanceManagerUpdates.
	// +optional
	OperatorExecutableHash string `json:"operatorExecutableHash,omitempty"`
	// ExecutableHashByInstance is the SHA-256 of the instance manager that each instance last reported.
	// +optional
	ExecutableHashByInstance map[string]string `json:"executableHashByInstance,omitempty"`
	// FailedExecutable is the last instance manager binary that failed in this Cluster. Its namespace is not offered it again.
	// +optional
	FailedExecutable *FailedExecutable `json:"failedExecutable,omitempty"`
	// ResizingPVC lists the PVCs that are being expanded.
	// +optional
	ResizingPVC []string `json:"resizingPVC,omitempty"`
	// AdoptedFrom is the UID of the deleted Cluster whose volumes this Cluster adopted.
	// +optional
	AdoptedFrom string `json:"adoptedFrom,omitempty"`
	// Adoption is set once the Cluster has begun to adopt volumes.
	// +optional
	Adoption *AdoptionStatus `json:"adoption,omitempty"`
	// GrownStorage is how far the volumes have grown beyond the sizes in the spec.
	// +optional
	GrownStorage *GrownStorage `json:"grownStorage,omitempty"`
	// ReachedStorage is how much of the sizes in the spec all volumes provide. The spec can return to these sizes.
	// +optional
	ReachedStorage *ReachedStorage `json:"reachedStorage,omitempty"`
	// Storage tracks a move to another storage class or to smaller volumes.
	// +optional
	Storage *StorageStatus `json:"storage,omitempty"`
	// ManagedRolesStatus is the state of spec.managed.roles.
	// +optional
	ManagedRolesStatus *ManagedRolesStatus `json:"managedRolesStatus,omitempty"`
	// Accounts are the accounts of managed roles, Databases and DatabaseUsers. One that is removed stays listed until it
	// has been locked.
	// +optional
	Accounts []AccountStatus `json:"accounts,omitempty"`
	// Passwords is the state of the passwords of root, the application's owner and the internal accounts.
	// +listType=map
	// +listMapKey=account
	// +optional
	Passwords []BuiltinPassword `json:"passwords,omitempty"`

	// Phase summarizes the state. Ready: the primary is writable and all instances are Ready. Provisioning: instances
	// are being created, or a healthy Cluster is scaling up or down. Degraded: an instance is missing or unhealthy.
	// Switchover and FailingOver: the primary is changing. Blocked: the operator needs your decision, or is waiting for
	// what phaseReason names. Hibernated: all instances are stopped on request. Deleting: the Cluster is being deleted.
	// Upgrading: a rollout is updating instances. WaitingForUser: a supervised rollout is waiting to update the primary.
	// +optional
	Phase Phase `json:"phase,omitempty"`
	// PhaseReason explains the phase: what is wrong, or what the operator is waiting for.
	// +optional
	PhaseReason string `json:"phaseReason,omitempty"`

	// Conditions are Ready, Progressing, Degraded, FailoverBlocked, and conditions for individual features.
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// Leaves reports whether a scale-down is removing or has removed an instance. Its Pod may run for a while longer, but
// commits that it acknowledges would be lost with it.
func (s *ClusterStatus) Leaves(instance string) bool {
	return s.LeavingInstance == instance || len(s.InstanceNames) > 0 && !slices.Contains(s.InstanceNames, instance)
}

// PrimaryLeaseStatus is the holder of the primary lease.
type PrimaryLeaseStatus struct {
	// Holder is <instance>/<Pod UID>; empty when the lease is free.
	// +optional
	Holder string `json:"holder"` // always written: an empty object, applied, would become null, which is refused
	// Since is when the holder acquired the lease; absent while it is free.
	// +optional
	Since *metav1.Time `json:"since,omitempty"`
}

// Divergence is the errant transactions of one instance.
type Divergence struct {
	// Instance is the diverged instance.
	Instance string `json:"instance"`
	// GTIDSet holds the errant transactions.
	GTIDSet string `json:"gtidSet"`
	// Count is the number of errant transactions.
	Count int64 `json:"count"`
	// Since is when the instance was marked as diverged.
	// +optional
	Since *metav1.Time `json:"since,omitempty"`
}

// ReinitStatus tracks the deletion of one instance's data for a re-clone. It is removed once the Pod and PVCs that it
// names are gone.
type ReinitStatus struct {
	// Instance is the instance being re-cloned.
	Instance string `json:"instance"`
	// PodUID is the UID of the Pod to delete; empty if there was no Pod.
	// +optional
	PodUID string `json:"podUID,omitempty"`
	// Claims are the PVCs to delete.
	// +listType=map
	// +listMapKey=name
	// +optional
	Claims []DiscardedClaim `json:"claims,omitempty"`
	// StartedAt is when the deletion started.
	StartedAt metav1.Time `json:"startedAt"`
	// Cause is the fault that an automatic re-clone repairs; absent for one that you requested.
	// +optional
	Cause ReinitCause `json:"cause,omitempty"`
}

// DiscardedClaim identifies exactly one PVC to delete.
type DiscardedClaim struct {
	// Name is the PVC's name.
	Name string `json:"name"`
	// UID distinguishes the PVC from a later one with the same name.
	UID string `json:"uid"`
}

// InstanceProvisioning is the progress of initializing or cloning an instance.
type InstanceProvisioning struct {
	// Instance is the instance being provisioned.
	Instance string `json:"instance"`
	// Step is the current step: initialising, joining or cloning.
	Step string `json:"step"`
	// Percent is how much of the clone has been copied.
	// +optional
	Percent int32 `json:"percent,omitempty"`
	// Attempts counts the attempts.
	// +optional
	Attempts int32 `json:"attempts,omitempty"`
	// LastError is why the last attempt failed.
	// +optional
	LastError string `json:"lastError,omitempty"`
}

// CertificatesStatus describes the certificates in use, both issued and user-provided.
type CertificatesStatus struct {
	// Expirations maps each Secret to the expiry time of its certificate (RFC 3339).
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

	PhaseUpgrading      Phase = "Upgrading"
	PhaseWaitingForUser Phase = "WaitingForUser"
)

// MissingTables are databases and tables that a replica lacks, because their creation bypassed the binary log.
type MissingTables struct {
	// Names lists some of them.
	Names string `json:"names"`
	// ID is the value of mysql.cnmsql.co/accept-missing-tables that allows the replica's promotion.
	ID string `json:"id"`
}
