package protocol

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Partition is reported by a replica that receives nothing from the primary, and whose connection attempts to the
// primary's mysqld have had no response for PartitionTimeout. The kernel answers those, so load does not cause it.
type Partition struct {
	// Generation is that of the primary.
	Generation int64 `json:"generation"`
	// Reaches lists the other replicas whose mysqld accepts a connection from this instance.
	Reaches []string `json:"reaches,omitempty"`
}

// PartitionTimeout is how long a replica tries to connect to the primary before it reports a Partition.
func PartitionTimeout(c *api.Cluster) time.Duration {
	if c.FencesByAcknowledgements() {
		return c.Spec.FailureTimeout()
	}
	return 5 * time.Second
}
