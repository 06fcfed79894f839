package core

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/primary"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/protocol"
)

// fence takes instances out of service, as the fencing reconciler writes it.
func (w *world) fence(ordinals ...int32) *world {
	for _, n := range ordinals {
		w.Cluster.Status.FencedInstances = append(w.Cluster.Status.FencedInstances, w.Cluster.InstanceName(n))
	}
	return w
}

// halt stops the server of a fenced instance, as its manager does: the primary has given its lease back by then.
func (w *world) halt(n int) *world {
	i := w.i(n)
	i.Report.Server, i.Report.MySQL = protocol.Server{State: protocol.ServerFenced}, nil
	i.Pod.Ready, i.Report.Lease.Held = false, false
	if w.Lease.HeldBy(i.Name) {
		handoff := set("1:1-100")
		w.Lease = Lease{Known: true, Handoff: &handoff}
	}
	w.cutOff(i.Name)
	return w
}

func TestFencedReplicaLeavesEveryServiceAtOnce(t *testing.T) {
	w := sound().fence(2)
	d := Decide(w.Snapshot)
	does(t, d, `label Pod c1-2 "replica" false`)
	w.then(d).halt(2)
	d = Decide(w.Snapshot)
	does(t, d)
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonFenced, "c1-2"))
	if slices.Contains(d.Status.FailedInstances, "c1-2") {
		t.Error("a fenced instance counts as failed")
	}
}

func TestFencedInstanceIsStoppedOnceItsManagerReportsIt(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*world)
		want   bool
	}{
		{"its server is about to stop", func(w *world) { w.fence(2) }, false},
		{"its server is stopping", func(w *world) {
			w.fence(2).i(2).Report.Server.State, w.i(2).Report.MySQL = protocol.ServerStopping, nil
			w.i(2).Pod.Ready = false
		}, false},
		{"its server has stopped", func(w *world) { w.fence(2).halt(2) }, true},
		{"it had no data yet", func(w *world) {
			w.fence(2).i(2).Report.Provision = &protocol.Provision{Step: protocol.StepFenced}
		}, true},
		{"it was unfenced", func(w *world) { w.halt(2) }, false},
		{"the operator has just started", func(w *world) {
			w.fence(2).silence(2).i(2).Asked = false
			w.Cluster.Status.StoppedInstances = []string{"c1-2"}
		}, true},
		{"it has become unreachable", func(w *world) {
			w.fence(2).silence(2)
			w.Cluster.Status.StoppedInstances = []string{"c1-2"}
		}, false},
		{"its Pod is gone", func(w *world) { w.fence(2).lose(2).Cluster.Status.StoppedInstances = []string{"c1-2"} }, false},
	} {
		w := sound()
		tc.change(w)
		if got := Decide(w.Snapshot).Status.StoppedInstances; slices.Equal(got, []string{"c1-2"}) != tc.want {
			t.Errorf("%s: stopped are %q", tc.name, got)
		}
	}
}

func TestFencedInstanceThatLostItsPodGetsAnother(t *testing.T) {
	w := sound().fence(2).lose(2)
	does(t, Decide(w.Snapshot), "create Pod c1-2")
}

func TestFencedPrimaryIsReplacedOnceItsServerHasStoppedAndKeepsItsPod(t *testing.T) {
	w := sound().fence(1)
	d := Decide(w.Snapshot)
	does(t, d, `label Pod c1-1 "" false`)
	Want(t, d, HasCode("PrimaryFenced"), HasPhase(api.PhaseFailingOver, api.ReasonFenced, "c1-1"))
	if d.Status.PrimaryTransition != nil || d.Recheck > api.PrimaryLeaseTTL {
		t.Errorf("transition %+v, recheck after %s", d.Status.PrimaryTransition, d.Recheck)
	}

	w.then(d).halt(1)
	w.Fresh = true
	d = Decide(w.Snapshot)
	does(t, d)
	tr := d.Status.PrimaryTransition
	if tr == nil || tr.Kind != api.TransitionFailover || tr.Cause != api.CauseFenced || tr.To != "c1-2" {
		t.Fatalf("transition %+v", tr)
	}
	if primary.StartsCooldown(tr) {
		t.Error("fencing the primary started the failover cooldown")
	}
}

