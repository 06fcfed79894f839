package housekeeping

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/testing/fakeapi"
)

func TestOnlyTheClustersOwnObjectsGetTheirLabelsBack(t *testing.T) {
	g, c := NewWithT(t), &api.Cluster{}
	c.Namespace, c.Name, c.UID, c.Status.InstanceNames = "shop", "c1", "uid", []string{"c1-1", "c1-2"}
	c.Default()
	own := []client.Object{objects.Pod(c, "c1-1", objects.Options{}), objects.PVCs(c, "c1-1")[0], objects.Lease(c, "", time.Time{})}
	for _, o := range own {
		o.SetLabels(map[string]string{"team": "shop"})
	}
	foreign := objects.Pod(c, "c1-2", objects.Options{})
	foreign.Labels, foreign.OwnerReferences = nil, nil
	s := fakeapi.New(t, append(own, c, foreign)...)
	s.Hide("c1-1", "c1-2", c.LeaseName())
	for _, writes := range []int{len(own), 0} {
		g.Expect((&reconciler{client: s, live: s.Live}).Reconcile(t.Context(), ctrl.Request{NamespacedName: client.ObjectKeyFromObject(c)})).To(BeZero())
		g.Expect(s.Taken()).To(HaveLen(writes))
	}
	for _, o := range own {
		g.Expect(s.Live.Get(t.Context(), client.ObjectKeyFromObject(o), o)).To(Succeed())
		g.Expect(o.GetLabels()).To(And(HaveKeyWithValue(api.LabelCluster, "c1"), HaveKey("team")))
	}
	g.Expect(own[0].GetLabels()).To(HaveKeyWithValue(api.LabelInstance, "c1-1"))
}
