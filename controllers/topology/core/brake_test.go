package core

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/primary"
	"cnmsql.co/operator/controllers/topology/internal/record"
	"cnmsql.co/operator/instance/protocol"
)

func (w *world) braked(least, window time.Duration) *world {
	f := w.Cluster.Spec.FailoverPolicy
	f.MinTimeBetweenFailovers, f.PrimaryStabilityWindow = &metav1.Duration{Duration: least}, nil
	if window > 0 {
		f.PrimaryStabilityWindow = &metav1.Duration{Duration: window}
	}
	return w
}

// healthyFor makes the primary's healthy period start d ago. A negative d means that it was never healthy.
func (w *world) healthyFor(d time.Duration) *world {
	w.Cluster.Status.PrimaryHealthySince = nil
	if d >= 0 {
		at := metav1.NewMicroTime(now.Add(-d))
		w.Cluster.Status.PrimaryHealthySince = &at
	}
	return w
}

const never = time.Duration(-1)

func TestCooldownBlocksAFailoverForExactlyItsDuration(t *testing.T) {
	const m = time.Minute
	for _, tc := range []struct {
		name  string
		world *world
		left  time.Duration
	}{
		{"not configured", deadPrimary().remember(m, 3), 0},
		{"no failover yet", deadPrimary().braked(10*m, 0), 0},
		{"a stability window alone has no effect", func() *world {
			w := deadPrimary().braked(0, 2*m).remember(m, 3)
			w.Cluster.Spec.FailoverPolicy.MinTimeBetweenFailovers = nil
			return w
		}(), 0},
		{"a moment ago", deadPrimary().braked(10*m, 0).remember(m, 3), 9 * m},
		{"by the annotations alone", deadPrimary().braked(10*m, 0).annotated(m, 3), 9 * m},
		{"its last second", deadPrimary().braked(10*m, 0).remember(10*m-time.Second, 3), time.Second},
		{"its time has passed", deadPrimary().braked(10*m, 0).remember(10*m, 3), 0},
		{"the clock was set back: nothing has passed", deadPrimary().braked(10*m, 0).remember(-4*m, 3), 10 * m},
		{"a record far in the future does not block", deadPrimary().braked(10*m, 0).remember(-6*time.Hour, 3).annotated(-6*time.Hour, 3), 0},
		{"never seen healthy: from the promotion", deadPrimary().braked(10*m, 2*m).remember(9*m, 3).healthyFor(never), m},
		{"never seen healthy, long ago", deadPrimary().braked(10*m, 2*m).remember(11*m, 3).healthyFor(never), 0},
		{"healthy, but not yet stable when it failed", deadPrimary().braked(10*m, 2*m).remember(11*m, 3).healthyFor(m), 11 * m},
		{"it restarted repeatedly", deadPrimary().braked(10*m, 2*m).remember(50*m, 3).healthyFor(30 * time.Second), 11*m + 30*time.Second},
		{"stable since a moment ago", deadPrimary().braked(10*m, 2*m).remember(20*m, 3).healthyFor(3 * m), 9 * m},
		{"stable since long ago", deadPrimary().braked(10*m, 2*m).remember(time.Hour, 3).healthyFor(50 * m), 0},
		{"stable since long ago, and restarted a moment ago", func() *world {
			w := deadPrimary().braked(10*m, 2*m).remember(time.Hour, 3).healthyFor(m)
			at := metav1.NewTime(now.Add(-50 * m))
			w.Cluster.Status.LastFailoverSettled = &at
			return w
		}(), 0},
		{"a healthy period from before the failover belongs to another primary", deadPrimary().braked(10*m, 2*m).remember(9*m, 3).healthyFor(time.Hour), m},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := Decide(tc.world.Snapshot)
			if held := d.Status.PrimaryTransition == nil; held != (tc.left > 0) {
				t.Fatalf("transition %+v: %s", d.Status.PrimaryTransition, d.Status.PhaseReason)
			}
			if tc.left == 0 {
				return
			}
			if want := min(tc.left, record.Interval); d.Recheck != want {
				t.Errorf("recheck after %s, want %s", d.Recheck, want)
			}
			if c := condition(d, api.ConditionFailoverBlocked); d.Status.Phase != api.PhaseBlocked || c.Reason != api.ReasonFailoverBraked || c.Status != "True" {
				t.Errorf("phase %s, condition %+v", d.Status.Phase, c)
			}
			tc.world.then(d)
			tc.world.Now = now.Add(tc.left - time.Second)
			tc.world.Fresh = true
			again := Decide(tc.world.Snapshot)
			if condition(again, api.ConditionFailoverBlocked).Reason != api.ReasonFailoverBraked || len(again.Events) > 0 {
				t.Errorf("a second before: %s, events %q", again.Status.PhaseReason, events(again))
			}
		})
	}
}