func TestFencedPrimaryIsReplacedAfterFailoverDelay(t *testing.T) {
	w := sound().fence(1).halt(1)
	w.Fresh, w.Cluster.Spec.FailoverDelay = true, 30
	d := Decide(w.Snapshot)
	if d.Status.PrimaryTransition != nil || d.Recheck > 30*time.Second {
		t.Fatalf("transition %+v, recheck %s", d.Status.PrimaryTransition, d.Recheck)
	}
	w.then(d)
	w.Now = w.Now.Add(30 * time.Second)
	if d := Decide(w.Snapshot); d.Status.PrimaryTransition == nil {
		t.Errorf("no promotion: %s", d.Status.PhaseReason)
	}
}

// Its manager may be unable to stop the server. The failover then waits for the lease, and reports that.
func TestFencedPrimaryWhoseServerDoesNotStopHasFailed(t *testing.T) {
	w := sound().fence(1)
	w.then(Decide(w.Snapshot))
	w.Now = w.Now.Add(api.PrimaryLeaseTTL)
	d := Decide(w.Snapshot)
	does(t, d)
	Want(t, d, HasCode("PrimaryFailed"), HasPhase(api.PhaseFailingOver, api.ReasonLeaseHeld, "has not stopped after 15 s"))
	if tr := Decide(w.free().Snapshot).Status.PrimaryTransition; tr == nil || tr.Cause != api.CauseFenced {
		t.Errorf("transition %+v", tr)
	}
}

func TestCooldownDoesNotBlockTheFailoverOfAFencedPrimary(t *testing.T) {
	inCooldown := deadPrimary().braked(10*time.Minute, 0).remember(time.Minute, 3)
	if d := Decide(inCooldown.Snapshot); d.Status.PrimaryTransition != nil {
		t.Fatal("the cooldown does not block this failover")
	}
	if d := Decide(inCooldown.fence(1).halt(1).Snapshot); d.Status.PrimaryTransition == nil {
		t.Errorf("no promotion: %s", d.Status.PhaseReason)
	}
}

// If the failover of a fenced primary fails, the next attempt still counts as requested. One that began for another
// reason stays automatic.
func TestRunningFailoverKeepsItsCause(t *testing.T) {
	for _, was := range []api.TransitionCause{api.CauseFenced, api.CauseFailed} {
		w := sound().fence(1).halt(1).free()
		w.transition(api.TransitionFailover, "c1-2")
		w.Cluster.Status.PrimaryTransition.Cause = was
		w.lose(2)
		d := Decide(w.Snapshot)
		if tr := d.Status.PrimaryTransition; tr.To != "c1-3" || tr.Cause != was {
			t.Errorf("after %s: %+v", was, tr)
		}
	}
}

func TestFencedOnlyInstanceDegradesTheCluster(t *testing.T) {
	w := sound().fence(1).halt(1)
	w.Instances = w.Instances[:1]
	w.Cluster.Status.InstanceNames, w.Cluster.Spec.Instances = []string{"c1-1"}, 1
	d := Decide(w.Snapshot)
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonFenced, "c1-1", "no replica"))
	does(t, d, `label Pod c1-1 "" false`)
}

// Its manager releases the lease without help, and the user wants to inspect the Pod.
func TestPodOfAFencedInstanceIsNeverDeletedToEndAWait(t *testing.T) {
	hanging := sound().fence(1)
	hanging.i(1).Report.MySQL = nil
	hanging.Cluster.Status.PrimaryFailingSince = new(metav1.NewMicroTime(now.Add(-time.Hour)))

	unreachable := sound().fence(1).silence(1).free()
	unreachable.i(1).Pod.Ready = false

	target := moving().fence(2)
	target.Lease = Lease{Known: true, Holder: "c1-2/pod-2", Unchanged: time.Second}

	for name, w := range map[string]*world{"a primary that hangs": hanging, "a primary that is unreachable": unreachable, "a target that holds the lease": target} {
		if d := Decide(w.Snapshot); slices.ContainsFunc(actions(d), func(a string) bool { return a == "delete Pod c1-1" || a == "delete Pod c1-2" }) {
			t.Errorf("%s: %q", name, actions(d))
		}
	}
}

func TestFencedInstanceIsIneligible(t *testing.T) {
	w := deadPrimary().fence(2)
	d := Decide(w.Snapshot)
	if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
	if c := d.Status.LastElection.Candidates[0]; c.Instance != "c1-2" || c.Eligible || c.Reason != "is fenced" {
		t.Errorf("candidate %+v", c)
	}

	w = sound().fence(2)
	w.Cluster.Status.TargetPrimary = "c1-2"
	Want(t, Decide(w.Snapshot), HasEvent(api.EventSwitchoverRefused, "c1-2", "fenced"))
}

