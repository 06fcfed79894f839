package v1alpha1

import "slices"

// LabelNeverPromote is "true" on the Pods of the instances in failoverPolicy.neverPromote.
const LabelNeverPromote = "mysql.cnmsql.co/never-promote"

// NeverPromotes reports whether failoverPolicy.neverPromote lists an instance.
func (s *ClusterSpec) NeverPromotes(instance string) bool {
	return s.FailoverPolicy != nil && slices.Contains(s.FailoverPolicy.NeverPromote, instance)
}

// NonAcker is the state of a replica in failoverPolicy.neverPromote, or with a lasting fault. It may have acknowledged
// commits before, so elections disregard it only once other replicas have those.
type NonAcker struct {
	// Instance must not acknowledge commits while it has this entry.
	Instance string `json:"instance"`
	// Generation identifies the entry. It is the Cluster's metadata.generation when the instance was listed, or a
	// timestamp if the entry was added for a fault.
	Generation int64 `json:"generation"`
	// Fault is Diverged, BinlogsPurged or Down if the instance cannot replicate. Unless the instance is listed, the entry
	// ends with the fault.
	// +optional
	Fault NonAckerFault `json:"fault,omitempty"`
	// State is Stopping until the instance confirms that it no longer acknowledges, Stopped until enough other replicas
	// hold gtidSet, and then Excluded.
	State NonAckerState `json:"state"`
	// GTIDSet includes every commit that it has acknowledged. It is set in the state Stopped.
	// +optional
	GTIDSet string `json:"gtidSet,omitempty"`
}

// NonAckerFault is why a replica cannot replicate.
type NonAckerFault string

// The faults.
const (
	NonAckerDiverged      NonAckerFault = "Diverged"
	NonAckerBinlogsPurged NonAckerFault = "BinlogsPurged"
	NonAckerDown          NonAckerFault = "Down"
)

// NonAckerState is how far a replica has given up its part in semi-sync replication.
// +kubebuilder:validation:Enum=Stopping;Stopped;Excluded
type NonAckerState string

// The states, in order.
const (
	NonAckerStopping NonAckerState = "Stopping"
	NonAckerStopped  NonAckerState = "Stopped"
	NonAckerExcluded NonAckerState = "Excluded"
)

// NonAcker returns an instance's entry in status.neverPromote, or the zero value.
func (s *ClusterStatus) NonAcker(instance string) NonAcker {
	if n := slices.IndexFunc(s.NeverPromote, func(e NonAcker) bool { return e.Instance == instance }); n >= 0 {
		return s.NeverPromote[n]
	}
	return NonAcker{}
}

// Excluded reports whether no acknowledged commit depends on an instance, so that elections disregard it.
func (s *ClusterStatus) Excluded(instance string) bool {
	return s.NonAcker(instance).State == NonAckerExcluded
}

// Dispensable reports whether an instance is down and excluded, so that its peers need not query it.
func (s *ClusterStatus) Dispensable(instance string) bool {
	return s.Down(instance) && s.Excluded(instance)
}
