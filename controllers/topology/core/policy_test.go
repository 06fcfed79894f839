package core

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/primary"
	"cnmsql.co/operator/instance/protocol"
)

func (w *world) prefer(names ...string) *world {
	w.Cluster.Spec.FailoverPolicy.PreferredPrimary = names
	return w
}

func (w *world) loseAtMost(n int64) *world {
	w.Cluster.Spec.FailoverPolicy.MaxTransactionsBehind = &n
	return w
}

func TestMaxTransactionsBehindLimitsTheLoss(t *testing.T) {
	far := func() *world { return deadPrimary().held(2, "1:1-80", "").held(3, "1:1-79", "") }
	for _, tc := range []struct {
		name   string
		world  *world
		winner string
		check  Check
	}{
		{"no limit: the loss is reported", far(), "c1-2", All(IsMissing("c1-2", 20), HasVerdict("20"))},
		{"beyond the limit: each gap is reported", far().loseAtMost(10), "",
			All(IsMissing("c1-2", 20), IsMissing("c1-3", 21), HasMessage("maxTransactionsBehind (10)"))},
		{"beyond the limit: the remedy is reported", far().loseAtMost(10), "", HasMessage("c1-2 is the closest: to accept losing 20 transactions, set failoverPolicy.maxTransactionsBehind to that")},
		{"exactly the limit", far().loseAtMost(20), "c1-2", IsMissing("c1-2", 20)},
		{"nothing may be lost, and nothing is", deadPrimary().loseAtMost(0), "c1-2", IsMissing("c1-2", 0)},
		{"nothing may be lost, and one is", deadPrimary().loseAtMost(0).held(2, "1:1-99", "").held(3, "1:1-99", ""), "", IsMissing("c1-2", 1)},
		{"one is within the limit", far().loseAtMost(10).held(3, "1:1-95", ""), "c1-3", IsMissing("c1-3", 5)},
		{"what was received and not applied is not lost", far().loseAtMost(0).held(3, "1:1-60", "1:61-100"), "c1-3", IsMissing("c1-3", 0)},
		{"a gap in the middle counts by its size", far().loseAtMost(1).held(2, "1:1-50:52-100", "").held(3, "1:1-50", ""), "c1-2", IsMissing("c1-2", 1)},
		{"unrecorded transactions do not offset missing ones", far().loseAtMost(5).held(2, "1:1-80:101-200", ""), "", IsMissing("c1-2", 20)},
		{"the set at its promotion counts if nothing was recorded", func() *world {
			w := deadPrimary().loseAtMost(0).held(2, "1:1-40", "").held(3, "1:1-40", "")
			delete(w.Cluster.Status.GTIDExecutedByInstance, "c1-1")
			return w
		}(), "", IsMissing("c1-2", 10)},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := Decide(tc.world.Snapshot)
			e := d.Status.LastElection
			if e == nil || e.Winner != tc.winner {
				t.Fatalf("election %+v, want %q", e, tc.winner)
			}
			if (d.Status.Phase == api.PhaseBlocked) != (tc.winner == "") {
				t.Errorf("phase %s: %s", d.Status.Phase, d.Status.PhaseReason)
			}
			Want(t, d, tc.check)
		})
	}
}

func TestPreferenceOnlyBreaksTies(t *testing.T) {
	for _, tc := range []struct {
		name   string
		world  *world
		winner string
	}{
		{"equals", deadPrimary().prefer("c1-3", "c1-2"), "c1-3"},
		{"equals, the first is gone", deadPrimary().prefer("c1-9", "c1-3"), "c1-3"},
		{"no candidate is preferred", deadPrimary().prefer("c1-1"), "c1-2"},
		{"another holds more", deadPrimary().prefer("c1-3").held(2, "1:1-101", ""), "c1-2"},
		{"equals, and the preferred has more to apply", deadPrimary().prefer("c1-3").held(2, "1:1-100", "").held(3, "1:1-50", "1:51-100"), "c1-3"},
		{"the preferred has diverged", deadPrimary().prefer("c1-3").held(3, "1:1-100, 3:1", ""), "c1-2"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := Decide(tc.world.Snapshot)
			if e := d.Status.LastElection; e == nil || e.Winner != tc.winner {
				t.Errorf("election %+v", e)
			}
		})
	}
}