func TestSwitchoverIsAbortedIfItsTargetIsFenced(t *testing.T) {
	d := Decide(moving().fence(2).Snapshot)
	Want(t, d, HasEvent(api.EventSwitchoverAborted, "from c1-1 to c1-2", "fenced"))
	if d.Status.PrimaryTransition != nil {
		t.Errorf("transition %+v", d.Status.PrimaryTransition)
	}
}

// An acknowledged commit may exist only on a replica that the user has fenced.
func TestFencedReplicaIsAMissingAcker(t *testing.T) {
	w := deadPrimary().acknowledged(1, api.DurabilityRequired).fence(2).halt(2)
	d := Decide(w.Snapshot)
	if d.Status.PrimaryTransition != nil {
		t.Fatalf("transition %+v", d.Status.PrimaryTransition)
	}
	Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonWitnessesMissing, "c1-2 (fenced)"))
}

// The timeout applies even if other instances keep restarting, and even if a clock that was ahead recorded the start of
// the wait.
func TestWaitForAStartingPrimaryTimesOut(t *testing.T) {
	begun := func() *world {
		w := sound().acknowledged(1, api.DurabilityPreferred).held(2, "1:1-80", "").halt(1).away(3, snapshot.ReturnTimeout)
		w.i(1).Report.Server.State = protocol.ServerStarting
		failed := metav1.NewMicroTime(w.Now.Add(-time.Hour))
		w.Cluster.Status.PrimaryFailingSince, w.Fresh, w.Lease.Holder = &failed, true, ""
		d := Decide(w.Snapshot)
		Want(t, d, HasPhase(api.PhaseFailingOver, api.ReasonWitnessesAwaited, "c1-1 is starting", "45 s"))
		return w.then(d)
	}
	t.Run("another instance keeps restarting", func(t *testing.T) {
		w := begun()
		for n := range 5 {
			w.Now = w.Now.Add(9 * time.Second)
			w.i(3).Report = nil
			if n%2 == 0 {
				w.i(3).Report = &protocol.Report{Server: protocol.Server{State: protocol.ServerDown}}
			}
			w.then(Decide(w.Snapshot))
		}
		if tr := w.Cluster.Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
			t.Errorf("45 s later: %+v, %s", tr, w.Cluster.Status.PhaseReason)
		}
	})
	t.Run("it began in the future", func(t *testing.T) {
		w := begun()
		later := metav1.NewMicroTime(w.Now.Add(5 * time.Hour))
		w.Cluster.Status.LastElection.WaitingSince = &later
		w.then(Decide(w.Snapshot))
		w.Now = w.Now.Add(snapshot.ReturnTimeout)
		if d := Decide(w.Snapshot); d.Status.PrimaryTransition == nil {
			t.Errorf("45 s later no promotion: %s", d.Status.PhaseReason)
		}
	})
}

// Without semi-sync, the primary's Pod is deleted long after the replicas stopped receiving. The Pod is back in
// seconds, with all that they lack.
func TestPrimaryWithUnreplicatedCommitsIsAwaitedWhenItsPodIsDeleted(t *testing.T) {
	w := sound().held(2, "1:1-80", "").held(3, "1:1-80", "").lose(1).free()
	w.Cluster.Spec.MySQL.SemiSync, w.Cluster.Status.SemiSync, w.Fresh = nil, nil, true
	d := Decide(w.Snapshot)
	Want(t, d, HasPhase(api.PhaseFailingOver, api.ReasonWitnessesAwaited, "did not wait for a replica's acknowledgement", "the Pod of c1-1", "45 s"), IsMissing("c1-2", 20))
	if d.Status.PrimaryTransition != nil || d.Recheck == 0 || d.Recheck > snapshot.ReturnTimeout {
		t.Fatalf("transition %+v, recheck after %s", d.Status.PrimaryTransition, d.Recheck)
	}
	w.then(d)
	w.Now = w.Now.Add(snapshot.ReturnTimeout)
	if d := Decide(w.Snapshot); d.Status.PrimaryTransition == nil {
		t.Errorf("45 s later no promotion: %s", d.Status.PhaseReason)
	}
}

