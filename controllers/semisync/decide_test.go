package semisync

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const uuid = "3e11fa47-71ca-11e1-9e33-c80aa9429562"

func set(t *testing.T, ranges string) gtid.Set {
	t.Helper()
	s, err := gtid.Parse(uuid + ":" + ranges)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// healthy is the Cluster c1 with the primary c1-1, two ackers and a configured count of one.
func healthy(t *testing.T) Facts {
	t.Helper()
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "c1", UID: "uid-of-c1"}}
	c.Spec.Instances, c.Spec.MinSyncReplicas = 3, 1
	c.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: new(true)}
	c.Default()
	c.Status.InstanceNames = []string{"c1-1", "c1-2", "c1-3"}
	c.Status.CurrentPrimary, c.Status.CurrentPrimaryGeneration = "c1-1", 3
	c.Status.SemiSync = &api.SemiSyncStatus{Configured: 1, Effective: 1, Ackers: []string{"c1-2", "c1-3"}, Active: true}
	primary := &protocol.Report{
		Instance: "c1-1", Boot: "b1", Sequence: 10, Role: protocol.Role{Name: api.RolePrimary, Generation: 3},
		MySQL: &protocol.MySQL{Executed: set(t, "1-100"), SemiSync: protocol.SemiSync{SourceEnabled: true, SourceActive: true, WaitFor: 1, Clients: 2}},
	}
	replica := func(name string) *protocol.Report {
		return &protocol.Report{Instance: name, Role: protocol.Role{Name: api.RoleReplica, Generation: 3}, MySQL: &protocol.MySQL{
			Executed:    set(t, "1-90"),
			Replication: &protocol.Replication{SourceHost: "c1-1.shop.svc", IORunning: true, Connected: true, SQLRunning: true, Received: set(t, "91-100")},
			SemiSync:    protocol.SemiSync{ReplicaEnabled: true, ReplicaActive: true},
		}}
	}
	return Facts{Cluster: c, Reports: map[string]*protocol.Report{"c1-1": primary, "c1-2": replica("c1-2"), "c1-3": replica("c1-3")}}
}

// two configures two acknowledgements, and sets the effective count and the primary's wait count.
func two(f *Facts, effective int32, waitFor int) {
	f.Cluster.Spec.MinSyncReplicas, f.Cluster.Status.SemiSync.Effective = 2, effective
	f.Reports["c1-1"].MySQL.SemiSync.WaitFor = waitFor
}

