package semisync

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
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

func TestACancelledCommitIsRecordedAsALapse(t *testing.T) {
	f := healthy(t)
	primary := f.Reports["c1-1"]
	primary.Lapse, primary.MySQL.SemiSync.SourceActive, primary.MySQL.SemiSync.TimeoutMillis = &protocol.Lapse{}, false, api.LongestSemiSyncTimeout
	if d := Decide(f); d.Status.Lapse == nil || d.Condition.Reason != api.ReasonSemiSyncOff || !strings.Contains(d.Condition.Message, "KILL QUERY") {
		t.Errorf("the lapse is %+v and the condition %+v, want both to show the cancel", d.Status.Lapse, d.Condition)
	}
}
