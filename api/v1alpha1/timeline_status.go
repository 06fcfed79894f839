package v1alpha1

// TimelineEntry is one primary generation of a MariaDB Cluster. In each replication domain, its server wrote the
// sequence numbers after its handoff, up to the handoff of the next entry.
type TimelineEntry struct {
	// Generation is the currentPrimaryGeneration of this primary.
	Generation int64 `json:"generation"`
	// Instance is the instance that was promoted.
	Instance string `json:"instance"`
	// ServerID is its server_id.
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=4294967295
	ServerID int64 `json:"serverID"`
	// Handoff is its GTID position at the promotion; absent if it had no transactions.
	// +optional
	Handoff string `json:"handoff,omitempty"`
	// Lossless is true if the handoff is known to include every commit that the previous primary confirmed to a client.
	// +optional
	Lossless bool `json:"lossless,omitempty"`
}
