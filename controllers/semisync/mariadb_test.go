package semisync

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestMariaDBWaitsForOneAcknowledgementWhateverIsConfigured(t *testing.T) {
	for _, durability := range []api.DataDurability{api.DurabilityRequired, api.DurabilityPreferred} {
		f := healthy(t)
		two(&f, 1, 1)
		f.Cluster.Spec.Flavor, f.Cluster.Spec.MySQL.SemiSync.DataDurability = api.FlavorMariaDB, durability
		d := Decide(f)
		if s := d.Status; d.Settings != nil || s.Effective != 1 || s.Configured != 2 || s.Raise != nil || d.Condition.Status != metav1.ConditionTrue {
			t.Errorf("%s: settings %+v, status %+v, condition %+v", durability, d.Settings, s, d.Condition)
		}
		if f.Cluster.Status.SemiSync = nil; f.Cluster.AckCount() != 1 {
			t.Errorf("%s: a new primary waits for %d", durability, f.Cluster.AckCount())
		}
	}
}
