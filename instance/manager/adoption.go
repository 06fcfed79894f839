package manager

import (
	"context"

	"cnmsql.co/operator/instance/provision"
)

// adoption returns what this Pod's own Cluster has adopted; nothing while the Cluster is unknown.
func (m *manager) adoption(ctx context.Context) provision.Adoption {
	c, err := m.configurer.AwaitCluster(ctx)
	if err != nil || string(c.UID) != m.ClusterUID {
		return provision.Adoption{}
	}
	return provision.Adoption{From: c.Status.AdoptedUIDs(), Pending: c.Status.Adopting()}
}