func TestFailoverStartsWhenTheCooldownEndsWithoutAnotherEvent(t *testing.T) {
	w := deadPrimary().braked(10*time.Minute, 0).remember(time.Minute, 3)
	for range 100 {
		d := Decide(w.Snapshot)
		w.then(d)
		if d.Status.PrimaryTransition != nil {
			break
		}
		w.Now = w.Now.Add(d.Recheck)
	}
	if got := w.Now.Sub(now); w.Cluster.Status.PrimaryTransition == nil || got != 9*time.Minute {
		t.Errorf("transition %+v after %s", w.Cluster.Status.PrimaryTransition, got)
	}
}

func TestCooldownIsReportedOnceWithTheStableLogMessage(t *testing.T) {
	w := deadPrimary().braked(10*time.Minute, 0).remember(time.Minute, 3).annotated(time.Minute, 3)
	d := Decide(w.Snapshot)
	Want(t, d, HasEvent(api.EventFailoverBlocked, "c1-1"))
	Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonFailoverBraked, "2030-01-02T03:13:05Z", "failoverPolicy.minTimeBetweenFailovers"))
	if len(d.Logs) != 1 || d.Logs[0].Message != "failover blocked by anti-flap cooldown" || d.Logs[0].Fields[0] != "lastFailover" || d.Logs[0].Fields[2] != "cooldown" {
		t.Errorf("logs %+v", d.Logs)
	}
	w.then(d)
	if again := Decide(w.Snapshot); len(again.Events)+len(again.Logs) > 0 {
		t.Errorf("repeated events: %q %+v", events(again), again.Logs)
	}
}

func TestCooldownBlocksNothingElse(t *testing.T) {
	inCooldown := func(w *world) *world {
		return w.braked(10*time.Minute, 0).remember(time.Minute, 3).annotated(time.Minute, 3)
	}
	t.Run("a requested switchover", func(t *testing.T) {
		w := inCooldown(sound())
		w.Cluster.Status.TargetPrimary = "c1-2"
		if Decide(w.Snapshot).Status.PrimaryTransition == nil {
			t.Error("blocked")
		}
	})
	t.Run("a request for another primary after a failure", func(t *testing.T) {
		w := inCooldown(deadPrimary())
		w.Cluster.Spec.FailoverDelay, w.Cluster.Status.TargetPrimary = 300, "c1-3"
		tr := Decide(w.Snapshot).Status.PrimaryTransition
		if tr == nil || tr.To != "c1-3" || tr.Cause != api.CauseAsked || primary.StartsCooldown(tr) {
			t.Errorf("transition %+v", tr)
		}
		w.Cluster.Status.TargetPrimary = "c1-9"
		if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr != nil {
			t.Errorf("the requested instance does not exist: %+v", tr)
		}
	})
	t.Run("a Pod that is being stopped", func(t *testing.T) {
		w := inCooldown(sound())
		w.i(1).Pod.Terminating = true
		if Decide(w.Snapshot).Status.PrimaryTransition == nil {
			t.Error("blocked")
		}
	})
	t.Run("another election of the same failover", func(t *testing.T) {
		w := inCooldown(failingOver()).crash(2)
		if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr.To != "c1-3" {
			t.Errorf("transition %+v", tr)
		}
	})
	t.Run("the failed primary's Pod", func(t *testing.T) {
		does(t, Decide(inCooldown(sound().lose(1).free()).Snapshot), "create Pod c1-1")
	})
	t.Run("a primary that hangs is stopped", func(t *testing.T) {
		w := inCooldown(sound())
		w.i(1).Report.MySQL = nil
		since(w, api.PrimaryLeaseTTL)
		does(t, Decide(w.Snapshot), `label Pod c1-1 "" false`, "delete Pod c1-1")
	})
	t.Run("a primary that comes back", func(t *testing.T) {
		w := inCooldown(deadPrimary())
		w.then(Decide(w.Snapshot))
		w.Instances = w.Instances[1:]
		w.add(1)
		d := Decide(w.Snapshot)
		Want(t, d, HasEvent(api.EventPrimaryRecovered))
		if d.Status.PrimaryFailingSince != nil || d.Status.Phase != api.PhaseReady {
			t.Errorf("since %v, phase %s", d.Status.PrimaryFailingSince, d.Status.Phase)
		}
	})
}

