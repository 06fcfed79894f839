package semisync

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// readOnly is a Cluster in this state, whose primary is read-only with its source side off. Two acknowledgements are
// configured and effective.
func readOnly(t *testing.T, state api.ReplicaState) Facts {
	t.Helper()
	f := healthy(t)
	two(&f, 2, 2)
	f.Cluster.Status.Replica = &api.ReplicaStatus{State: state, PromotedGeneration: 3}
	m := f.Reports["c1-1"].MySQL
	m.ReadOnly, m.SuperReadOnly, m.SemiSync = true, true, protocol.SemiSync{}
	return f
}

func TestDemotionKeepsTheCountWithoutAnAlarm(t *testing.T) {
	d := Decide(readOnly(t, api.ReplicaDemoting))
	if d.Status.Effective != 2 || d.Status.Lapse != nil || d.Condition.Status != metav1.ConditionTrue {
		t.Errorf("%+v, %+v", d.Status, d.Condition)
	}
}

func TestCountIsAnnouncedWhileFollowingAndRaisedAfterThePromotion(t *testing.T) {
	f := readOnly(t, api.ReplicaFollowing)
	f.Cluster.Status.SemiSync.Lapse = &api.SemiSyncLapse{Generation: 3}
	for _, state := range []api.ReplicaState{api.ReplicaFollowing, api.ReplicaPromoting, api.ReplicaPromoted} {
		f.Cluster.Status.Replica.State = state
		d := Decide(f)
		f.Cluster.Status.SemiSync = d.Status
		if d.Status.Effective != 0 || d.Status.Lapse != nil || f.Cluster.AckCount() != 2 || d.Settings != nil || d.Waits || d.Condition.Status != metav1.ConditionTrue {
			t.Errorf("%s: %+v, %+v", state, d.Status, d)
		}
	}
	primary := f.Reports["c1-1"]
	primary.MySQL.ReadOnly, primary.MySQL.SuperReadOnly = false, false
	primary.MySQL.SemiSync = protocol.SemiSync{SourceEnabled: true, SourceActive: true, WaitFor: 2, Clients: 2}
	for range 4 {
		primary.Sequence++
		f.asked = true
		d := Decide(f)
		if d.Status.Lapse != nil || d.Condition.Status != metav1.ConditionTrue {
			t.Fatalf("writable: %+v, %+v", d.Status, d.Condition)
		}
		f.Cluster.Status.SemiSync, f.Memory = d.Status, d.Granted()
	}
	if n := f.Cluster.Status.Acknowledgements(); n != 2 {
		t.Errorf("%d acknowledgements are effective", n)
	}
}

func TestAnnouncedCountFollowsTheAckersUnlessRequired(t *testing.T) {
	for durability, want := range map[api.DataDurability]int{api.DurabilityPreferred: 1, api.DurabilityRequired: 2} {
		f := readOnly(t, api.ReplicaFollowing)
		f.Cluster.Spec.MySQL.SemiSync.DataDurability = durability
		delete(f.Reports, "c1-3")
		if f.Cluster.Status.SemiSync = Decide(f).Status; f.Cluster.AckCount() != want {
			t.Errorf("%s: %+v", durability, f.Cluster.Status.SemiSync)
		}
	}
}

func TestLapseAfterThePromotionOutlastsARestart(t *testing.T) {
	f := readOnly(t, api.ReplicaPromoted)
	f.Cluster.Status.SemiSync = &api.SemiSyncStatus{Lapse: &api.SemiSyncLapse{Generation: 3}}
	if Decide(f).Status.Lapse == nil {
		t.Error("the lapse is forgotten")
	}
}
