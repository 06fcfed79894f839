package view

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/activity"
)

// Status is everything that `kubectl cnmsql status` shows. Its JSON form is for programs. A nil pointer and the word
// "unknown" both mean that a value could not be determined.
type Status struct {
	Namespace string `json:"namespace"`
	Cluster   string `json:"cluster"`
	Flavor    string `json:"flavor"`
	Image     string `json:"image"`
	// Phase is the state in one word, Reason in a sentence.
	Phase  string `json:"phase"`
	Reason string `json:"reason"`
	// Next is the remedy while the Cluster is waiting and no instance is being promoted; empty otherwise.
	Next string `json:"next"`
	// Election is why no instance is being promoted; nil unless the cause is the lack of a candidate.
	Election *api.Election `json:"election"`
	// UpToDate is false while the status does not reflect the current spec yet.
	UpToDate bool `json:"upToDate"`

	Primary    Primary     `json:"primary"`
	Transition *Transition `json:"transition"`
	Lease      Lease       `json:"lease"`
	SemiSync   *SemiSync   `json:"semiSync"`
	// Group is absent unless the Cluster uses Group Replication, which has neither a lease nor semi-sync.
	Group *GroupStatus `json:"group,omitempty"`
	// Replica is absent unless the Cluster is or was a replica cluster.
	Replica *Replica `json:"replica,omitempty"`
	// Brake describes until when and why the failover cooldown blocks an automatic failover; empty if it does not.
	Brake string `json:"brake"`
	// FailoverDelaySeconds is spec.failoverDelay.
	FailoverDelaySeconds int32 `json:"failoverDelaySeconds,omitempty"`
	// Certificates are those that the Cluster uses, the next to expire first.
	Certificates []Certificate `json:"certificates"`
	// Backup is absent without spec.backup, Recovery unless the Cluster was created from a backup.
	Backup   *BackupSummary      `json:"backup,omitempty"`
	Recovery *api.RecoveryStatus `json:"recovery,omitempty"`
	// Rollout is the progress of an open rollout. Resizing lists the PVCs that are being expanded.
	Rollout  string   `json:"rollout,omitempty"`
	Resizing []string `json:"resizing,omitempty"`
	// NextMaintenanceWindow is the open window, or else the next one.
	NextMaintenanceWindow *api.MaintenancePeriod `json:"nextMaintenanceWindow,omitempty"`

	// Wanted is how many instances there should be, Ready how many are Ready; nil when Pods cannot be read.
	Wanted    int32      `json:"wanted"`
	Ready     *int32     `json:"ready"`
	Instances []Instance `json:"instances"`
	// RecordedAt is when the instances' executed sets were last recorded.
	RecordedAt *time.Time `json:"recordedAt"`
	// Sidecars are the proxies in the Cluster's namespace.
	Sidecars []Sidecar `json:"sidecars,omitempty"`
	// Keyless are the large tables without a key; absent if they were not searched.
	Keyless *activity.Keyless `json:"keyless,omitempty"`

	Conditions []Condition `json:"conditions"`
	// AllConditions makes Text include those that need no attention.
	AllConditions bool `json:"-"`
	// Notes are what could not be read, and why.
	Notes []string `json:"notes"`
}

// Primary describes the current primary.
type Primary struct {
	// Instance is empty while there is none.
	Instance   string     `json:"instance"`
	Since      *time.Time `json:"since"`
	Generation int64      `json:"generation"`
	// Why describes how it became the primary.
	Why string `json:"why"`
	// FailingSince is when it was first seen to have failed; nil while it has not.
	FailingSince *time.Time `json:"failingSince"`
	// Asked is the instance that a user wants instead; empty when none.
	Asked string `json:"asked"`
}

// Transition is a change of primary in progress.
type Transition struct {
	Kind       string     `json:"kind"`
	From       string     `json:"from"`
	To         string     `json:"to"`
	Generation int64      `json:"generation"`
	Since      time.Time  `json:"since"`
	Deadline   *time.Time `json:"deadline"`
	Why        string     `json:"why"`
}

// Lease describes the holder of the primary lease.
type Lease struct {
	// Holder is an instance; empty when the lease is free or not known.
	Holder string     `json:"holder"`
	Since  *time.Time `json:"since"`
	// Known is false while the operator has not seen the lease.
	Known bool `json:"known"`
	// FormerPod is true if the holder is not the instance's current Pod.
	FormerPod bool `json:"formerPod"`
}

// SemiSync is the state of semi-synchronous replication; nil in Status when it is off.
type SemiSync struct {
	Wanted int32 `json:"wanted"`
	// WaitFor is the number of acknowledgements that the primary waits for.
	WaitFor int32    `json:"waitFor"`
	Active  bool     `json:"active"`
	Ackers  []string `json:"ackers"`
	// Known is false while the operator has not reported it.
	Known bool `json:"known"`
}

// Instance is one server.
type Instance struct {
	Name string `json:"name"`
	// Role is primary, replica, none (in no Service) or unknown.
	Role string `json:"role"`
	// Pod is the state of its Pod: Running, Pending, missing, unknown, …
	Pod string `json:"pod"`
	// Ready is nil when it is not known.
	Ready *bool `json:"ready"`
	// Member is its state in the replication group, as GroupStatus.State returns it; absent in other modes.
	Member string `json:"member,omitempty"`
	// Source is the instance that it replicates from, empty for none or not known.
	Source string `json:"source"`
	// Behind counts transactions that the primary had and this instance had not executed, when both were
	// last recorded; nil when it is not known.
	Behind *uint64 `json:"behind"`
	// Stale is true when Behind is not current, because the primary or this instance does not report any more.
	Stale bool `json:"stale"`
	// LagMillis is how far it was behind by the heartbeat, as last recorded, 0 for less than can be measured; nil when it
	// is not known.
	LagMillis *int64 `json:"lagMillis"`
	// Executed is its recorded set.
	Executed string `json:"executed"`
	// Acknowledges is true if it acknowledges commits.
	Acknowledges bool       `json:"acknowledges"`
	Node         string     `json:"node"`
	Created      *time.Time `json:"created"`
	Restarts     int32      `json:"restarts"`
	// Trouble describes its problems.
	Trouble []string `json:"trouble"`
	// LastTermination is the kubelet's reason for the container's last exit, such as OOMKilled.
	LastTermination string `json:"lastTermination,omitempty"`
	NeverPromote    bool   `json:"neverPromote,omitempty"`
	// Lag is why it lags; absent if it is not known to. Live is absent unless its manager was queried.
	Lag  *Lag  `json:"lag,omitempty"`
	Live *Live `json:"live,omitempty"`

	// current is true if Behind and LagMillis were just read from the instances instead.
	current bool
}

// Condition is one of the Cluster's conditions.
type Condition struct {
	Type    string    `json:"type"`
	Status  string    `json:"status"`
	Reason  string    `json:"reason"`
	Message string    `json:"message"`
	Since   time.Time `json:"since"`
	// Good is true if this is the desired state.
	Good bool `json:"good"`
	// Expected is true when it is not Good only because of progress or hibernation.
	Expected bool `json:"expected"`
}