func TestCooldownBlocksAutomaticSwitchovers(t *testing.T) {
	w := sound().prefer("c1-2").braked(10*time.Minute, 0).remember(10*time.Minute-7*time.Second, 3).annotated(10*time.Minute-7*time.Second, 3)
	d := Decide(w.Snapshot)
	if d.Status.PrimaryTransition != nil || d.Recheck != 7*time.Second || d.Status.Phase != api.PhaseReady {
		t.Errorf("transition %+v, recheck %s, phase %s", d.Status.PrimaryTransition, d.Recheck, d.Status.Phase)
	}
	Want(t, d, HasMessage("failback to the preferred instance c1-2", "cooldown: blocked until"))
	w.Now = now.Add(7 * time.Second)
	if Decide(w.Snapshot).Status.PrimaryTransition == nil {
		t.Error("no failback after the cooldown")
	}

	for _, reachable := range []bool{true, false} {
		w = unrouted(api.PrimaryLeaseTTL).braked(10*time.Minute, 0).remember(time.Minute, 3).annotated(time.Minute, 3)
		if !reachable {
			w.i(1).Report = nil
		}
		d = Decide(w.Snapshot)
		if d.Status.PrimaryTransition != nil {
			t.Errorf("transition %+v", d.Status.PrimaryTransition)
		}
		Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonPrimaryUnreachable, "blocked until"))
	}
}

func TestUnreadableHistoryBlocksAFailoverUntilItIsCorrected(t *testing.T) {
	unreadable := func(w *world) *world {
		w.remember(time.Minute, 3).annotated(time.Minute, 3).without(api.AnnotationLastFailoverTarget)
		w.Cluster.Status.LastFailoverTarget = ""
		return w
	}
	w := unreadable(deadPrimary().braked(10*time.Minute, 0))
	d := Decide(w.Snapshot)
	if c := condition(d, api.ConditionFailoverBlocked); d.Status.PrimaryTransition != nil || c.Reason != api.ReasonHistoryUnreadable {
		t.Fatalf("transition %+v, condition %+v", d.Status.PrimaryTransition, c)
	}
	for _, part := range []string{"has no lastFailoverTarget", "has no " + api.AnnotationLastFailoverTarget, "remove status.lastFailoverTimestamp"} {
		Want(t, d, HasMessage(part))
	}
	if d.Status.LastFailoverTimestamp == nil {
		t.Error("it was changed")
	}
	does(t, d, `label Pod c1-1 "" false`)
	if again := Decide(w.then(d).Snapshot); len(again.Events) > 0 {
		t.Errorf("repeated events: %q", events(again))
	}
	// The condition advises removing a copy. The history is unreadable only if both copies are.
	for _, key := range []string{api.AnnotationLastFailover, api.AnnotationLastFailoverGeneration} {
		w.without(key)
	}
	if Decide(w.Snapshot).Status.PrimaryTransition == nil {
		t.Error("removing one copy does not help")
	}
	if Decide(unreadable(deadPrimary()).Snapshot).Status.PrimaryTransition == nil {
		t.Error("it blocks a failover although no cooldown is configured")
	}
	if d := Decide(unreadable(sound().braked(10*time.Minute, 0)).Snapshot); len(d.Events)+len(d.Actions) > 0 || d.Status.Phase != api.PhaseReady {
		t.Errorf("a healthy Cluster: %q %q %s", events(d), actions(d), d.Status.Phase)
	}
}

