package v1alpha1

// Revocation fences the old primary of a failover through its replicas: they stop receiving from it, so it can commit
// nothing more.
type Revocation struct {
	// ID is what the replicas confirm. It stays the same in every election of one failover.
	ID RevocationID `json:"id"`
	// LeaseVersion is set if the target was elected while the old primary still held its lease. It is the Lease's
	// resourceVersion at that election. The target takes this version over, and refuses the promotion after any other.
	// +optional
	LeaseVersion string `json:"leaseVersion,omitempty"`
}

// RevocationID identifies a revocation.
type RevocationID string

// PendingRevocation is the revocation of the current primary, or nil.
func (s *ClusterStatus) PendingRevocation() *Revocation {
	if t := s.PendingTransition(); t != nil {
		return t.Revocation
	}
	return nil
}
