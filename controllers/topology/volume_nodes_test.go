package topology

import (
	"context"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// stranded returns a Cluster with autoReinit whose replica was healthy. Its volume is local to the host host-2, and its
// Pod now has no node.
func stranded(t *testing.T, nodes ...client.Object) *bench {
	t.Helper()
	b := replicated(t)
	for _, kind := range []client.Object{&corev1.PersistentVolume{}, &corev1.Node{}} {
		b.Index(kind, metav1.ObjectNameField, func(o client.Object) []string { return []string{o.GetName()} })
	}
	b.change(func(c *api.Cluster) {
		c.Annotations = nil
		c.Spec.FailoverPolicy = &api.FailoverPolicy{AutoReinit: []api.AutoReinitRule{{Cause: api.ReinitNodeDeleted, After: &metav1.Duration{}}}}
	})
	c := b.cluster()
	c.Status.CurrentPrimaryServerUUID = uuids["c1-1"]
	if err := b.Server.Client.Status().Update(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	b.must()
	volume := &corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: "pv-2"}}
	volume.Spec.NodeAffinity = &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
		MatchExpressions: []corev1.NodeSelectorRequirement{{Key: corev1.LabelHostname, Operator: corev1.NodeSelectorOpIn, Values: []string{"host-2"}}},
	}}}}
	for _, o := range append(nodes, volume) {
		if err := b.Server.Client.Create(t.Context(), o); err != nil {
			t.Fatal(err)
		}
	}
	claim := b.claim("c1-2")
	claim.Spec.VolumeName = volume.Name
	if err := b.Server.Client.Update(t.Context(), claim); err != nil {
		t.Fatal(err)
	}
	delete(b.instances.reports, "c1-2")
	return b
}

func TestAVolumeOnADeletedNodeIsDiscardedOnceDespiteCrashAtEveryWrite(t *testing.T) {
	for dies := range 8 {
		m := &mortal{dies: dies}
		stranded(t).runPasses(m, 10)
		if !slices.Equal(m.deleted, []string{"pod-c1-2", "claim-2"}) {
			t.Errorf("crash at write %d: deleted %q", dies, m.deleted)
		}
	}
}

func TestAVolumeOnAnExistingNodeIsKept(t *testing.T) {
	m := &mortal{}
	b := stranded(t, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "node-2", Labels: map[string]string{corev1.LabelHostname: "host-2"}}})
	if b.runPasses(m, 4); len(m.deleted) > 0 || len(b.cluster().Status.Repairs()) > 0 {
		t.Errorf("deleted %q, repairs %+v", m.deleted, b.cluster().Status.Repairs())
	}
}

// withoutNodes may not list nodes.
type withoutNodes struct{ client.Reader }

func (r withoutNodes) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	if _, is := list.(*corev1.NodeList); is {
		return apierrors.NewForbidden(corev1.Resource("nodes"), "", nil)
	}
	return r.Reader.List(ctx, list, options...)
}

func TestANodeThatMayNotBeReadIsUnknown(t *testing.T) {
	b := stranded(t)
	b.r.Live = withoutNodes{b.Live}
	b.must()
	if v := b.last().Instances[1].Volumes[0]; v.NodeUnknown == "" || v.DeletedNode != "" {
		t.Errorf("the volume is %+v", v)
	}
}

func TestAnAutomaticRecloneWaitsWhileTheReplacementIsRejected(t *testing.T) {
	b, m := stranded(t), &mortal{}
	b.DryRun = apierrors.NewInvalid(corev1.SchemeGroupVersion.WithKind("Pod").GroupKind(), "c1-2", nil)
	b.runPasses(m, 4)
	if r := b.cluster().Status.Repair("c1-2"); len(m.deleted) > 0 || r == nil || r.Rule != "CannotRecreate" {
		t.Errorf("deleted %q, repair %+v", m.deleted, r)
	}
}

func TestANodeIsDeletedOnlyIfTheAPIServerLacksIt(t *testing.T) {
	live, cache := stranded(t, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "new"}}), stranded(t)
	r := &Reconciler{Live: live.Server.Client, Nodes: cache.Server.Client}
	status := &api.ClusterStatus{Placements: []api.Placement{{Instance: "c1-1", Node: "new"}, {Instance: "c1-2", Node: "gone"}}}
	if got := r.deletedNodes(t.Context(), status); !slices.Equal(got, []string{"gone"}) {
		t.Errorf("deleted: %v", got)
	}
}
