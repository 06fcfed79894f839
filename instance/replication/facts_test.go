package replication

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func TestPeersCarryTheirRecordedDivergence(t *testing.T) {
	held := func(instance string) protocol.Report {
		return protocol.Report{Instance: instance, MySQL: &protocol.MySQL{Executed: gtids(t, uuidA+":1-9,"+uuidB+":1")}}
	}
	marks := []api.Divergence{{Instance: "c1-2", GTIDSet: uuidB + ":1"}, {Instance: "c1-3", GTIDSet: "nonsense"}}
	got := peersOf([]protocol.Report{held("c1-2"), held("c1-3"), held("c1-4"), {Instance: "c1-5"}}, marks, gtid.Timeline{})
	if len(got) != 3 || !got[0].Errant.Equal(gtids(t, uuidB+":1")) || !got[1].Errant.IsEmpty() || !got[2].Errant.IsEmpty() {
		t.Errorf("peers %+v", got)
	}
}

func TestIntentShowsScaleDown(t *testing.T) {
	for name, s := range map[string]api.ClusterStatus{
		"it is being removed":                      {LeavingInstance: "c1-3", InstanceNames: []string{"c1-1", "c1-2", "c1-3"}},
		"it was removed, and its Pod still exists": {InstanceNames: []string{"c1-1", "c1-2"}},
	} {
		c := &api.Cluster{Status: s}
		if !intentOf(c, "c1-3").Leaving || intentOf(c, "c1-2").Leaving {
			t.Errorf("%s: the wrong instance is leaving, or none is", name)
		}
	}
	if intentOf(&api.Cluster{}, "c1-3").Leaving {
		t.Error("it leaves because the status was lost")
	}
}

// A single instance that is scaled up and gets semi-sync in the same change keeps accepting writes while its replicas
// are cloned.
func TestCommitsWaitOnlyOnceAReplicaCanAcknowledge(t *testing.T) {
	for _, tc := range []struct {
		name       string
		durability api.DataDurability
		effective  int32
		want       int
	}{
		{"one acknowledging replica is enough to begin with", api.DurabilityPreferred, 0, 1},
		{"all are needed", api.DurabilityRequired, 0, 2},
		{"they have waited before", api.DurabilityRequired, 2, 0},
	} {
		c := &api.Cluster{Status: api.ClusterStatus{SemiSync: &api.SemiSyncStatus{Effective: tc.effective}}}
		c.Spec.MinSyncReplicas = 2
		c.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: new(true), DataDurability: tc.durability}
		i := intentOf(c, "c1-1")
		if i.AcksBeginWith != tc.want {
			t.Errorf("%s: %d, want %d", tc.name, i.AcksBeginWith, tc.want)
		}
		if i.AcksBeginWith > 0 && i.AckCount != i.AcksBeginWith {
			t.Errorf("%s: it begins with %d replicas and waits for %d", tc.name, i.AcksBeginWith, i.AckCount)
		}
	}
}

func TestOperatorAndInstancesAgreeOnPendingTransition(t *testing.T) {
	c := &api.Cluster{Status: api.ClusterStatus{CurrentPrimary: "c1-1", CurrentPrimaryGeneration: 3}}
	for generation := int64(1); generation <= 6; generation++ {
		c.Status.PrimaryTransition = &api.PrimaryTransition{Attempt: "a", Kind: api.TransitionSwitchover, From: "c1-1", To: "c1-2", Generation: generation}
		i := intentOf(c, "c1-2")
		why := role.Claimable("c1-2", i, i, role.Decision{Step: role.Step{Attempt: "a"}}, time.Minute)
		if under := c.Status.PendingTransition() != nil; under != (generation == 4) || under != (why == "") {
			t.Errorf("generation %d after 3: under way %t, the instance does not claim the role because %q", generation, under, why)
		}
	}
}
