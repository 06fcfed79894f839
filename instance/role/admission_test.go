package role_test

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol/pace"
)

const (
	inherited = uuidA + ":1-100"
	recovered = inherited + "," + uuidB + ":1"
)

// ackedCluster is the Cluster of the primary b, which has replaced a.
func ackedCluster() *api.Cluster {
	c := &api.Cluster{Status: api.ClusterStatus{
		InstanceNames: []string{"a", "b", "c"}, CurrentPrimary: "b", CurrentPrimaryGeneration: 4,
		SemiSync: &api.SemiSyncStatus{Effective: 1}, FormerPrimary: &api.FormerPrimary{Instance: "a", Successor: 4},
		GTIDExecutedByInstance: map[string]string{"a": uuidA + ":1-90", "c": uuidA + ":1-90"},
	}}
	c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync = 1, &api.SemiSyncConfiguration{Enabled: new(true), DataDurability: api.DurabilityRequired}
	return c
}

func (s *scenario) answer(instance, held string) *role.Peer {
	s.f.Peers.Answers = append(s.f.Peers.Answers, role.Peer{Instance: instance, Held: s.set(held)})
	return &s.f.Peers.Answers[len(s.f.Peers.Answers)-1]
}

// Each case starts from a primary with one transaction of its own, whose peers do not respond.
func TestClientsAreAdmittedOnceAckersHoldWhatTheyCouldRead(t *testing.T) {
	justPromoted := func(s *scenario) { s.f.MySQL.Executed = s.set(inherited) }
	for _, c := range []struct {
		name   string
		admits bool
		alter  func(*scenario, *api.Cluster)
	}{
		{"no replica responds", false, func(*scenario, *api.Cluster) {}},
		{"a replica lacks it", false, func(s *scenario, _ *api.Cluster) { s.answer("c", inherited) }},
		{"a replica holds it", true, func(s *scenario, _ *api.Cluster) { s.answer("c", recovered) }},
		{"one of two ackers holds it", false, func(s *scenario, _ *api.Cluster) { s.i.AckCount = 2; s.answer("c", recovered) }},
		{"the holder no longer acknowledges", false, func(s *scenario, _ *api.Cluster) { s.answer("c", recovered).NonAcker = true }},
		{"the holder is being excluded", false, func(s *scenario, c *api.Cluster) {
			s.answer("c", recovered)
			c.Status.NeverPromote = []api.NonAcker{{Instance: "c", Generation: 1}}
		}},
		{"the holder is being removed", false, func(s *scenario, c *api.Cluster) { s.answer("c", recovered); c.Status.LeavingInstance = "c" }},
		{"the holder's copy is errant", false, func(s *scenario, c *api.Cluster) {
			s.answer("c", recovered)
			c.Status.Divergence = []api.Divergence{{Instance: "c", GTIDSet: uuidB + ":1"}}
		}},
		{"the status records it for a replica", true, func(_ *scenario, c *api.Cluster) { c.Status.GTIDExecutedByInstance["c"] = recovered }},
		{"the recorded copy is errant", false, func(_ *scenario, c *api.Cluster) {
			c.Status.GTIDExecutedByInstance["c"], c.Status.Divergence = recovered, []api.Divergence{{Instance: "c", GTIDSet: uuidB + ":1"}}
		}},
		{"all came from the former primary", true, func(s *scenario, _ *api.Cluster) { justPromoted(s) }},
		{"all came from the former primary, and two must hold it", false, func(s *scenario, _ *api.Cluster) { justPromoted(s); s.i.AckCount = 2 }},
		{"the status has forgotten the former primary", false, func(s *scenario, c *api.Cluster) { justPromoted(s); c.Status.FormerPrimary = nil }},
		{"the former primary is that of an earlier promotion", false, func(s *scenario, c *api.Cluster) {
			justPromoted(s)
			c.Status.FormerPrimary.Successor--
		}},
		{"the primary has succeeded itself", false, func(s *scenario, c *api.Cluster) {
			justPromoted(s)
			c.Status.PrimaryTransition = &api.PrimaryTransition{From: "b", To: "b", Generation: 4}
		}},
		{"semi-sync is off", true, func(s *scenario, c *api.Cluster) { s.f.SemiSync, c.Spec.MySQL.SemiSync.Enabled = false, new(false) }},
		{"commits have never waited", true, func(_ *scenario, c *api.Cluster) { c.Status.SemiSync = nil }},
		{"it is the only instance", true, func(_ *scenario, c *api.Cluster) { c.Status.InstanceNames = []string{"b"} }},
		{"required has waited for an hour", false, func(s *scenario, _ *api.Cluster) { s.f.OfflineFor = time.Hour }},
		{"a commit would have timed out", true, func(s *scenario, _ *api.Cluster) { s.f.OfflineFor, s.i.AckTimeoutMillis = time.Second, 1000 }},
		{"preferred has just begun to wait", false, func(_ *scenario, c *api.Cluster) { c.Spec.MySQL.SemiSync.DataDurability = api.DurabilityPreferred }},
		{"preferred has waited long enough", true, func(s *scenario, c *api.Cluster) {
			s.f.OfflineFor, c.Spec.MySQL.SemiSync.DataDurability = pace.AdmitBound, api.DurabilityPreferred
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, cluster := promoted(t), ackedCluster()
			s.f.SemiSync, s.f.Peers, s.f.MySQL.Executed, s.f.MySQL.Offline = true, &role.Peers{SinceLease: true}, s.set(recovered), true
			c.alter(s, cluster)
			semiSync := &s.f.MySQL.SemiSync
			semiSync.SourceEnabled, semiSync.WaitFor, semiSync.TimeoutMillis = s.f.SemiSync, s.i.AckCount, s.i.AckTimeoutMillis
			s.i.Ackers = role.AckersOf(cluster, "b")
			if d := role.Decide(s.f, s.i); d.Step.Kind != role.OpenWrites || d.Step.Offline == c.admits {
				t.Errorf("the read-only primary decides %+v, want it to become writable and to admit clients: %t", d.Step, c.admits)
			}
			s.f.MySQL.ReadOnly, s.f.MySQL.SuperReadOnly = false, false
			if d, want := role.Decide(s.f, s.i), map[bool]role.StepKind{true: role.AdmitClients, false: role.Wait}[c.admits]; d.Step.Kind != want {
				t.Errorf("the writable primary decides %q (%s), want %q", d.Step.Kind, d.Why, want)
			}
		})
	}
}

