package v1alpha1

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// FailoverPolicy controls automatic changes of primary, and the repair of instances afterwards.
type FailoverPolicy struct {
	// MaxTransactionsBehind is how many of the failed primary's last known transactions a replica may lack and still be
	// promoted. If all replicas lack more, the failover is blocked. The primary's last known state can be 30 s old, or
	// older if the operator was down, so the actual loss may be larger. Default: no limit.
	// +kubebuilder:validation:Minimum=0
	// +optional
	MaxTransactionsBehind *int64 `json:"maxTransactionsBehind,omitempty"`

	// MaxReplicationLag is the largest heartbeat lag at which a replica that lacks transactions may still be promoted,
	// such as 30s. It does not apply to a replica that lacks none. If every replica's lag is larger or unknown, the
	// failover is blocked. Requires the heartbeat. Default: no limit.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Pattern=`^([0-9]{1,6}(\.[0-9]{1,9})?(ms|s|m|h))+$`
	// +kubebuilder:validation:MaxLength=16
	// +optional
	MaxReplicationLag *metav1.Duration `json:"maxReplicationLag,omitempty"`

	// PreferredPrimary lists the instances that should be the primary, most preferred first. It breaks ties between
	// failover candidates with the same transactions. When an instance that ranks above the primary is eligible, the
	// operator switches over to it. Names of instances that do not exist are ignored.
	// +kubebuilder:validation:MaxItems=100
	// +listType=set
	// +optional
	PreferredPrimary []string `json:"preferredPrimary,omitempty"`

	// NeverPromote lists instances for reports or backups. They are not elected, not switchover targets, and do not
	// acknowledge semi-sync commits. A Service with selectorType neverPromote routes only to them. If the list names the
	// primary, the operator switches over. Names of instances that do not exist are ignored.
	// +kubebuilder:validation:MaxItems=100
	// +listType=set
	// +optional
	NeverPromote []string `json:"neverPromote,omitempty"`

	// MinTimeBetweenFailovers is the failover cooldown, such as 10m. Until this long after the last failover has
	// settled, the operator neither fails over nor switches back to a preferred instance; it waits for a failed primary
	// to recover. The cooldown does not apply to changes that you request, or to a primary that is terminating or
	// fenced. Default: no cooldown.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Pattern=`^([0-9]{1,6}(\.[0-9]{1,9})?(ms|s|m|h))+$`
	// +kubebuilder:validation:MaxLength=16
	// +optional
	MinTimeBetweenFailovers *metav1.Duration `json:"minTimeBetweenFailovers,omitempty"`

	// PrimaryStabilityWindow is how long a promoted primary must be continuously healthy before the failover counts as
	// settled, such as 2m. If the primary never becomes healthy, the failover settles at its promotion. It has no
	// effect without minTimeBetweenFailovers. Default: a failover settles at the promotion.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Pattern=`^([0-9]{1,6}(\.[0-9]{1,9})?(ms|s|m|h))+$`
	// +kubebuilder:validation:MaxLength=16
	// +optional
	PrimaryStabilityWindow *metav1.Duration `json:"primaryStabilityWindow,omitempty"`

	// Fencing is how a failover makes sure that an unreachable primary commits nothing more. lease waits 15 s for its
	// lease to expire. With acknowledgements, which requires semi-sync, the primary serves only while its replicas allow it,
	// and one is promoted after failureTimeout. Default: acknowledgements with semi-sync that has no timeoutMillis, else lease.
	// +optional
	Fencing FencingMethod `json:"fencing,omitempty"`

	// FailureTimeout is how long neither the operator nor any replica must have reached the primary before it counts as
	// failed, from 1s to 15s. It applies only with fencing: acknowledgements. Default: 2s.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Pattern=`^([0-9]{1,6}(\.[0-9]{1,9})?(ms|s|m|h))+$`
	// +kubebuilder:validation:MaxLength=16
	// +optional
	FailureTimeout *metav1.Duration `json:"failureTimeout,omitempty"`

	// Rewind lets a former semi-sync primary roll back the commits that no replica acknowledged and no client saw
	// succeed, so that it rejoins without a re-clone. New Clusters store true. If unset, only MariaDB rewinds.
	// +optional
	Rewind *bool `json:"rewind,omitempty"`

	// AutoReinit lists the faults that the operator repairs by re-cloning the replica, which discards its data. Default:
	// none.
	// +kubebuilder:validation:MaxItems=4
	// +listType=map
	// +listMapKey=cause
	// +optional
	AutoReinit []AutoReinitRule `json:"autoReinit,omitempty"`
}

