package failover_test

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/record"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

const never = time.Duration(-1)

func TestCooldownBlocksAFailoverForExactlyItsDuration(t *testing.T) {
	const m = time.Minute
	for _, tc := range []struct {
		name  string
		world *World
		left  time.Duration
	}{
		{"not configured", FailedPrimary().LastFailover(m, 3), 0},
		{"no failover yet", FailedPrimary().Cooldown(10*m, 0), 0},
		{"a stability window alone has no effect", func() *World {
			w := FailedPrimary().Cooldown(0, 2*m).LastFailover(m, 3)
			w.Cluster.Spec.FailoverPolicy.MinTimeBetweenFailovers = nil
			return w
		}(), 0},
		{"a moment ago", FailedPrimary().Cooldown(10*m, 0).LastFailover(m, 3), 9 * m},
		{"by the annotations alone", FailedPrimary().Cooldown(10*m, 0).AnnotateFailover(m, 3), 9 * m},
		{"its last second", FailedPrimary().Cooldown(10*m, 0).LastFailover(10*m-time.Second, 3), time.Second},
		{"its time has passed", FailedPrimary().Cooldown(10*m, 0).LastFailover(10*m, 3), 0},
		{"the clock was set back: nothing has passed", FailedPrimary().Cooldown(10*m, 0).LastFailover(-4*m, 3), 10 * m},
		{"a record far in the future does not block", FailedPrimary().Cooldown(10*m, 0).LastFailover(-6*time.Hour, 3).AnnotateFailover(-6*time.Hour, 3), 0},
		{"never seen healthy: from the promotion", FailedPrimary().Cooldown(10*m, 2*m).LastFailover(9*m, 3).HealthyFor(never), m},
		{"never seen healthy, long ago", FailedPrimary().Cooldown(10*m, 2*m).LastFailover(11*m, 3).HealthyFor(never), 0},
		{"healthy, but not yet stable when it failed", FailedPrimary().Cooldown(10*m, 2*m).LastFailover(11*m, 3).HealthyFor(m), 11 * m},
		{"it restarted repeatedly", FailedPrimary().Cooldown(10*m, 2*m).LastFailover(50*m, 3).HealthyFor(30 * time.Second), 11*m + 30*time.Second},
		{"stable since a moment ago", FailedPrimary().Cooldown(10*m, 2*m).LastFailover(20*m, 3).HealthyFor(3 * m), 9 * m},
		{"stable since long ago", FailedPrimary().Cooldown(10*m, 2*m).LastFailover(time.Hour, 3).HealthyFor(50 * m), 0},
		{"stable since long ago, and restarted a moment ago", func() *World {
			w := FailedPrimary().Cooldown(10*m, 2*m).LastFailover(time.Hour, 3).HealthyFor(m)
			at := metav1.NewTime(Now.Add(-50 * m))
			w.Cluster.Status.LastFailoverSettled = &at
			return w
		}(), 0},
		{"a healthy period from before the failover belongs to another primary", FailedPrimary().Cooldown(10*m, 2*m).LastFailover(9*m, 3).HealthyFor(time.Hour), m},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := tc.world.Decide()
			if held := d.Status.PrimaryTransition == nil; held != (tc.left > 0) {
				t.Fatalf("transition %+v: %s", d.Status.PrimaryTransition, d.Status.PhaseReason)
			}
			if tc.left == 0 {
				return
			}
			if want := min(tc.left, record.Interval); d.Recheck != want {
				t.Errorf("recheck after %s, want %s", d.Recheck, want)
			}
			if c := Condition(d, api.ConditionFailoverBlocked); d.Status.Phase != api.PhaseBlocked || c.Reason != api.ReasonFailoverBraked || c.Status != "True" {
				t.Errorf("phase %s, condition %+v", d.Status.Phase, c)
			}
			tc.world.Apply(d)
			tc.world.Now = Now.Add(tc.left - time.Second)
			tc.world.Fresh = true
			again := tc.world.Decide()
			if Condition(again, api.ConditionFailoverBlocked).Reason != api.ReasonFailoverBraked || len(again.Events) > 0 {
				t.Errorf("a second before: %s, events %q", again.Status.PhaseReason, Events(again))
			}
		})
	}
}

func TestFailoverStartsWhenTheCooldownEndsWithoutAnotherEvent(t *testing.T) {
	w := FailedPrimary().Cooldown(10*time.Minute, 0).LastFailover(time.Minute, 3)
	for range 100 {
		d := w.Decide()
		w.Apply(d)
		if d.Status.PrimaryTransition != nil {
			break
		}
		w.Now = w.Now.Add(d.Recheck)
	}
	if got := w.Now.Sub(Now); w.Cluster.Status.PrimaryTransition == nil || got != 9*time.Minute {
		t.Errorf("transition %+v after %s", w.Cluster.Status.PrimaryTransition, got)
	}
}

