package topology

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

func TestAGroupsReportsAreFreshWithoutALease(t *testing.T) {
	c := aCluster()
	c.Spec.Replication.Mode = api.ReplicationGroup
	b := newBench(t, c, aPod("c1-1"))
	b.say = func(s snapshot.Snapshot) plan.Decision {
		return plan.Decision{Refresh: !s.Fresh, Status: s.Cluster.Status}
	}
	b.must()
	if b.instances.refreshed != 1 || !b.last().Fresh {
		t.Errorf("refreshed %d times; fresh: %t", b.instances.refreshed, b.last().Fresh)
	}
}
