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

// Writes stop until the target has applied its backlog. So a switchover that is not urgent waits, and the primary keeps
// serving.
func TestOnlyAnUrgentSwitchoverGoesToALaggingReplica(t *testing.T) {
	moves := map[string]struct {
		prepare func(*world)
		now     bool // although both are behind
		check   Check
	}{
		"requested":                {func(w *world) { w.Cluster.Status.TargetPrimary = "c1-3" }, false, All(HasCode("SwitchoverWaiting"), AwaitsCatchUp("c1-3", api.CauseAsked))},
		"the Pod is being stopped": {func(w *world) { w.i(1).Pod.Terminating = true }, true, HasCause(api.CauseStopping)},
		"the primary is not routed": {func(w *world) {
			w.i(1).Report, w.i(1).Pod.Ready = nil, false
			w.Cluster.Status.PrimaryUnroutedSince = new(metav1.NewMicroTime(now.Add(-time.Hour)))
		}, true, HasCause(api.CauseUnreachable)},
		"the node is cordoned":          {func(w *world) { w.i(1).Pod.Cordoned = true }, false, All(AwaitsCatchUp("c1-2", api.CauseCordoned), HasMessage("c1-2 or c1-3"))},
		"the primary needs a restart":   {func(w *world) { w.with(api.AnnotationRestart, "c1-1@now") }, false, All(AwaitsCatchUp("c1-2", api.CauseRestart), HasMessage("c1-2 or c1-3"))},
		"another instance is preferred": {func(w *world) { w.prefer("c1-3") }, false, AwaitsCatchUp("c1-3", api.CausePreferred)},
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
				t.Errorf("recheck after %s", d.Recheck)
			}
			// c1-2 has executed more, but is still minutes behind.
			w.late(3, time.Second).held(3, "1:1-90", "1:90-100")
			if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-3" || tr.Kind != api.TransitionSwitchover {
				t.Errorf("transition %+v", tr)
			}
		})
	}
}

// A replica that is back after an hour has applied its whole relay log, but has not yet received that hour.
func TestPlannedSwitchoverWaitsForTheReceiver(t *testing.T) {
	for name, prepare := range map[string]func(*world){
		"the node is cordoned":          func(w *world) { w.i(1).Pod.Cordoned = true },
		"the primary needs a restart":   func(w *world) { w.with(api.AnnotationRestart, "c1-1@now") },
		"another instance is preferred": func(w *world) { w.prefer("c1-3") },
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

// The heartbeat lag may be only clock skew.
func TestClockSkewDoesNotDelayASwitchover(t *testing.T) {
	w := sound().lag(2, 20*time.Minute).lag(3, 20*time.Minute)
	w.i(1).Pod.Cordoned = true
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil {
		t.Error("no replica counts as caught up")
	}
}

// A killed server is back in seconds. A promoted replica with minutes of relay log would be writable much later.
func TestKilledPrimaryIsAwaitedIfEveryReplicaHasALongBacklog(t *testing.T) {
	const late = 20 * time.Minute
	killed := func() *world { return deadPrimary().late(2, late).lag(2, late).late(3, late).lag(3, late) }
	w := killed()
	d := Decide(w.Snapshot)
	Want(t, d, HasPhase(api.PhaseFailingOver, api.ReasonPrimaryFailed, "45 s", "c1-2 needs longer"))
	if d.Status.PrimaryTransition != nil || d.Status.Phase != api.PhaseFailingOver {
		t.Errorf("phase %s, transition %+v", d.Status.Phase, d.Status.PrimaryTransition)
	}
	// The same applies if the whole container was killed.
	c := killed()
	c.silence(1).i(1).Pod.Running, c.i(1).Pod.Ready, c.i(1).Pod.EndedBoots, c.Lease.Boot = false, false, []string{"boot-1"}, "boot-1"
	if d := Decide(c.Snapshot); d.Status.PrimaryTransition != nil {
		t.Errorf("a killed container is not waited for: %s", d.Status.PhaseReason)
	}
	c.Lease.Boot = "boot-2"
	if d := Decide(c.Snapshot); d.Status.PrimaryTransition == nil {
		t.Errorf("it waits for a container that exited long ago: %s", d.Status.PhaseReason)
	}
	w.then(d)
	w.Now = w.Now.Add(snapshot.ReturnTimeout)
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
		t.Errorf("45 s later: %+v", tr)
	}
	for name, change := range map[string]func(*world){
		"another has caught up":                    func(w *world) { w.late(3, 0).lag(3, 0).prefer("c1-2") },
		"the clocks differ":                        func(w *world) { w.late(2, 0).late(3, 0) },
		"one long transaction is being applied":    func(w *world) { w.lag(2, 0).lag(3, 0) },
		"the lag is unknown":                       func(w *world) { w.i(2).Report.MySQL.Replication.SecondsBehind = nil },
		"the server does not start":                func(w *world) { w.i(1).Report.Server.FailedStarts = 1 },
		"the server is crash-looping":              func(w *world) { w.i(1).Report.Server.EndsInARow = health.CrashLoop },
		"the primary's Pod is being stopped":       func(w *world) { w.i(1).Pod.Terminating = true },
		"the primary's Pod is gone":                func(w *world) { w.lose(1) },
		"the primary is fenced":                    func(w *world) { w.fence(1) },
		"the user requests another primary":        func(w *world) { w.Cluster.Status.TargetPrimary = "c1-2" },
		"the elected replica has failed meanwhile": func(w *world) { w.transition(api.TransitionFailover, "c1-3"); w.crash(3) },
	} {
		w := killed()
		change(w)
		if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.Attempt != w.NewAttempt {
			t.Errorf("%s: %+v", name, tr)
		}
	}
}

// A requested switchover is aborted at its deadline, and the old primary keeps the role. Only what the target has
// applied by then counts.
func TestSwitchoverToALaggingReplicaIsAbortedAtItsDeadline(t *testing.T) {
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
		t.Fatal("it was aborted early")
	}
	w.Now = w.Now.Add(time.Second)
	d := Decide(w.Snapshot)
	if d.Status.PrimaryTransition != nil || d.Status.TargetPrimary != "c1-1" {
		t.Errorf("transition %+v, target %s", d.Status.PrimaryTransition, d.Status.TargetPrimary)
	}
	Want(t, d, HasEvent(api.EventSwitchoverAborted, "maxSwitchoverDelay (3600 s)"))
}