func TestCooldownIsReportedOnceWithTheStableLogMessage(t *testing.T) {
	w := FailedPrimary().Cooldown(10*time.Minute, 0).LastFailover(time.Minute, 3).AnnotateFailover(time.Minute, 3)
	d := w.Decide()
	Want(t, d, HasEvent(api.EventFailoverBlocked, "c1-1"))
	Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonFailoverBraked, "2030-01-02T03:13:05Z", "failoverPolicy.minTimeBetweenFailovers"))
	if len(d.Logs) != 1 || d.Logs[0].Message != "failover blocked by anti-flap cooldown" || d.Logs[0].Fields[0] != "lastFailover" || d.Logs[0].Fields[2] != "cooldown" {
		t.Errorf("logs %+v", d.Logs)
	}
	w.Apply(d)
	if again := w.Decide(); len(again.Events)+len(again.Logs) > 0 {
		t.Errorf("repeated events: %q %+v", Events(again), again.Logs)
	}
}

func TestCooldownBlocksNothingElse(t *testing.T) {
	inCooldown := func(w *World) *World {
		return w.Cooldown(10*time.Minute, 0).LastFailover(time.Minute, 3).AnnotateFailover(time.Minute, 3)
	}
	t.Run("a requested switchover", func(t *testing.T) {
		w := inCooldown(Healthy())
		w.Cluster.Status.TargetPrimary = "c1-2"
		if w.Decide().Status.PrimaryTransition == nil {
			t.Error("blocked")
		}
	})
	t.Run("a request for another primary after a failure", func(t *testing.T) {
		w := inCooldown(FailedPrimary())
		w.Cluster.Spec.FailoverDelay, w.Cluster.Status.TargetPrimary = 300, "c1-3"
		tr := w.Decide().Status.PrimaryTransition
		if tr == nil || tr.To != "c1-3" || tr.Cause != api.CauseAsked || failover.StartsCooldown(tr) {
			t.Errorf("transition %+v", tr)
		}
		w.Cluster.Status.TargetPrimary = "c1-9"
		if tr := w.Decide().Status.PrimaryTransition; tr != nil {
			t.Errorf("the requested instance does not exist: %+v", tr)
		}
	})
	t.Run("a Pod that is being stopped", func(t *testing.T) {
		w := inCooldown(Healthy())
		w.Inst(1).Pod.Terminating = true
		if w.Decide().Status.PrimaryTransition == nil {
			t.Error("blocked")
		}
	})
	t.Run("another election of the same failover", func(t *testing.T) {
		w := inCooldown(FailingOver()).Crash(2)
		if tr := w.Decide().Status.PrimaryTransition; tr.To != "c1-3" {
			t.Errorf("transition %+v", tr)
		}
	})
	t.Run("the failed primary's Pod", func(t *testing.T) {
		WantActions(t, inCooldown(Healthy().LosePod(1).ExpireLease()).Decide(), "create Pod c1-1")
	})
	t.Run("a primary that hangs is stopped", func(t *testing.T) {
		w := inCooldown(Healthy())
		w.Inst(1).Report.MySQL = nil
		FailingFor(w, api.PrimaryLeaseTTL)
		WantActions(t, w.Decide(), `label Pod c1-1 "" false`, "delete Pod c1-1")
	})
	t.Run("a primary that comes back", func(t *testing.T) {
		w := inCooldown(FailedPrimary())
		w.Apply(w.Decide())
		w.Instances = w.Instances[1:]
		w.Add(1)
		d := w.Decide()
		Want(t, d, HasEvent(api.EventPrimaryRecovered))
		if d.Status.PrimaryFailingSince != nil || d.Status.Phase != api.PhaseReady {
			t.Errorf("since %v, phase %s", d.Status.PrimaryFailingSince, d.Status.Phase)
		}
	})
}

func TestCooldownBlocksAutomaticSwitchovers(t *testing.T) {
	w := Healthy().Prefer("c1-2").Cooldown(10*time.Minute, 0).LastFailover(10*time.Minute-7*time.Second, 3).AnnotateFailover(10*time.Minute-7*time.Second, 3)
	d := w.Decide()
	if d.Status.PrimaryTransition != nil || d.Recheck != 7*time.Second || d.Status.Phase != api.PhaseReady {
		t.Errorf("transition %+v, recheck %s, phase %s", d.Status.PrimaryTransition, d.Recheck, d.Status.Phase)
	}
	Want(t, d, HasMessage("failback to the preferred instance c1-2", "cooldown: blocked until"))
	w.Now = Now.Add(7 * time.Second)
	if w.Decide().Status.PrimaryTransition == nil {
		t.Error("no failback after the cooldown")
	}

	for _, reachable := range []bool{true, false} {
		w = Unrouted(api.PrimaryLeaseTTL).Cooldown(10*time.Minute, 0).LastFailover(time.Minute, 3).AnnotateFailover(time.Minute, 3)
		if !reachable {
			w.Inst(1).Report = nil
		}
		d = w.Decide()
		if d.Status.PrimaryTransition != nil {
			t.Errorf("transition %+v", d.Status.PrimaryTransition)
		}
		Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonPrimaryUnreachable, "blocked until"))
	}
}

