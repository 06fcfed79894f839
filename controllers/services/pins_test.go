package services_test

import (
	"testing"
	"testing/synctest"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/apply"
)

func TestAPinLastsUntilTheLabelsRouteToThePrimary(t *testing.T) {
	for name, tc := range map[string]struct {
		primary, label string
		released       bool
	}{
		"the labels have not moved": {"c1-2", api.RoleReplica, false},
		"they have moved":           {"c1-2", api.RolePrimary, true},
		"another is the primary":    {"c1-3", api.RoleReplica, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1-2", Labels: map[string]string{api.LabelRole: tc.label}}}
				g, b, c := NewWithT(t), newBench(t, pod), &api.Cluster{}
				b.reconcile(t)
				byRole := b.service(t, "c1-rw").Spec.Selector
				byName := map[string]string{api.LabelCluster: "c1", api.LabelInstance: "c1-2", api.LabelRoutable: "true"}
				g.Expect(b.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: "c1"}, c)).To(Succeed())
				c.Status.CurrentPrimary = tc.primary
				g.Expect(b.Status().Update(t.Context(), c)).To(Succeed())
				g.Expect(apply.SetPin(t.Context(), b, "test", c, "c1-2")).To(Succeed())
				g.Expect(b.service(t, "c1-ro").Spec.Selector).NotTo(HaveKey(api.LabelInstance))
				for range 2 {
					b.reconcile(t)
					g.Expect(b.service(t, "c1-rw").Spec.Selector).To(Equal(byName))
					time.Sleep(apply.PinLinger / 2)
				}
				b.reconcile(t)
				want := byName
				if tc.released {
					want = byRole
				}
				g.Expect(b.service(t, "c1-rw").Spec.Selector).To(Equal(want))
			})
		})
	}
}