func TestDecide(t *testing.T) {
	type expect struct {
		is        metav1.ConditionStatus
		reason    string
		says      string
		effective int32
		ackers    []string
		active    bool
		asked     int // 0: no request to the primary
	}
	both := []string{"c1-2", "c1-3"}
	for _, tc := range []struct {
		name  string
		given func(*Facts)
		want  expect
	}{
		{"healthy", func(*Facts) {}, expect{metav1.ConditionTrue, api.ReasonHealthy, "1 ack", 1, both, true, 0}},
		{
			"semi-sync is off on the server", func(f *Facts) { f.Reports["c1-1"].MySQL.SemiSync.SourceEnabled = false },
			expect{metav1.ConditionFalse, api.ReasonSemiSyncOff, "switched off", 1, both, false, 0},
		},
		{
			"no replica could acknowledge yet", func(f *Facts) {
				f.Reports["c1-1"].MySQL.SemiSync.SourceEnabled = false
				f.Cluster.Status.SemiSync = nil
			},
			expect{metav1.ConditionFalse, api.ReasonSemiSyncOff, "until enough replicas are ready; replicas that can acknowledge: c1-2, c1-3", 0, both, false, 0},
		},
		{
			"the server fell back to asynchronous replication", func(f *Facts) { f.Reports["c1-1"].MySQL.SemiSync.SourceActive = false },
			expect{metav1.ConditionFalse, api.ReasonSemiSyncOff, "without acknowledgements", 1, both, false, 0},
		},
		{
			"no ackers", func(f *Facts) { delete(f.Reports, "c1-2"); delete(f.Reports, "c1-3") },
			expect{metav1.ConditionFalse, api.ReasonSemiSyncStalled, "can acknowledge: none", 1, nil, true, 0},
		},
		{
			"a diverged replica does not count", func(f *Facts) { f.Cluster.Status.DivergedInstances = []string{"c1-3"} },
			expect{metav1.ConditionTrue, api.ReasonHealthy, "", 1, []string{"c1-2"}, true, 0},
		},
		{
			"a fenced replica does not count, although its server still runs",
			func(f *Facts) { two(f, 2, 2); f.Cluster.Status.FencedInstances = []string{"c1-3"} },
			expect{metav1.ConditionFalse, api.ReasonConfigurationNotApplied, "waits for 2", 1, []string{"c1-2"}, true, 1},
		},
		{
			"a fence lowers nothing with required durability",
			func(f *Facts) {
				two(f, 2, 2)
				f.Cluster.Spec.MySQL.SemiSync.DataDurability = api.DurabilityRequired
				f.Cluster.Status.FencedInstances = []string{"c1-3"}
			},
			expect{metav1.ConditionFalse, api.ReasonSemiSyncStalled, "waiting for 2 acknowledgements; replicas that can acknowledge: c1-2", 2, []string{"c1-2"}, true, 0},
		},
		{
			"a replica without disk space does not count, although it is connected",
			func(f *Facts) {
				two(f, 2, 2)
				f.Reports["c1-3"].Volumes = []protocol.Volume{{Name: "data", Full: true}}
			},
			expect{metav1.ConditionFalse, api.ReasonConfigurationNotApplied, "waits for 2", 1, []string{"c1-2"}, true, 1},
		},
		{
			"acknowledgements stall although the replicas look healthy",
			func(f *Facts) {
				f.Reports["c1-1"].Heartbeat = &protocol.Heartbeat{WaitingMillis: 5000}
				f.Reports["c1-1"].MySQL.SemiSync.Waiting = 1
			},
			expect{metav1.ConditionFalse, api.ReasonSemiSyncStalled, "none is arriving; replicas that should acknowledge: c1-2, c1-3", 1, both, true, 0},
		},
		{
			"an external replica also acknowledges",
			func(f *Facts) {
				f.Cluster.Spec.FailoverPolicy.MaxTransactionsBehind = new(int64(100))
				f.Reports["c1-1"].MySQL.SemiSync.Outsiders = []string{"dr@10.0.0.9"}
			},
			expect{metav1.ConditionFalse, api.ReasonOutsidersAcknowledge, "dr@10.0.0.9; if the primary fails, commits that no instance has received are lost", 1, both, true, 0},
		},
		{
			"the same where durability is required",
			func(f *Facts) {
				f.Cluster.Spec.MySQL.SemiSync.DataDurability = api.DurabilityRequired
				f.Reports["c1-1"].MySQL.SemiSync.Outsiders = []string{"dr@10.0.0.9"}
			},
			expect{metav1.ConditionFalse, api.ReasonOutsidersAcknowledge, "the failover is blocked", 1, both, true, 0},
		},
		{
			"the external replica stalls like all others",
			func(f *Facts) {
				f.Reports["c1-1"].MySQL.SemiSync.Outsiders, f.Reports["c1-1"].MySQL.SemiSync.Waiting = []string{"dr@10.0.0.9"}, 1
				f.Reports["c1-1"].Heartbeat = &protocol.Heartbeat{WaitingMillis: 10_000}
			},
			expect{metav1.ConditionFalse, api.ReasonSemiSyncStalled, "none is arriving; replicas that should acknowledge: c1-2, c1-3", 1, both, true, 0},
		},
		{
			"a replica whose receiver stopped does not count", func(f *Facts) { f.Reports["c1-2"].MySQL.Replication.IORunning = false },
			expect{metav1.ConditionTrue, api.ReasonHealthy, "", 1, []string{"c1-3"}, true, 0},
		},
		{
			"a replica that follows another instance does not count", func(f *Facts) { f.Reports["c1-2"].MySQL.Replication.SourceHost = "c1-3.shop.svc" },
			expect{metav1.ConditionTrue, api.ReasonHealthy, "", 1, []string{"c1-3"}, true, 0},
		},
		{
			"a replica that has not applied anything for long counts", func(f *Facts) { f.Reports["c1-2"].MySQL.Replication.SecondsBehind = new(int64(9999)) },
			expect{metav1.ConditionTrue, api.ReasonHealthy, "", 1, both, true, 0},
		},
		{
			"the replica side is off somewhere",
			func(f *Facts) { f.Reports["c1-3"].MySQL.SemiSync = protocol.SemiSync{} },
			expect{metav1.ConditionFalse, api.ReasonConfigurationNotApplied, "c1-3", 1, []string{"c1-2"}, true, 0},
		},
		{
			"raised: the primary changes before the status", func(f *Facts) { f.Cluster.Spec.MinSyncReplicas = 2 },
			expect{metav1.ConditionFalse, api.ReasonConfigurationNotApplied, "waits for 1", 1, both, true, 2},
		},
		{
			"lowered: the status changes at once",
			func(f *Facts) { f.Cluster.Status.SemiSync.Effective = 2; f.Reports["c1-1"].MySQL.SemiSync.WaitFor = 2 },
			expect{metav1.ConditionFalse, api.ReasonConfigurationNotApplied, "waits for 2", 1, both, true, 1},
		},
		{
			"a primary with a lower count lowers the status",
			func(f *Facts) { f.Cluster.Spec.MinSyncReplicas = 2; f.Cluster.Status.SemiSync.Effective = 2 },
			expect{metav1.ConditionFalse, api.ReasonConfigurationNotApplied, "waits for 1", 1, both, true, 2},
		},
		{
			"two configured, one acker: the status changes before the primary",
			func(f *Facts) { two(f, 2, 2); delete(f.Reports, "c1-3") },
			expect{metav1.ConditionFalse, api.ReasonConfigurationNotApplied, "waits for 2", 1, []string{"c1-2"}, true, 1},
		},
		{
			"two configured, one in effect",
			func(f *Facts) { two(f, 1, 1); delete(f.Reports, "c1-3") },
			expect{metav1.ConditionFalse, api.ReasonSemiSyncLowered, "waits for 1 acknowledgement instead of 2, because only c1-2", 1, []string{"c1-2"}, true, 0},
		},
		{
			"never below one",
			func(f *Facts) { two(f, 1, 1); delete(f.Reports, "c1-2"); delete(f.Reports, "c1-3") },
			expect{metav1.ConditionFalse, api.ReasonSemiSyncStalled, "can acknowledge: none", 1, nil, true, 0},
		},
		{
			"a returning replica raises the count: the primary changes before the status",
			func(f *Facts) { two(f, 1, 1) },
			expect{metav1.ConditionFalse, api.ReasonConfigurationNotApplied, "waits for 1", 1, both, true, 2},
		},
		{
			"a returning replica with a receive backlog does not raise the count yet",
			func(f *Facts) { two(f, 1, 1); f.Reports["c1-3"].MySQL.Replication.Received = set(t, "91-95") },
			expect{metav1.ConditionFalse, api.ReasonSemiSyncLowered, "1 acknowledgement instead of 2 until more of c1-2, c1-3 have caught up", 1, both, true, 0},
		},
		{
			"a receive backlog does not lower the count",
			func(f *Facts) { two(f, 2, 2); f.Reports["c1-3"].MySQL.Replication.Received = set(t, "91-95") },
			expect{metav1.ConditionTrue, api.ReasonHealthy, "2 ack", 2, both, true, 0},
		},
		{
			"required durability ignores the receive backlog",
			func(f *Facts) {
				two(f, 1, 1)
				f.Cluster.Spec.MySQL.SemiSync.DataDurability = api.DurabilityRequired
				f.Reports["c1-3"].MySQL.Replication.Received = set(t, "91-95")
			},
			expect{metav1.ConditionFalse, api.ReasonConfigurationNotApplied, "waits for 1", 1, both, true, 2},
		},
		{
			"a lagging replica still counts",
			func(f *Facts) { two(f, 2, 2); f.Reports["c1-3"].MySQL.Replication.SecondsBehind = new(int64(9999)) },
			expect{metav1.ConditionTrue, api.ReasonHealthy, "2 ack", 2, both, true, 0},
		},
		{
			"a replica beyond maxReadyLag still counts",
			func(f *Facts) {
				two(f, 2, 2)
				f.Cluster.Spec.Replication.MaxReadyLag = &metav1.Duration{Duration: 15 * time.Second}
				f.Reports["c1-3"].Heartbeat = &protocol.Heartbeat{LagMillis: new(int64(45_000))}
			},
			expect{metav1.ConditionTrue, api.ReasonHealthy, "2 ack", 2, both, true, 0},
		},
		{
			"required durability never lowers the count",
			func(f *Facts) {
				two(f, 2, 2)
				f.Cluster.Spec.MySQL.SemiSync.DataDurability = api.DurabilityRequired
				delete(f.Reports, "c1-3")
			},
			expect{metav1.ConditionFalse, api.ReasonSemiSyncStalled, "waiting for 2 acknowledgements; replicas that can acknowledge: c1-2", 2, []string{"c1-2"}, true, 0},
		},
		{
			"the count of an unreachable primary is not lowered",
			func(f *Facts) { two(f, 2, 2); delete(f.Reports, "c1-1"); delete(f.Reports, "c1-3") },
			expect{metav1.ConditionUnknown, api.ReasonPrimaryUnreachable, "c1-1", 2, []string{"c1-2"}, true, 0},
		},
		{
			"an unreachable primary changes nothing", func(f *Facts) { delete(f.Reports, "c1-1") },
			expect{metav1.ConditionUnknown, api.ReasonPrimaryUnreachable, "c1-1", 1, both, true, 0},
		},
		{
			"a former primary's report is ignored", func(f *Facts) { f.Reports["c1-1"].Role.Generation = 2; f.Reports["c1-1"].MySQL.SemiSync.WaitFor = 7 },
			expect{metav1.ConditionUnknown, api.ReasonPrimaryUnreachable, "c1-1", 1, both, true, 0},
		},
		{
			"no primary yet",
			func(f *Facts) {
				f.Cluster.Status.CurrentPrimary, f.Cluster.Status.SemiSync = "", nil
				f.Reports = map[string]*protocol.Report{}
			},
			expect{metav1.ConditionUnknown, api.ReasonNoPrimary, "", 0, nil, false, 0},
		},
	} {
		t.Run(tc.name, func(t *testing.T) {
			f := healthy(t)
			tc.given(&f)
			d := Decide(f)
			asked := 0
			if d.Settings != nil {
				asked = d.Settings.WaitFor
				if d.Settings.Generation != 3 {
					t.Errorf("asked for generation %d", d.Settings.Generation)
				}
			}
			if d.Condition.Status != tc.want.is || d.Condition.Reason != tc.want.reason || !strings.Contains(d.Condition.Message, tc.want.says) {
				t.Errorf("condition %+v", d.Condition)
			}
			if s := d.Status; s.Configured != f.Cluster.Spec.MinSyncReplicas || s.Effective != tc.want.effective || s.Active != tc.want.active || !slices.Equal(s.Ackers, tc.want.ackers) {
				t.Errorf("status %+v", *s)
			}
			if asked != tc.want.asked {
				t.Errorf("asked for %d, want %d", asked, tc.want.asked)
			}
		})
	}
}