// The user has fenced the primary and a replica that may be the only one with an acknowledged commit. The failover
// blocks even with preferred durability: the user only has to unfence one of them, and nothing is lost.
func TestFencedPrimaryIsNotReplacedWithALossWhileAnAckerIsMissing(t *testing.T) {
	blocked := All(HasPhase(api.PhaseBlocked, api.ReasonWitnessesMissing, "c1-3 (fenced)", "unfence c1-1"), IsMissing("c1-2", 20))
	behind := func(durability api.DataDurability) *world {
		w := sound().acknowledged(1, durability).fence(1, 3).halt(3).held(2, "1:1-80", "").halt(1)
		w.Fresh = true
		return w
	}
	w := behind(api.DurabilityPreferred)
	d := Decide(w.Snapshot)
	if d.Status.PrimaryTransition != nil {
		t.Fatalf("transition %+v", d.Status.PrimaryTransition)
	}
	Want(t, d, blocked)
	if c := condition(d, api.ConditionFailoverBlocked); c.Status != metav1.ConditionTrue || c.Reason != api.ReasonWitnessesMissing {
		t.Errorf("condition %+v", c)
	}
	for name, change := range map[string]func(*world){
		"it holds all known transactions": func(w *world) { w.held(2, "1:1-100", "") },
		"it has received everything":      func(w *world) { w.held(2, "1:1-80", "1:81-100") },
		"the handoff is from an earlier primary": func(w *world) {
			older := set("1:1-100, 3:1-5")
			w.held(2, "1:1-100", "").Lease.Handoff = &older
		},
		"the other replica is reachable": func(w *world) {
			w.i(3).Report.Server, w.i(3).Report.MySQL = w.i(2).Report.Server, w.i(2).Report.MySQL
		},
		"the primary has failed by itself": func(w *world) {
			w.Cluster.Status.FencedInstances = []string{"c1-3"}
			w.i(1).Report.Server = protocol.Server{State: protocol.ServerDown}
		},
	} {
		w := behind(api.DurabilityPreferred)
		change(w)
		if d := Decide(w.Snapshot); d.Status.PrimaryTransition == nil || d.Status.PrimaryTransition.To != "c1-2" {
			t.Errorf("%s: no promotion: %s", name, d.Status.PhaseReason)
		}
	}
	// If commits did not wait for acknowledgements, only the primary may have them, even if every replica is reachable.
	for name, change := range map[string]func(*world){
		"semi-sync is off": func(w *world) { w.Cluster.Spec.MySQL.SemiSync.Enabled, w.Cluster.Status.SemiSync = false, nil },
		"acknowledgements lapsed": func(w *world) {
			w.Cluster.Status.SemiSync.Lapse = &api.SemiSyncLapse{Generation: 3, Executed: set("1:1-100").String()}
		},
	} {
		w := behind(api.DurabilityPreferred)
		w.Cluster.Status.FencedInstances = []string{"c1-1"}
		w.i(3).Report.Server, w.i(3).Report.MySQL = w.i(2).Report.Server, w.i(2).Report.MySQL
		change(w)
		d := Decide(w.Snapshot)
		Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonWitnessesMissing, "did not wait for a replica's acknowledgement", "unfence c1-1"), IsMissing("c1-2", 20))
		if d.Status.PrimaryTransition != nil {
			t.Errorf("%s: %+v", name, d.Status.PrimaryTransition)
		}
	}
	// Without a handoff, its recorded GTID set counts.
	w = behind(api.DurabilityPreferred)
	w.Lease.Handoff = nil
	Want(t, Decide(w.Snapshot), blocked)
	// The handoff counts if less was recorded.
	w = behind(api.DurabilityPreferred)
	w.Cluster.Status.GTIDExecutedByInstance["c1-1"] = set("1:1-80").String()
	Want(t, Decide(w.Snapshot), blocked)
	// It was unfenced, and its server is starting.
	w = behind(api.DurabilityPreferred)
	w.Cluster.Status.FencedInstances = []string{"c1-3"}
	for _, state := range []protocol.ServerState{protocol.ServerFenced, protocol.ServerStarting} {
		w.i(1).Report.Server.State = state
		d = Decide(w.Snapshot)
		Want(t, d, HasPhase(api.PhaseFailingOver, api.ReasonWitnessesAwaited, "c1-1 is starting", "45 s"))
		if d.Status.PrimaryTransition != nil || d.Recheck == 0 || d.Recheck > snapshot.ReturnTimeout {
			t.Fatalf("%s: transition %+v, recheck after %s", state, d.Status.PrimaryTransition, d.Recheck)
		}
		w.then(d)
		w.Now = w.Now.Add(20 * time.Second)
	}
	w.Now = w.Now.Add(5 * time.Second)
	if d := Decide(w.Snapshot); d.Status.PrimaryTransition == nil {
		t.Errorf("45 s later no promotion: %s", d.Status.PhaseReason)
	}
	// With required durability the missing acker blocks, as it does for any primary.
	Want(t, Decide(behind(api.DurabilityRequired).Snapshot), HasPhase(api.PhaseBlocked, api.ReasonWitnessesMissing, "must come back before c1-2"))
}
