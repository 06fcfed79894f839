package topology

import (
	"context"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
)

// unlisted is a cache that has no Pods or PVCs yet.
type unlisted struct{ client.Client }

func (u unlisted) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	switch list.(type) {
	case *corev1.PodList, *corev1.PersistentVolumeClaimList:
		return nil
	}
	return u.Client.List(ctx, list, opts...)
}

func TestObjectsNotYetCachedCauseNoWarning(t *testing.T) {
	b := newBench(t, aCluster(), aLease(""))
	b.say = decide.Run
	b.r.Client = unlisted{b.Server}
	b.must()
	b.must()
	b.pod("c1-1")
	b.Taken()
	for range 3 {
		b.clock = b.clock.Add(refusalShown)
		if wait := b.must().RequeueAfter; wait <= plan.Soon {
			t.Errorf("requeued after %s", wait)
		}
		// The same objects are requested again, and the status does not change.
		b.wrote("create *v1.PersistentVolumeClaim c1-1", "create *v1.Pod c1-1")
	}

	b.r.Client = b.Server
	b.must()
	b.wrote("patch status *v1alpha1.Cluster c1")
	b.must()
	b.wrote()
	for n, s := range b.seen[1:] {
		if st := s.Cluster.Status; st.Phase != api.PhaseProvisioning || len(st.InstanceNames) != 1 {
			t.Errorf("after pass %d: %s (%s), instances %v", n+1, st.Phase, st.PhaseReason, st.InstanceNames)
		}
	}
	told := b.takeEvents()
	if n := strings.Count(strings.Join(told, "\n"), "created Pod c1-1"); n != 1 {
		t.Errorf("the Pod was created once, with %d events", n)
	}
	for _, e := range told {
		if strings.HasPrefix(e, "Warning") {
			t.Errorf("unexpected event: %s", e)
		}
	}
}
