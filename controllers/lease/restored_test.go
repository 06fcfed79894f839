package lease

import (
	"testing"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

func TestOnlyAClusterThatRetainsVolumesTakesOverRestoredObjects(t *testing.T) {
	for _, tc := range []struct {
		name      string
		retention api.VolumeRetention
		managedBy string
		taken     bool
	}{
		{"retain", api.VolumesRetain, objects.ManagedBy, true},
		{"delete", api.VolumesDelete, objects.ManagedBy, false},
		{"the user's own objects", api.VolumesRetain, "helm", false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := aCluster()
			c.Spec.VolumeRetention = tc.retention
			lease, account := objects.Lease(c, "c1-2/old", start), objects.ServiceAccount(c, "c1-1")
			lease.OwnerReferences, account.OwnerReferences = nil, nil
			lease.Labels[objects.LabelManagedBy], account.Labels[objects.LabelManagedBy] = tc.managedBy, tc.managedBy
			b := newBench(t, c, lease, account)
			b.reconcile(t)
			lease, account = get(t, b, lease.Name, &coordinationv1.Lease{}), get(t, b, account.Name, &corev1.ServiceAccount{})
			if metav1.IsControlledBy(lease, c) != tc.taken || metav1.IsControlledBy(account, c) != tc.taken || holderOf(lease) != "c1-2/old" {
				t.Errorf("Lease %+v, ServiceAccount %+v", lease, account)
			}
			if got := b.condition(t); (got.Status == metav1.ConditionTrue) != tc.taken {
				t.Errorf("condition %+v", got)
			}
		})
	}
}