// The count must follow the ackers especially when the Cluster is unhealthy.
func TestCountIgnoresClusterHealth(t *testing.T) {
	for _, phase := range []api.Phase{
		api.PhaseProvisioning, api.PhaseReady, api.PhaseSwitchover, api.PhaseFailingOver, api.PhaseDegraded, api.PhaseBlocked,
	} {
		for _, is := range []metav1.ConditionStatus{metav1.ConditionTrue, metav1.ConditionFalse} {
			f := healthy(t)
			f.Cluster.Status.Phase = phase
			f.Cluster.Status.Conditions = []metav1.Condition{{Type: api.ConditionReady, Status: is}}
			two(&f, 2, 2)
			lost := f.Reports["c1-3"]
			delete(f.Reports, "c1-3")
			d := Decide(f)
			if d.Status.Effective != 1 || d.Settings == nil || d.Settings.WaitFor != 1 {
				t.Errorf("%s, Ready %s, a replica is lost: effective %d, asked %+v", phase, is, d.Status.Effective, d.Settings)
			}
			f.Reports["c1-3"], f.Cluster.Status.SemiSync = lost, d.Status
			f.Reports["c1-1"].MySQL.SemiSync.WaitFor = 1
			if d := Decide(f); d.Settings == nil || d.Settings.WaitFor != 2 {
				t.Errorf("%s, Ready %s, it is back: asked %+v", phase, is, d.Settings)
			}
		}
	}
}

