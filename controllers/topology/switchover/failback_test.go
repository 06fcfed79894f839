package switchover_test

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/switchover"
	"cnmsql.co/operator/internal/protocol"
)

func TestFailbackToThePreferredInstance(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*World)
		to     string
		check  Check
	}{
		{"the first that is eligible", func(w *World) { w.Prefer("c1-3", "c1-2") }, "c1-3", HasCause(api.CausePreferred)},
		{"the first is not eligible", func(w *World) { w.Prefer("c1-3", "c1-2").Crash(3) }, "c1-2", HasCause(api.CausePreferred)},
		{"the first is not Ready", func(w *World) { w.Prefer("c1-3", "c1-2"); w.Inst(3).Pod.Ready = false }, "c1-2", nil},
		{"the first does not exist", func(w *World) { w.Prefer("c1-9", "c1-2") }, "c1-2", nil},
		{"the primary is the first that exists", func(w *World) { w.Prefer("c1-9", "c1-1", "c1-2") }, "", nil},
		{"the window is closed", func(w *World) { w.Prefer("c1-2").WindowIn(time.Hour) }, "", HasMessage("maintenance window")},
		{"the window is open", func(w *World) { w.Prefer("c1-2").WindowIn(0) }, "c1-2", HasCause(api.CausePreferred)},
		{"a request outside the window", func(w *World) { w.WindowIn(time.Hour).Cluster.Status.TargetPrimary = "c1-3" }, "c1-3", HasCause(api.CauseAsked)},
		{"a drain outside the window", func(w *World) { w.WindowIn(time.Hour).Inst(1).Pod.Cordoned = true }, "c1-2", HasCause(api.CauseCordoned)},
		{"no instance is preferred", func(w *World) { w.Prefer() }, "", nil},
		{"an instance is being cloned", func(w *World) {
			w.Prefer("c1-2")
			w.Inst(3).Report.Provision, w.Inst(3).Report.MySQL = &protocol.Provision{Step: "cloning"}, nil
		}, "", nil},
		{"another is not created yet", func(w *World) { w.Prefer("c1-2"); w.Cluster.Spec.Instances = 4; w.Inst(3).Pod.Ready = false }, "", nil},
		{"it is behind", func(w *World) { w.Prefer("c1-2"); w.Inst(2).Report.MySQL.Replication.SecondsBehind = new(int64(11)) }, "", AwaitsCatchUp("c1-2", api.CausePreferred)},
		{"the user requests another", func(w *World) { w.Prefer("c1-2"); w.Cluster.Status.TargetPrimary = "c1-3" }, "c1-3", HasCause(api.CauseAsked)},
		{"the primary is not writable", func(w *World) { w.Prefer("c1-2"); w.Inst(1).Report.MySQL.ReadOnly = true }, "", nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := Healthy()
			tc.change(w)
			d := w.Decide()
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
	w := Healthy().Prefer("c1-2")
	pause := switchover.FirstFailbackPause
	for attempt := int32(1); attempt <= 3; attempt++ {
		w.Apply(w.Decide())
		tr := w.Cluster.Status.PrimaryTransition
		if tr == nil || tr.Cause != api.CausePreferred {
			t.Fatalf("attempt %d: transition %+v, %s", attempt, tr, w.Cluster.Status.PhaseReason)
		}
		w.Inst(2).Report.Role.PromotionRefused, w.Inst(2).Report.Role.PromotionRefusedAttempt = "it cannot", tr.Attempt
		d := w.Decide()
		Want(t, d, HasEvent(api.EventSwitchoverAborted))
		w.Apply(d)
		if f := w.Cluster.Status.Failback; f == nil || f.Attempts != attempt || f.Reason != "it cannot" {
			t.Fatalf("attempt %d: %+v", attempt, f)
		}
		d = w.Decide()
		if d.Status.PrimaryTransition != nil || d.Status.Phase != api.PhaseReady {
			t.Fatalf("attempt %d: retried at once: %+v (%s)", attempt, d.Status.PrimaryTransition, d.Status.Phase)
		}
		Want(t, d, HasMessage("aborted: it cannot"))
		w.Apply(d)
		w.Now = w.Now.Add(pause)
		pause *= 2
	}
	if got := switchover.FailbackPause(1000); got != switchover.LongestFailbackPause {
		t.Errorf("the longest pause is %s", got)
	}
	w.Cluster.Status.PrimaryTransition = nil
	w.StartTransition(api.TransitionSwitchover, "c1-2")
	w.StepDown("1:1-100").RecordPromotion()
	if d := w.Decide(); d.Status.Failback != nil {
		t.Errorf("status.failback outlives the promotion: %+v", d.Status.Failback)
	}
}

func TestFailbackIsRecheckedWhenItsPauseEnds(t *testing.T) {
	w := Healthy().Prefer("c1-2")
	w.Cluster.Status.Failback = &api.FailbackStatus{Instance: "c1-2", Attempts: 1, Reason: "it cannot"}
	w.Cluster.Status.Failback.EndedAt.Time = Now.Add(-switchover.FirstFailbackPause + 7*time.Second)
	if d := w.Decide(); d.Recheck != 7*time.Second {
		t.Errorf("after %s", d.Recheck)
	}
}

func TestFailbackWaitsForTheEndOfARollout(t *testing.T) {
	w := Updating(2, "")
	w.Inst(2).Pod.Due, w.Cluster.Spec.FailoverPolicy.PreferredPrimary = "", []string{"c1-3"}
	Want(t, w.Decide(), HasMessage("waiting for the end of the rollout"))
	if w.Cluster.Status.Rollout = nil; w.Decide().Code != "Failback" {
		t.Error("no failback after the rollout")
	}
}

func TestNoFailbackToAPodWithAnUnstableSidecar(t *testing.T) {
	for _, unstable := range []bool{false, true} {
		w := Healthy()
		w.Cluster.Spec.FailoverPolicy = &api.FailoverPolicy{PreferredPrimary: []string{"c1-2"}}
		w.Inst(2).Pod.SidecarUnstable = unstable
		if d := w.Decide(); (d.Status.PrimaryTransition == nil) != unstable {
			t.Errorf("unstable %t: transition %+v, %s", unstable, d.Status.PrimaryTransition, d.Status.PhaseReason)
		}
	}
}