// Each case starts from a primary whose step-down has released a commit that no replica has.
func TestADemotionAdmitsReadersOnceWhatTheyCouldReadIsProtected(t *testing.T) {
	asked := func(s *scenario) { s.f.Source.Completed, s.f.Peers = "d1", &role.Peers{SinceLease: true} }
	for _, c := range []struct {
		name  string
		alter func(*scenario)
		want  role.StepKind
	}{
		{"the demotion is reported first", func(*scenario) {}, role.Wait},
		{"then the replicas are queried", func(s *scenario) { s.f.Source.Completed = "d1" }, role.AskPeers},
		{"a replica lacks the commit", func(s *scenario) { asked(s); s.answer("c", inherited) }, role.Wait},
		{"a replica holds it", func(s *scenario) { asked(s); s.answer("c", recovered) }, role.AdmitClients},
		{"the demotion is recorded", func(s *scenario) { s.i.Replica.State = api.ReplicaFollowing }, role.AdmitClients},
		{"dataDurability is preferred", func(s *scenario) { s.i.Ackers.Required = false }, role.AdmitClients},
		{"a promoted replica has readers", func(s *scenario) { asked(s); s.f.Source.Leading, s.f.MySQL.Offline = false, false }, role.Demote},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := readOnlyPrimary(t)
			s.i.Replica, s.i.Ackers = &role.ReplicaIntent{State: api.ReplicaDemoting, Attempt: "d1"}, role.AckersOf(ackedCluster(), "b")
			s.f.SemiSync, s.f.Source.Channel, s.f.MySQL.Executed, s.f.MySQL.Offline = true, nil, s.set(recovered), true
			c.alter(s)
			d := role.Decide(s.f, s.i)
			if d.Step.Kind != c.want || d.Step.Reads {
				t.Fatalf("the primary decides %+v (%s), want %q", d.Step, d.Why, c.want)
			}
			if c.want == role.Wait {
				completes(t, s, d)
			}
		})
	}
}