// Commits that were confirmed to clients without an acknowledgement stay recorded until the replicas hold them. It
// proves nothing that the server waits again, because a restarted server does so at once.
func TestLapseIsKeptUntilReplicasCatchUp(t *testing.T) {
	f := healthy(t)
	primary := f.Reports["c1-1"]
	step := func(what, lapse string, waits bool) {
		t.Helper()
		d := Decide(f)
		got := ""
		if l := d.Status.Lapse; l != nil && l.Generation == 3 {
			got = l.Executed
		}
		if lapse != "" {
			lapse = set(t, lapse).String()
		}
		if got != lapse || d.Waits != waits {
			t.Fatalf("%s: lapse %q, want %q; polls: %t", what, got, lapse, d.Waits)
		}
		f.Memory, f.Cluster.Status.SemiSync = d.Memory, d.Status
	}
	step("healthy", "", false)
	primary.MySQL.SemiSync.SourceEnabled, primary.MySQL.SemiSync.SourceActive = false, false
	primary.MySQL.ReadOnly, primary.MySQL.SuperReadOnly = true, true
	step("switched off while its role changes", "", false)
	primary.MySQL.ReadOnly, primary.MySQL.SuperReadOnly = false, false
	primary.MySQL.SemiSync.SourceEnabled = true
	step("it falls back to asynchronous replication", "1-100", true)
	primary.Sequence, primary.MySQL.Executed = 11, set(t, "1-150")
	step("and commits more", "1-150", true)
	lost := f.Reports["c1-1"]
	delete(f.Reports, "c1-1")
	step("it is unreachable", "1-150", false)
	f.Reports["c1-1"] = lost
	primary.Sequence, primary.MySQL.SemiSync.SourceActive = 12, true
	step("it waits again", "1-150", true)
	primary.Sequence, primary.MySQL.Executed = 13, set(t, "1-160")
	f.asked = true
	step("no replica holds everything yet", "1-160", true)
	f.Reports["c1-3"].MySQL.Replication.Received = set(t, "91-160")
	step("one replica does, as configured", "", false)
}

