package semisync

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestHibernationRaisesNoSemiSyncAlarm(t *testing.T) {
	for _, tc := range []struct {
		hibernated, want   metav1.ConditionStatus
		reason, wantReason string
	}{
		{metav1.ConditionTrue, metav1.ConditionTrue, api.ReasonHibernating, api.ReasonHibernated},
		{metav1.ConditionTrue, metav1.ConditionTrue, api.ReasonHibernated, api.ReasonHibernated},
		{metav1.ConditionFalse, metav1.ConditionUnknown, api.ReasonWaking, api.ReasonWaking},
		{metav1.ConditionFalse, metav1.ConditionUnknown, api.ReasonHibernationWaits, api.ReasonPrimaryUnreachable},
	} {
		f := healthy(t)
		f.Reports = nil
		f.Cluster.Status.Conditions = []metav1.Condition{{Type: api.ConditionHibernated, Status: tc.hibernated, Reason: tc.reason}}
		d := Decide(f)
		if d.Condition.Status != tc.want || d.Condition.Reason != tc.wantReason || d.Status.Effective != 1 {
			t.Errorf("%s: %+v, effective %d", tc.reason, d.Condition, d.Status.Effective)
		}
	}
}

func TestStallReportsTheServersWaitCount(t *testing.T) {
	f := healthy(t)
	two(&f, 2, 2)
	delete(f.Reports, "c1-3")
	f.Reports["c1-1"].MySQL.SemiSync.Clients = 1
	f.Reports["c1-1"].Heartbeat = &protocol.Heartbeat{WaitingMillis: 6000}
	if c := Decide(f).Condition; c.Reason != api.ReasonSemiSyncStalled || !strings.Contains(c.Message, "waiting for 2 acknowledgements") {
		t.Errorf("%+v", c)
	}
}

// The plugin reads the server's count from the announcement, because Effective cannot rise without the second replica.
func TestUnmetCountStaysAnnounced(t *testing.T) {
	f := healthy(t)
	two(&f, 1, 2)
	f.Cluster.Spec.MySQL.SemiSync.DataDurability = api.DurabilityRequired
	f.Cluster.Status.FencedInstances = []string{"c1-3"}
	d := Decide(f)
	if d.Status.Effective != 1 || d.Status.Raise == nil || d.Status.Raise.To != 2 || d.Condition.Reason != api.ReasonSemiSyncStalled {
		t.Errorf("%+v, %+v", d.Status, d.Condition)
	}
}

func TestALostRelayLogIsReportedUntilTheReplicaHasCaughtUp(t *testing.T) {
	_, m, reconcile := newBench(t, func(f *Facts) { f.Reports["c1-3"].MySQL.RelayLogLost = true })
	for range 2 {
		if _, err := reconcile(); err != nil {
			t.Fatal(err)
		}
	}
	if n := len(m.events.Events); n != 1 || strings.Fields(<-m.events.Events)[1] != api.EventRelayLogLost {
		t.Errorf("%d events, want one %s", n, api.EventRelayLogLost)
	}
	for instance, want := range map[string]string{"c1-3": api.ReasonRelayLogLost, "c1-1": api.ReasonHealthy} {
		f := healthy(t)
		f.Reports[instance].MySQL.RelayLogLost = true
		if d := Decide(f); d.Condition.Reason != want || len(d.Status.Ackers) != 2 {
			t.Errorf("%s: %+v, ackers %v", instance, d.Condition, d.Status.Ackers)
		}
	}
}