// FencingMethod is how an unreachable primary is kept from committing.
// +kubebuilder:validation:Enum=lease;acknowledgements
type FencingMethod string

// The fencing methods.
const (
	FencingLease            FencingMethod = "lease"
	FencingAcknowledgements FencingMethod = "acknowledgements"
)

// The default and the bounds of failoverPolicy.failureTimeout.
const (
	DefaultFailureTimeout = 2 * time.Second
	MinFailureTimeout     = time.Second
	MaxFailureTimeout     = PrimaryLeaseTTL
)

// MinFencingSemiSyncTimeout is the shortest semiSync.timeoutMillis that FencingAcknowledgements accepts. A primary
// whose wait times out commits without acknowledgements, so it must fence itself well before that.
const MinFencingSemiSyncTimeout = time.Minute

// AutoReinitRule allows automatic re-clones for one cause.
type AutoReinitRule struct {
	// Cause is the fault. diverged: the replica has errant transactions. binlogsPurged: it needs binary logs that the
	// primary has purged. damaged: its server crashes at every start on damaged files. nodeDeleted: its local volume was
	// on a node that has been deleted.
	Cause ReinitCause `json:"cause"`

	// After is how long the fault must last before the re-clone starts, such as 30m. Default: 5m.
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:Pattern=`^([0-9]{1,6}(\.[0-9]{1,9})?(ms|s|m|h))+$`
	// +kubebuilder:validation:MaxLength=16
	// +optional
	After *metav1.Duration `json:"after,omitempty"`
}

// ReinitCause is a fault that a re-clone repairs.
// +kubebuilder:validation:Enum=diverged;binlogsPurged;damaged;nodeDeleted
type ReinitCause string

// The causes of an automatic re-clone.
const (
	ReinitDiverged      ReinitCause = "diverged"
	ReinitBinlogsPurged ReinitCause = "binlogsPurged"
	ReinitDamaged       ReinitCause = "damaged"
	ReinitNodeDeleted   ReinitCause = "nodeDeleted"
)

// DefaultAutoReinitAfter is the default of AutoReinitRule.After.
const DefaultAutoReinitAfter = 5 * time.Minute

// FencesByAcknowledgements reports whether a failover may revoke the primary's acknowledgements instead of waiting for
// its lease. That is the default if commits wait without a timeout and every manager can grant.
func (c *Cluster) FencesByAcknowledgements() bool {
	if f := c.Spec.FailoverPolicy; f != nil && f.Fencing != "" {
		return f.Fencing == FencingAcknowledgements && c.SemiSyncEnabled()
	}
	return c.SemiSyncEnabled() && !c.Spec.MySQL.SemiSync.timesOut() && !c.ManagersOutdated()
}

// FailureTimeout is failoverPolicy.failureTimeout or its default, clamped to its bounds.
func (s *ClusterSpec) FailureTimeout() time.Duration {
	if f := s.FailoverPolicy; f != nil && f.FailureTimeout != nil {
		return min(max(f.FailureTimeout.Duration, MinFailureTimeout), MaxFailureTimeout)
	}
	return DefaultFailureTimeout
}

// RewindEnabled reports whether a former primary may remove unacknowledged commits from its binary log.
func (s *ClusterSpec) RewindEnabled() bool {
	if f := s.FailoverPolicy; f != nil && f.Rewind != nil {
		return *f.Rewind
	}
	return s.Flavor == FlavorMariaDB
}

// AutoReinitAfter returns how long a fault must last before the operator re-clones the replica. It returns false if the
// spec does not list the cause.
func (s *ClusterSpec) AutoReinitAfter(cause ReinitCause) (time.Duration, bool) {
	if s.FailoverPolicy == nil {
		return 0, false
	}
	for _, r := range s.FailoverPolicy.AutoReinit {
		switch {
		case r.Cause != cause:
		case r.After == nil:
			return DefaultAutoReinitAfter, true
		default:
			return max(r.After.Duration, 0), true
		}
	}
	return 0, false
}