// A commit that only an external replica acknowledged is lost with the primary. The record survives an operator
// restart.
func TestExternalAcksAreKeptUntilReplicasCatchUp(t *testing.T) {
	f := healthy(t)
	primary := f.Reports["c1-1"]
	step := func(what string, lapsed bool, outsiders ...string) {
		t.Helper()
		primary.Sequence++
		primary.MySQL.SemiSync.Outsiders = outsiders
		d := Decide(f)
		if l := d.Status.Lapse; (l != nil) != lapsed || lapsed && !l.Outsiders {
			t.Fatalf("%s: lapse %+v", what, l)
		}
		f.Memory, f.Cluster.Status.SemiSync, f.asked = d.Memory, d.Status, true
	}
	step("healthy", false)
	for range 3 {
		step("an external replica is connected, and the replicas hold everything", true, "dr@10.0.0.9")
	}
	f.Memory = Memory{}
	step("it is gone, and the operator has restarted", true)
	step("the replicas hold what the primary had then", false)
}

// Commits are also at risk if semi-sync was just enabled and there is no replica yet: they are confirmed to clients.
func TestCommitsBeforeTheFirstReplicaAreALapse(t *testing.T) {
	f := healthy(t)
	f.Cluster.Status.SemiSync = nil
	primary := f.Reports["c1-1"].MySQL
	primary.SemiSync.SourceEnabled, primary.SemiSync.SourceActive = false, false
	if d := Decide(f); d.Status.Lapse == nil || d.Status.Lapse.Executed != primary.Executed.String() || !d.Waits {
		t.Errorf("lapse %+v, polls: %t", d.Status.Lapse, d.Waits)
	}
	primary.SuperReadOnly, primary.ReadOnly = true, true
	if d := Decide(f); d.Status.Lapse != nil {
		t.Errorf("a read-only primary has a lapse: %+v", d.Status.Lapse)
	}
}

