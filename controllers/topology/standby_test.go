package topology

import (
	"slices"
	"testing"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/observer"
)

func TestStandbyFollowsInstancesAndWritesNothing(t *testing.T) {
	for fencing, want := range map[api.FencingMethod]observer.Primary{
		api.FencingLease:            {},
		api.FencingAcknowledgements: {Generation: 3, FailureTimeout: api.DefaultFailureTimeout},
	} {
		c := aCluster()
		c.Spec.MinSyncReplicas, c.Spec.MaxSyncReplicas = 1, 1
		c.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: new(true)}
		c.Spec.FailoverPolicy = &api.FailoverPolicy{Fencing: fencing}
		c.Status.CurrentPrimary, c.Status.CurrentPrimaryGeneration = "c1-1", 3
		b := newBench(t, c, aPod("c1-1"), aPod("c1-2"))
		if _, err := b.r.standby(t.Context(), ctrl.Request{NamespacedName: shop}); err != nil {
			t.Fatal(err)
		}
		b.wrote()
		for _, target := range []observer.Target{
			{Instance: "c1-1", PodUID: "pod-c1-1", PodIP: "10.0.0.1", Primary: want}, {Instance: "c1-2", PodUID: "pod-c1-2", PodIP: "10.0.0.1"},
		} {
			if !slices.Contains(b.instances.followed, target) {
				t.Errorf("%s: follows %+v, want %+v", fencing, b.instances.followed, target)
			}
		}
	}
}

func TestLeaseWaitContinuesAcrossTerms(t *testing.T) {
	b := newBench(t, aCluster(), aLease("c1-1/pod-c1-1"))
	b.must()
	b.r.resign()
	b.clock = b.clock.Add(7 * time.Second)
	if b.must(); b.last().Lease.Unchanged != 7*time.Second || len(b.instances.forgotten) > 0 {
		t.Errorf("lease %+v, forgotten %v", b.last().Lease, b.instances.forgotten)
	}
}
