package core

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/health"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// late makes a replica be behind in applying what it has received.
func (w *world) late(n int, d time.Duration) *world {
	w.i(n).Report.MySQL.Replication.SecondsBehind = new(int64(d.Seconds()))
	return w
}

// Until a replica has applied what it lacks, nobody can write. A move that can wait does, and the primary serves meanwhile.
func TestAMoveThatCanWaitGoesToNobodyWhoIsFarBehind(t *testing.T) {
	moves := map[string]struct {
		prepare func(*world)
		now     bool // although both are behind
		check   Check
	}{
		"asked for":                {func(w *world) { w.Cluster.Status.TargetPrimary = "c1-3" }, false, All(HasCode("SwitchoverWaiting"), AwaitsCatchUp("c1-3", api.CauseAsked))},
		"the Pod is being stopped": {func(w *world) { w.i(1).Pod.Terminating = true }, true, HasCause(api.CauseStopping)},
		"clients do not reach it": {func(w *world) {
			w.i(1).Report, w.i(1).Pod.Ready = nil, false
			w.Cluster.Status.PrimaryUnroutedSince = new(metav1.NewMicroTime(now.Add(-time.Hour)))
		}, true, HasCause(api.CauseUnreachable)},
		"the node is cordoned":       {func(w *world) { w.i(1).Pod.Cordoned = true }, false, All(AwaitsCatchUp("c1-2", api.CauseCordoned), HasMessage("c1-2 or c1-3"))},
		"the primary is to restart":  {func(w *world) { w.with(api.AnnotationRestart, "c1-1@now") }, false, All(AwaitsCatchUp("c1-2", api.CauseRestart), HasMessage("c1-2 or c1-3"))},
		"another is preferred to it": {func(w *world) { w.prefer("c1-3") }, false, AwaitsCatchUp("c1-3", api.CausePreferred)},
	}
	for name, m := range moves {
		t.Run(name, func(t *testing.T) {
			w := sound().late(2, 20*time.Minute).late(3, 20*time.Minute)
			m.prepare(w)
			d := Decide(w.Snapshot)
			if tr := d.Status.PrimaryTransition; (tr != nil) != m.now {
				t.Fatalf("rule %q, transition %+v", d.Rule, tr)
			}
			Want(t, d, m.check)
			if m.now {
				return
			}
			if d.Recheck > plan.PollInterval {
				t.Errorf("looks again after %s", d.Recheck)
			}
			// The other one has more, and still lacks minutes.
			w.late(3, time.Second).held(3, "1:1-90", "1:90-100")
			if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-3" || tr.Kind != api.TransitionSwitchover {
				t.Errorf("transition %+v", tr)
			}
		})
	}
}

// A replica that is back after an hour has applied all that it has, and has still to receive that hour.
func TestAMoveThatCanWaitGoesToNobodyWhoHasStillToReceive(t *testing.T) {
	for name, prepare := range map[string]func(*world){
		"the node is cordoned":       func(w *world) { w.i(1).Pod.Cordoned = true },
		"the primary is to restart":  func(w *world) { w.with(api.AnnotationRestart, "c1-1@now") },
		"another is preferred to it": func(w *world) { w.prefer("c1-3") },
	} {
		w := sound().held(2, "1:1-40", "").held(3, "1:1-40", "")
		prepare(w)
		if d := Decide(w.Snapshot); d.Status.PrimaryTransition != nil {
			t.Errorf("%s: %+v", name, d.Status.PrimaryTransition)
		}
		w.held(3, "1:1-100", "")
		if d := Decide(w.Snapshot); d.Status.PrimaryTransition == nil {
			t.Errorf("%s, and c1-3 has received it: no transition, rule %q", name, d.Rule)
		}
	}
}

// What the heartbeat says may be the difference of two clocks.
func TestADifferenceOfClocksHoldsNoMoveUp(t *testing.T) {
	w := sound().lag(2, 20*time.Minute).lag(3, 20*time.Minute)
	w.i(1).Pod.Cordoned = true
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil {
		t.Error("nobody is taken to have caught up")
	}
}

