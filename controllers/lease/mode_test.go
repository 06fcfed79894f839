package lease

import (
	"testing"

	coordinationv1 "k8s.io/api/coordination/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestAModeWithoutALeaseGetsNoLeaseAndReadOnlyRoles(t *testing.T) {
	c := aCluster()
	c.Spec.Replication.Mode = api.ReplicationGroup
	b := newBench(t, c)
	b.reconcile(t)
	leases := &coordinationv1.LeaseList{}
	if err := b.Live.List(t.Context(), leases); err != nil || len(leases.Items) > 0 {
		t.Errorf("Leases %v, error %v", leases.Items, err)
	}
	rules := get(t, b, "c1-1-instance", &rbacv1.Role{}).Rules
	if len(rules) != 2 || rules[0].Resources[0] != "clusters" || rules[1].Resources[0] != "pods" {
		t.Errorf("the Role has the rules %v, want only clusters and pods", rules)
	}
	if st := get(t, b, c.Name, &api.Cluster{}).Status; !meta.IsStatusConditionTrue(st.Conditions, api.ConditionLeaseReady) || st.PrimaryLease != nil {
		t.Errorf("the status waits for a Lease: %+v", st)
	}
}