func TestUnreadableHistoryBlocksAFailoverUntilItIsCorrected(t *testing.T) {
	unreadable := func(w *World) *World {
		w.LastFailover(time.Minute, 3).AnnotateFailover(time.Minute, 3).RemoveAnnotation(api.AnnotationLastFailoverTarget)
		w.Cluster.Status.LastFailoverTarget = ""
		return w
	}
	w := unreadable(FailedPrimary().Cooldown(10*time.Minute, 0))
	d := w.Decide()
	if c := Condition(d, api.ConditionFailoverBlocked); d.Status.PrimaryTransition != nil || c.Reason != api.ReasonHistoryUnreadable {
		t.Fatalf("transition %+v, condition %+v", d.Status.PrimaryTransition, c)
	}
	for _, part := range []string{"has no lastFailoverTarget", "has no " + api.AnnotationLastFailoverTarget, "remove status.lastFailoverTimestamp"} {
		Want(t, d, HasMessage(part))
	}
	if d.Status.LastFailoverTimestamp == nil {
		t.Error("it was changed")
	}
	WantActions(t, d, `label Pod c1-1 "" false`)
	if again := w.Apply(d).Decide(); len(again.Events) > 0 {
		t.Errorf("repeated events: %q", Events(again))
	}
	// The condition advises removing a copy. The history is unreadable only if both copies are.
	for _, key := range []string{api.AnnotationLastFailover, api.AnnotationLastFailoverGeneration} {
		w.RemoveAnnotation(key)
	}
	if w.Decide().Status.PrimaryTransition == nil {
		t.Error("removing one copy does not help")
	}
	if unreadable(FailedPrimary()).Decide().Status.PrimaryTransition == nil {
		t.Error("it blocks a failover although no cooldown is configured")
	}
	if d := unreadable(Healthy().Cooldown(10*time.Minute, 0)).Decide(); len(d.Events)+len(d.Actions) > 0 || d.Status.Phase != api.PhaseReady {
		t.Errorf("a healthy Cluster: %q %q %s", Events(d), Actions(d), d.Status.Phase)
	}
}

func TestOnlyAFailureEndsAHealthyPeriod(t *testing.T) {
	const m = time.Minute
	healthySince := func(w *World) time.Duration {
		d := w.Decide()
		w.Apply(d)
		if d.Status.PrimaryHealthySince == nil {
			return never
		}
		return Now.Sub(d.Status.PrimaryHealthySince.Time)
	}
	w := Healthy().HealthyFor(5 * m)
	if got := healthySince(w); got != 5*m {
		t.Errorf("the period has lasted %s", got)
	}
	report := w.Inst(1).Report
	w.Inst(1).Report = nil
	if healthySince(w); w.Cluster.Status.PrimaryHealthySince == nil {
		t.Error("an unreachable primary ended the period")
	}
	w.Inst(1).Report = report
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
	if SwitchingOver().HealthyFor(5*m).StepDown("1:1-100").RecordPromotion().Decide().Status.PrimaryHealthySince != nil {
		t.Error("the new primary inherits the healthy period")
	}
}

func TestLongEnoughHealthyPeriodSettlesTheFailoverPermanently(t *testing.T) {
	const m = time.Minute
	for name, tc := range map[string]struct {
		healthy time.Duration
		settled bool
	}{"long enough": {20 * m, true}, "exactly": {3 * m, true}, "too short": {2 * m, false}} {
		w := Healthy().Cooldown(10*m, 2*m).LastFailover(30*m, 3).AnnotateFailover(30*m, 3).HealthyFor(tc.healthy)
		FailingFor(w, m)
		d := w.Decide()
		if got := d.Status.LastFailoverSettled; (got != nil) != tc.settled || tc.settled && !got.Time.Equal(Now.Add(2*m-tc.healthy)) {
			t.Errorf("%s: settled %v", name, got)
		}
		if got := d.Status.PrimaryHealthySince; got == nil || !got.Time.Equal(Now) {
			t.Errorf("%s: healthy since %v", name, got)
		}
	}
	w := FailingOver()
	at := metav1.NewTime(Now.Add(-time.Hour))
	w.Cluster.Status.LastFailoverSettled = &at
	if d := w.RecordPromotion().Decide(); d.Status.LastFailoverSettled != nil {
		t.Errorf("a new failover has settled already: %v", d.Status.LastFailoverSettled)
	}
}

func TestHealthyPeriodInTheFutureDoesNotExtendTheCooldown(t *testing.T) {
	w := FailedPrimary().Cooldown(10*time.Minute, 2*time.Minute).LastFailover(time.Hour, 3)
	w.Cluster.Status.PrimaryHealthySince = new(metav1.NewMicroTime(Now.Add(5 * time.Hour)))
	if d := w.Decide(); d.Brake != 12*time.Minute {
		t.Errorf("blocked for %s", d.Brake)
	}
}