// A server that was killed is back in seconds. Who has minutes to apply would take the role, and open when that is done.
func TestAKilledServerIsWaitedForWhereNobodyCouldOpenBefore(t *testing.T) {
	const late = 20 * time.Minute
	killed := func() *world { return deadPrimary().late(2, late).lag(2, late).late(3, late).lag(3, late) }
	w := killed()
	d := Decide(w.Snapshot)
	Want(t, d, HasPhase(api.PhaseFailingOver, api.ReasonPrimaryFailed, "45 s", "c1-2 needs longer"))
	if d.Status.PrimaryTransition != nil || d.Status.Phase != api.PhaseFailingOver {
		t.Errorf("phase %s, transition %+v", d.Status.Phase, d.Status.PrimaryTransition)
	}
	// The same with its whole container.
	c := killed()
	c.silence(1).i(1).Pod.Running, c.i(1).Pod.Ready, c.i(1).Pod.EndedBoots, c.Lease.Boot = false, false, []string{"boot-1"}, "boot-1"
	if d := Decide(c.Snapshot); d.Status.PrimaryTransition != nil {
		t.Errorf("a killed container is not waited for: %s", d.Status.PhaseReason)
	}
	c.Lease.Boot = "boot-2"
	if d := Decide(c.Snapshot); d.Status.PrimaryTransition == nil {
		t.Errorf("one is waited for that ended long before: %s", d.Status.PhaseReason)
	}
	w.then(d)
	w.Now = w.Now.Add(snapshot.ReturnTimeout)
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
		t.Errorf("45 s later: %+v", tr)
	}
	for name, change := range map[string]func(*world){
		"another has caught up":                     func(w *world) { w.late(3, 0).lag(3, 0).prefer("c1-2") },
		"the clocks differ":                         func(w *world) { w.late(2, 0).late(3, 0) },
		"one long transaction is being applied":     func(w *world) { w.lag(2, 0).lag(3, 0) },
		"nobody knows how far behind they are":      func(w *world) { w.i(2).Report.MySQL.Replication.SecondsBehind = nil },
		"the server does not start":                 func(w *world) { w.i(1).Report.Server.FailedStarts = 1 },
		"the server is crash-looping":               func(w *world) { w.i(1).Report.Server.EndsInARow = health.CrashLoop },
		"the primary's Pod is being stopped":        func(w *world) { w.i(1).Pod.Terminating = true },
		"the primary's Pod is gone":                 func(w *world) { w.lose(1) },
		"the primary is fenced":                     func(w *world) { w.fence(1) },
		"a person asks for another":                 func(w *world) { w.Cluster.Status.TargetPrimary = "c1-2" },
		"who was to take over could not, meanwhile": func(w *world) { w.transition(api.TransitionFailover, "c1-3"); w.crash(3) },
	} {
		w := killed()
		change(w)
		if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.Attempt != w.NewAttempt {
			t.Errorf("%s: %+v", name, tr)
		}
	}
}

// What a user asked for ends when its time is over, with a primary that writes: only what is applied by then counts.
func TestASwitchoverToALateReplicaEndsInTime(t *testing.T) {
	w := sound().late(2, 20*time.Minute)
	w.Cluster.Status.TargetPrimary = "c1-2"
	w.Cluster.Spec.MaxSwitchoverDelay = 600
	Want(t, Decide(w.Snapshot), HasEvent(api.EventSwitchoverRefused, "c1-2", "1200 s behind", "maxSwitchoverDelay (600 s)"))
	w.Cluster.Spec.MaxSwitchoverDelay = 3600
	w.i(1).Pod.Ready = false // so that the switchover does not wait
	w.then(Decide(w.Snapshot)).stepDown("1:1-100")
	w.Lease.HandoffAttempt = "attempt-new"
	w.Now = w.Now.Add(time.Hour - time.Second)
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil {
		t.Fatal("it was ended early")
	}
	w.Now = w.Now.Add(time.Second)
	d := Decide(w.Snapshot)
	if d.Status.PrimaryTransition != nil || d.Status.TargetPrimary != "c1-1" {
		t.Errorf("transition %+v, target %s", d.Status.PrimaryTransition, d.Status.TargetPrimary)
	}
	Want(t, d, HasEvent(api.EventSwitchoverAborted, "maxSwitchoverDelay (3600 s)"))
}