// Commits used to wait for acknowledgements and no longer do. Either the user switched semi-sync off by hand, or the
// server restarted while it was disabled in the spec and lacks the plugin.
func TestWritablePrimaryWithoutSemiSyncIsALapse(t *testing.T) {
	for _, durability := range []api.DataDurability{api.DurabilityRequired, api.DurabilityPreferred} {
		for _, missing := range []bool{true, false} {
			f := healthy(t)
			f.Cluster.Spec.MySQL.SemiSync.DataDurability = durability
			primary := f.Reports["c1-1"].MySQL
			primary.SemiSync.SourceEnabled, primary.SemiSync.SourceActive, primary.SemiSync.SourceMissing = false, false, missing
			if d := Decide(f); d.Status.Lapse == nil || d.Status.Lapse.Executed != primary.Executed.String() || !d.Waits {
				t.Errorf("%s, no plugin %t: lapse %+v, polls: %t", durability, missing, d.Status.Lapse, d.Waits)
			}
		}
	}
}

func TestLapseOfAPrimaryThatHasSteppedDownIsRecorded(t *testing.T) {
	f := healthy(t)
	primary := f.Reports["c1-1"]
	primary.Role.Name = api.RoleReplica
	if d := Decide(f); d.Status.Lapse != nil {
		t.Errorf("stepping down is recorded as the lapse %+v", d.Status.Lapse)
	}
	primary.Lapse = &protocol.Lapse{}
	want := api.SemiSyncLapse{Generation: 3, Executed: primary.MySQL.Executed.String()}
	if got := Decide(f).Status.Lapse; got == nil || *got != want {
		t.Errorf("the recorded lapse is %+v, want %+v", got, want)
	}
}

// A lapse does not carry over to a later primary.
func TestALapseEndsWithItsGeneration(t *testing.T) {
	f := healthy(t)
	f.Cluster.Status.SemiSync.Lapse = &api.SemiSyncLapse{Generation: 2, Executed: set(t, "1-99").String()}
	if d := Decide(f); d.Status.Lapse != nil {
		t.Errorf("lapse %+v", d.Status.Lapse)
	}
}

func TestAFenceWakesTheReconciler(t *testing.T) {
	before := api.ClusterStatus{CurrentPrimary: "c1-1"}
	after := api.ClusterStatus{CurrentPrimary: "c1-1", FencedInstances: []string{"c1-2"}}
	if reflect.DeepEqual(watchedStatus(&before), watchedStatus(&after)) {
		t.Error("a fence does not trigger a reconcile")
	}
}

func TestClusterWithoutSemiSyncIsComparedToo(t *testing.T) {
	f := healthy(t)
	f.Cluster.Spec.MySQL.SemiSync.Enabled = new(false)
	if d := Decide(f); d.Status != nil || d.Settings != nil || d.Condition.Status != metav1.ConditionFalse {
		t.Errorf("still on at the server: %+v", d)
	}
	f.Reports["c1-1"].MySQL.SemiSync.SourceEnabled = false
	if d := Decide(f); d.Condition.Status != metav1.ConditionTrue || d.Condition.Reason != api.ReasonSemiSyncNotConfigured {
		t.Errorf("condition %+v", d.Condition)
	}
}

// Under load, no replica ever holds the primary's latest reported set. One that has nearly caught up soon holds what
// the primary had a moment ago; one that is far behind does not.
func TestCountRisesOnceAReplicaHasNearlyCaughtUp(t *testing.T) {
	// The primary commits 100 transactions per second. All reports are up to a second old.
	for _, tc := range []struct {
		name             string
		behind, gains    int // the returning replica's initial lag, and its gain per second
		atLeast, atMost  time.Duration
		behindWhenRaised int
	}{
		{"always nearly caught up", 30, 0, 0, 2 * maxReceiveLag, 30},
		{"a minute behind, receives at twice the commit rate", 6000, 100, 55 * time.Second, 60 * time.Second, 400},
		{"a minute behind, barely gains", 6000, 5, 0, 0, 0},
	} {
		t.Run(tc.name, func(t *testing.T) {
			f := healthy(t)
			two(&f, 1, 1)
			begin := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
			for at := time.Duration(0); at < 2*time.Minute; at += maxReceiveLag { // each requeue
				executed := 10_000 + int(at.Seconds()*100)
				behind := max(tc.behind-int(at.Seconds())*tc.gains, 0)
				f.Now = begin.Add(at)
				f.Reports["c1-1"].MySQL.Executed = set(t, fmt.Sprintf("1-%d", executed))
				f.Reports["c1-2"].MySQL.Replication.Received = set(t, fmt.Sprintf("91-%d", executed-100))
				f.Reports["c1-3"].MySQL.Replication.Received = set(t, fmt.Sprintf("91-%d", executed-100-behind))
				d := Decide(f)
				if d.Settings != nil {
					if at < tc.atLeast || at > tc.atMost || behind > tc.behindWhenRaised {
						t.Errorf("raised after %s with %d to receive", at, behind)
					}
					return
				}
				if d.compared == nil || !d.Waits {
					t.Fatalf("after %s: compared with %+v, waits %t", at, d.compared, d.Waits)
				}
				f.Memory = d.Memory
			}
			if tc.atMost != 0 {
				t.Error("never raised")
			}
		})
	}
}

