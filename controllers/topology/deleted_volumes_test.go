package topology

import (
	"slices"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

func TestAPVCThatIsDeletedDuringTheDecisionKeepsItsPodExceptInAReclone(t *testing.T) {
	for _, reclone := range []bool{false, true} {
		b := replicated(t)
		c := b.cluster()
		c.Annotations[api.AnnotationSkipSchedulingCheck] = "true"
		pod, claim := b.pod("c1-2"), b.claim("c1-2")
		pod.Spec.NodeName, claim.Finalizers = "node", []string{"kubernetes.io/pvc-protection"}
		if b.Client.Update(t.Context(), c) != nil || b.Client.Update(t.Context(), pod) != nil || b.Client.Update(t.Context(), claim) != nil {
			t.Fatal("cannot schedule the Pod")
		}
		b.say = func(s snapshot.Snapshot) plan.Decision {
			if err := b.Client.Delete(t.Context(), claim); err != nil {
				t.Fatal(err)
			}
			if reclone {
				return decide.Run(s)
			}
			return plan.Decision{Status: *s.Cluster.Status.DeepCopy(), Actions: []plan.Action{{Kind: plan.DeletePod, Instance: "c1-2", PodUID: "pod-c1-2"}}}
		}
		_, err := b.reconcile()
		if writes := b.Taken(); slices.Contains(writes, "delete *v1.Pod c1-2") != reclone {
			t.Errorf("re-clone %t: %q, %v; %s", reclone, writes, err, b.cluster().Status.PhaseReason)
		}
	}
}
