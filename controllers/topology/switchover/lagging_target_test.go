package switchover_test

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

// Writes stop until the target has applied its backlog. So a switchover that is not urgent waits, and the primary keeps
// serving.
func TestOnlyAnUrgentSwitchoverGoesToALaggingReplica(t *testing.T) {
	moves := map[string]struct {
		prepare func(*World)
		now     bool // although both are behind
		check   Check
	}{
		"requested":                {func(w *World) { w.Cluster.Status.TargetPrimary = "c1-3" }, false, All(HasCode("SwitchoverWaiting"), AwaitsCatchUp("c1-3", api.CauseAsked))},
		"the Pod is being stopped": {func(w *World) { w.Inst(1).Pod.Terminating = true }, true, HasCause(api.CauseStopping)},
		"the primary is not routed": {func(w *World) {
			w.Inst(1).Report, w.Inst(1).Pod.Ready = nil, false
			w.Cluster.Status.PrimaryUnroutedSince = new(metav1.NewMicroTime(Now.Add(-time.Hour)))
		}, true, HasCause(api.CauseUnreachable)},
		"the node is cordoned":          {func(w *World) { w.Inst(1).Pod.Cordoned = true }, false, All(AwaitsCatchUp("c1-2", api.CauseCordoned), HasMessage("c1-2 or c1-3"))},
		"the primary needs a restart":   {func(w *World) { w.Annotate(api.AnnotationRestart, "c1-1@now") }, false, All(AwaitsCatchUp("c1-2", api.CauseRestart), HasMessage("c1-2 or c1-3"))},
		"another instance is preferred": {func(w *World) { w.Prefer("c1-3") }, false, AwaitsCatchUp("c1-3", api.CausePreferred)},
	}
	for name, m := range moves {
		t.Run(name, func(t *testing.T) {
			w := Healthy().Backlog(2, 20*time.Minute).Backlog(3, 20*time.Minute)
			m.prepare(w)
			d := w.Decide()
			if tr := d.Status.PrimaryTransition; (tr != nil) != m.now {
				t.Fatalf("rule %q, transition %+v", d.Rule, tr)
			}
			Want(t, d, m.check)
			if m.now {
				return
			}
			if d.Recheck > plan.PollInterval {
				t.Errorf("recheck after %s", d.Recheck)
			}
			// c1-2 is still minutes behind.
			w.Backlog(3, time.Second).Holds(3, "1:1-100", "")
			if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-3" || tr.Kind != api.TransitionSwitchover {
				t.Errorf("transition %+v", tr)
			}
		})
	}
}

// A replica that is back after an hour has applied its whole relay log, but has not yet received that hour.
func TestPlannedSwitchoverWaitsForTheReceiver(t *testing.T) {
	for name, prepare := range map[string]func(*World){
		"the node is cordoned":          func(w *World) { w.Inst(1).Pod.Cordoned = true },
		"the primary needs a restart":   func(w *World) { w.Annotate(api.AnnotationRestart, "c1-1@now") },
		"another instance is preferred": func(w *World) { w.Prefer("c1-3") },
	} {
		w := Healthy().Holds(2, "1:1-40", "").Holds(3, "1:1-40", "")
		prepare(w)
		if d := w.Decide(); d.Status.PrimaryTransition != nil {
			t.Errorf("%s: %+v", name, d.Status.PrimaryTransition)
		}
		w.Holds(3, "1:1-100", "")
		if d := w.Decide(); d.Status.PrimaryTransition == nil {
			t.Errorf("%s, and c1-3 has received it: no transition, rule %q", name, d.Rule)
		}
	}
}

// The heartbeat lag may be only clock skew.
func TestClockSkewDoesNotDelayASwitchover(t *testing.T) {
	w := Healthy().Lag(2, 20*time.Minute).Lag(3, 20*time.Minute)
	w.Inst(1).Pod.Cordoned = true
	if tr := w.Decide().Status.PrimaryTransition; tr == nil {
		t.Error("no replica counts as caught up")
	}
}

// A requested switchover is aborted at its deadline, and the old primary keeps the role. Only what the target has
// applied by then counts.
func TestSwitchoverToALaggingReplicaIsAbortedAtItsDeadline(t *testing.T) {
	w := Healthy().Backlog(2, 20*time.Minute)
	w.Cluster.Status.TargetPrimary = "c1-2"
	w.Cluster.Spec.MaxSwitchoverDelay = 600
	Want(t, w.Decide(), HasEvent(api.EventSwitchoverRefused, "c1-2", "1200 s behind", "maxSwitchoverDelay (600 s)"))
	w.Cluster.Spec.MaxSwitchoverDelay = 3600
	w.Inst(1).Pod.Ready = false // so that the switchover does not wait
	w.Apply(w.Decide()).StepDown("1:1-100")
	w.Lease.HandoffAttempt = "attempt-new"
	w.Now = w.Now.Add(time.Hour - time.Second)
	if tr := w.Decide().Status.PrimaryTransition; tr == nil {
		t.Fatal("it was aborted early")
	}
	w.Now = w.Now.Add(time.Second)
	d := w.Decide()
	if d.Status.PrimaryTransition != nil || d.Status.TargetPrimary != "c1-1" {
		t.Errorf("transition %+v, target %s", d.Status.PrimaryTransition, d.Status.TargetPrimary)
	}
	Want(t, d, HasEvent(api.EventSwitchoverAborted, "maxSwitchoverDelay (3600 s)"))
}