func TestFailbackToThePreferredInstance(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*world)
		to     string
		check  Check
	}{
		{"the first that is eligible", func(w *world) { w.prefer("c1-3", "c1-2") }, "c1-3", HasCause(api.CausePreferred)},
		{"the first is not eligible", func(w *world) { w.prefer("c1-3", "c1-2").crash(3) }, "c1-2", HasCause(api.CausePreferred)},
		{"the first is not Ready", func(w *world) { w.prefer("c1-3", "c1-2"); w.i(3).Pod.Ready = false }, "c1-2", nil},
		{"the first does not exist", func(w *world) { w.prefer("c1-9", "c1-2") }, "c1-2", nil},
		{"the primary is the first that exists", func(w *world) { w.prefer("c1-9", "c1-1", "c1-2") }, "", nil},
		{"no instance is preferred", func(w *world) { w.prefer() }, "", nil},
		{"an instance is being cloned", func(w *world) {
			w.prefer("c1-2")
			w.i(3).Report.Provision, w.i(3).Report.MySQL = &protocol.Provision{Step: "cloning"}, nil
		}, "", nil},
		{"another is not created yet", func(w *world) { w.prefer("c1-2"); w.Cluster.Spec.Instances = 4; w.i(3).Pod.Ready = false }, "", nil},
		{"it is behind", func(w *world) { w.prefer("c1-2"); w.i(2).Report.MySQL.Replication.SecondsBehind = new(int64(11)) }, "", AwaitsCatchUp("c1-2", api.CausePreferred)},
		{"the user requests another", func(w *world) { w.prefer("c1-2"); w.Cluster.Status.TargetPrimary = "c1-3" }, "c1-3", HasCause(api.CauseAsked)},
		{"the primary is not writable", func(w *world) { w.prefer("c1-2"); w.i(1).Report.MySQL.ReadOnly = true }, "", nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := sound()
			tc.change(w)
			d := Decide(w.Snapshot)
			tr := d.Status.PrimaryTransition
			switch {
			case (tr == nil) != (tc.to == ""):
				t.Errorf("transition %+v (%s)", tr, d.Status.PhaseReason)
			case tr != nil && (tr.To != tc.to || tr.Kind != api.TransitionSwitchover || tr.Deadline == nil):
				t.Errorf("transition %+v", tr)
			}
			Want(t, d, tc.check)
		})
	}
}

func TestAbortedFailbackIsRetriedAfterADoublingPause(t *testing.T) {
	w := sound().prefer("c1-2")
	pause := primary.FirstFailbackPause
	for attempt := int32(1); attempt <= 3; attempt++ {
		w.then(Decide(w.Snapshot))
		tr := w.Cluster.Status.PrimaryTransition
		if tr == nil || tr.Cause != api.CausePreferred {
			t.Fatalf("attempt %d: transition %+v, %s", attempt, tr, w.Cluster.Status.PhaseReason)
		}
		w.i(2).Report.Role.PromotionRefused, w.i(2).Report.Role.PromotionRefusedAttempt = "it cannot", tr.Attempt
		d := Decide(w.Snapshot)
		Want(t, d, HasEvent(api.EventSwitchoverAborted))
		w.then(d)
		if f := w.Cluster.Status.Failback; f == nil || f.Attempts != attempt || f.Reason != "it cannot" {
			t.Fatalf("attempt %d: %+v", attempt, f)
		}
		d = Decide(w.Snapshot)
		if d.Status.PrimaryTransition != nil || d.Status.Phase != api.PhaseReady {
			t.Fatalf("attempt %d: retried at once: %+v (%s)", attempt, d.Status.PrimaryTransition, d.Status.Phase)
		}
		Want(t, d, HasMessage("aborted: it cannot"))
		w.then(d)
		w.Now = w.Now.Add(pause)
		pause *= 2
	}
	if got := primary.FailbackPause(1000); got != primary.LongestFailbackPause {
		t.Errorf("the longest pause is %s", got)
	}
	w.Cluster.Status.PrimaryTransition = nil
	w.transition(api.TransitionSwitchover, "c1-2")
	w.stepDown("1:1-100").claimed()
	if d := Decide(w.Snapshot); d.Status.Failback != nil {
		t.Errorf("status.failback outlives the promotion: %+v", d.Status.Failback)
	}
}

func TestDrainedPrimaryBreaksATieByPreference(t *testing.T) {
	w := sound().prefer("c1-3")
	w.i(1).Pod.Terminating = true
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-3" || tr.Cause != api.CauseStopping {
		t.Errorf("transition %+v", tr)
	}
	w.held(3, "1:1-99", "")
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
		t.Errorf("transition %+v", tr)
	}
}

func TestFailbackIsRecheckedWhenItsPauseEnds(t *testing.T) {
	w := sound().prefer("c1-2")
	w.Cluster.Status.Failback = &api.FailbackStatus{Instance: "c1-2", Attempts: 1, Reason: "it cannot"}
	w.Cluster.Status.Failback.EndedAt.Time = now.Add(-primary.FirstFailbackPause + 7*time.Second)
	if d := Decide(w.Snapshot); d.Recheck != 7*time.Second {
		t.Errorf("after %s", d.Recheck)
	}
}