// If a clone and commits deadlock, the commits are released after a delay.
func TestCommitsThatBlockACloneAreReleased(t *testing.T) {
	begin := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	waits := func() Facts {
		f := healthy(t)
		delete(f.Reports, "c1-2")
		delete(f.Reports, "c1-3")
		f.Reports["c1-1"].MySQL.SemiSync = protocol.SemiSync{SourceEnabled: true, SourceActive: true, WaitFor: 1, Waiting: 3}
		f.Cloning, f.Now = []string{"c1-3"}, begin
		return f
	}
	f := waits()
	d := Decide(f)
	if d.Settings != nil || !d.stuck.Equal(begin) || !d.Waits {
		t.Errorf("at once: %+v, stuck since %s, waits %t", d.Settings, d.stuck, d.Waits)
	}
	f.Memory, f.Now = d.Memory, begin.Add(releaseAfter)
	d = Decide(f)
	if want := (protocol.SemiSyncSettings{WaitFor: 1, Generation: 3, LetGo: true}); d.Settings == nil || *d.Settings != want || !slices.Equal(d.Cloning, f.Cloning) {
		t.Errorf("after some time: %+v for %v", d.Settings, d.Cloning)
	}
	f.Memory, f.Now = d.Memory, f.Now.Add(time.Second)
	if d = Decide(f); d.Settings != nil {
		t.Errorf("again, a second later: %+v", d.Settings)
	}
	for name, given := range map[string]func(*Facts){
		"no clone is running":                func(f *Facts) { f.Cloning = nil },
		"no commit waits":                    func(f *Facts) { f.Reports["c1-1"].MySQL.SemiSync.Waiting = 0 },
		"they can be acknowledged":           func(f *Facts) { f.Reports["c1-1"].MySQL.SemiSync.Clients = 1 },
		"the volume is full":                 func(f *Facts) { f.Reports["c1-1"].Volumes = []protocol.Volume{{Name: "data", ReadOnly: true}} },
		"another count is requested":         func(f *Facts) { f.Reports["c1-1"].MySQL.SemiSync.WaitFor = 2 },
		"they have not waited for long":      func(f *Facts) { f.stuck = begin.Add(-releaseAfter + time.Second) },
		"semi-sync is disabled":              func(f *Facts) { f.Cluster.Spec.MySQL.SemiSync.Enabled = new(false) },
		"the primary is unreachable":         func(f *Facts) { delete(f.Reports, "c1-1") },
		"it is another generation's primary": func(f *Facts) { f.Reports["c1-1"].Role.Generation = 2 },
	} {
		f := waits()
		f.stuck = begin.Add(-time.Hour)
		given(&f)
		if d := Decide(f); d.Settings != nil && d.Settings.LetGo {
			t.Errorf("%s: %+v", name, d.Settings)
		}
	}
	f = waits()
	f.stuck = begin.Add(-time.Hour)
	f.Reports["c1-1"].MySQL.SemiSync.Waiting = 0
	if d := Decide(f); !d.stuck.IsZero() || !d.Waits {
		t.Errorf("when none waits any more: stuck since %s, waits %t", d.stuck, d.Waits)
	}
	// A lost replica counts as connected until the primary notices.
	f = waits()
	f.stuck = begin.Add(-time.Hour)
	f.Reports["c1-1"].MySQL.SemiSync.Clients = 1
	f.Reports["c1-1"].Heartbeat = &protocol.Heartbeat{WaitingMillis: releaseAfter.Milliseconds()}
	if d := Decide(f); d.Settings == nil || !d.Settings.LetGo {
		t.Errorf("a heartbeat write is blocked: %+v", d.Settings)
	}
}