func TestOnlyAFailureEndsAHealthyPeriod(t *testing.T) {
	const m = time.Minute
	healthySince := func(w *world) time.Duration {
		d := Decide(w.Snapshot)
		w.then(d)
		if d.Status.PrimaryHealthySince == nil {
			return never
		}
		return now.Sub(d.Status.PrimaryHealthySince.Time)
	}
	w := sound().healthyFor(5 * m)
	if got := healthySince(w); got != 5*m {
		t.Errorf("the period has lasted %s", got)
	}
	report := w.i(1).Report
	w.i(1).Report = nil
	if healthySince(w); w.Cluster.Status.PrimaryHealthySince == nil {
		t.Error("an unreachable primary ended the period")
	}
	w.i(1).Report = report
	if got := healthySince(w); got != 5*m {
		t.Errorf("after the primary was unreachable: %s", got)
	}
	mysql := report.MySQL
	report.MySQL, report.Server.State = nil, protocol.ServerDown
	if got := healthySince(w); got != 5*m {
		t.Errorf("during the failure, the last period is not kept: %s", got)
	}
	report.MySQL, report.Server.State = mysql, protocol.ServerRunning
	if got := healthySince(w); got != 0 {
		t.Errorf("it came back, and the period began %s ago", got)
	}
	if Decide(moving().healthyFor(5*m).stepDown("1:1-100").claimed().Snapshot).Status.PrimaryHealthySince != nil {
		t.Error("the new primary inherits the healthy period")
	}
}

func TestLongEnoughHealthyPeriodSettlesTheFailoverPermanently(t *testing.T) {
	const m = time.Minute
	for name, tc := range map[string]struct {
		healthy time.Duration
		settled bool
	}{"long enough": {20 * m, true}, "exactly": {3 * m, true}, "too short": {2 * m, false}} {
		w := sound().braked(10*m, 2*m).remember(30*m, 3).annotated(30*m, 3).healthyFor(tc.healthy)
		since(w, m)
		d := Decide(w.Snapshot)
		if got := d.Status.LastFailoverSettled; (got != nil) != tc.settled || tc.settled && !got.Time.Equal(now.Add(2*m-tc.healthy)) {
			t.Errorf("%s: settled %v", name, got)
		}
		if got := d.Status.PrimaryHealthySince; got == nil || !got.Time.Equal(now) {
			t.Errorf("%s: healthy since %v", name, got)
		}
	}
	w := failingOver()
	at := metav1.NewTime(now.Add(-time.Hour))
	w.Cluster.Status.LastFailoverSettled = &at
	if d := Decide(w.claimed().Snapshot); d.Status.LastFailoverSettled != nil {
		t.Errorf("a new failover has settled already: %v", d.Status.LastFailoverSettled)
	}
}

func TestHealthyPeriodInTheFutureDoesNotExtendTheCooldown(t *testing.T) {
	w := deadPrimary().braked(10*time.Minute, 2*time.Minute).remember(time.Hour, 3)
	w.Cluster.Status.PrimaryHealthySince = new(metav1.NewMicroTime(now.Add(5 * time.Hour)))
	if d := Decide(w.Snapshot); d.Brake != 12*time.Minute {
		t.Errorf("blocked for %s", d.Brake)
	}
}
