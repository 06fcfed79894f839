package failover_test

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// racing is a failover to c1-2, which has held the lease and applied its relay log for 3 s. c1-1 is back, read-only.
func racing() *World {
	w := Healthy().StepDown("1:1-50").Holds(2, "1:1-60", "1:1-100").Holds(3, "1:1-60", "1:1-100")
	w.StartTransition(api.TransitionFailover, "c1-2")
	FailingFor(w, 3*time.Second)
	pending(w).Cause, pending(w).StartedAt = api.CauseFailed, ago(3*time.Second)
	w.Lease, w.Fresh = snapshot.Lease{Known: true, Holder: "c1-2/pod-2", Unchanged: time.Second}, true
	return w
}

func pending(w *World) *api.PrimaryTransition { return w.Cluster.Status.PrimaryTransition }

func ago(d time.Duration) metav1.MicroTime { return metav1.NewMicroTime(Now.Add(-d)) }

func resumed(d time.Duration) func(*World) {
	return func(w *World) { w.Cluster.Status.PrimaryResumedAt = new(ago(d)) }
}

func requested(more func(*World)) func(*World) {
	return func(w *World) {
		w.Cluster.Status.TargetPrimary = "c1-1"
		more(w)
	}
}

func failbackPaused(d time.Duration) func(*World) {
	return func(w *World) {
		w.Cluster.Status.Failback = &api.FailbackStatus{Instance: "c1-1", Attempts: 1, EndedAt: metav1.NewTime(Now.Add(-d))}
	}
}

func lostCommits(w *World) { w.Holds(1, "1:1-99", "") }

func stoppingSwitchover(w *World) {
	t := pending(w)
	t.Kind, t.Cause = api.TransitionSwitchover, api.CauseStopping
	w.Lease.Handoff, w.Lease.HandoffAttempt = new(GTIDs("1:1-100")), t.Attempt
}

func TestOldPrimaryTakesTheRoleBackOnlyIfItIsReadyFirstAndHoldsEverything(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*World)
		target string
		check  Check
	}{
		{"it holds as much", func(*World) {}, "c1-1", HasEvent(api.EventPrimaryRecovered)},
		{"it holds more", func(w *World) { w.Holds(1, "1:1-101", "") }, "c1-1", nil},
		{"the successor is preferred", func(w *World) { w.Prefer("c1-2") }, "c1-1", nil},
		{"its Pod was deleted", stoppingSwitchover, "c1-1", nil},
		{"it had its chance, and its Pod was deleted", func(w *World) { resumed(time.Minute)(w); stoppingSwitchover(w) }, "c1-1", nil},
		{"it was revoked", func(w *World) { pending(w).Revocation = &api.Revocation{ID: "r", LeaseVersion: "7"} }, "c1-1", nil},
		{"it took the role back long ago", resumed(election.ResumeCooldown), "c1-1", nil},
		{"a switchover was aborted long ago", failbackPaused(time.Hour), "c1-1", nil},
		{"it had its chance, and is requested", requested(resumed(time.Minute)), "c1-1", nil},

		{"its replicas could not reach it", failbackPaused(time.Second), "c1-2", nil},
		{"it had its chance", resumed(time.Minute), "c1-2", HasMessage("kubectl cnmsql promote c1 c1-1")},
		{"it is still down", func(w *World) { w.Crash(1) }, "c1-2", HasMessage("c1-1 takes the role back if")},
		{"it is still writable", func(w *World) { w.Inst(1).Report.MySQL.ReadOnly, w.Inst(1).Report.MySQL.SuperReadOnly = false, false }, "c1-2", nil},
		{"it has lost commits", lostCommits, "c1-2", HasMessage("c1-1 cannot take the role back")},
		{"a third instance holds more", func(w *World) { w.Holds(3, "1:1-60", "1:1-101") }, "c1-2", nil},
		{"its Pod is terminating", func(w *World) { w.Inst(1).Pod.Terminating = true }, "c1-2", nil},
		{"its volume is full", func(w *World) { w.Inst(1).Report.Volumes = []protocol.Volume{{Name: protocol.VolumeData, Full: true}} }, "c1-2", nil},
		{"the successor has applied everything", func(w *World) { w.Holds(2, "1:1-100", "1:1-100") }, "c1-2", nil},
		{"the successor has only just begun", func(w *World) { pending(w).StartedAt = ago(100 * time.Millisecond) }, "c1-2", nil},
		{"the successor has no lease yet", func(w *World) { w.Lease.Holder = "" }, "c1-2", nil},
		{"you chose the successor", func(w *World) { pending(w).Cause = api.CauseAsked }, "c1-2", nil},
		{"clients could not reach it", func(w *World) { pending(w).Cause = api.CauseUnreachable }, "c1-2", nil},
		{"it is requested, and has lost commits", requested(lostCommits), "c1-2", HasEvent(api.EventSwitchoverRefused, "c1-1", "is missing 1")},
		{"it is requested, and is fenced", requested(func(w *World) { w.Fence(1) }), "c1-2", HasEvent(api.EventSwitchoverRefused, "fenced")},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := racing()
			tc.change(w)
			d := w.Decide()
			WantTarget(t, d, tc.target)
			Want(t, d, tc.check)
			if d.Status.TargetPrimary != tc.target {
				t.Errorf("status.targetPrimary is %s, want %s", d.Status.TargetPrimary, tc.target)
			}
			tr, at := d.Status.PrimaryTransition, d.Status.PrimaryResumedAt
			if tc.target == "c1-1" && (tr.Attempt == pending(w).Attempt || at == nil || !at.Time.Equal(Now) || tr.Revocation != nil && tr.Revocation.LeaseVersion != "") {
				t.Errorf("transition %+v, resumed at %v; want a new attempt that waits for the lease, and the time", tr, at)
			}
		})
	}
}

func TestTakeBackIsDecidedOnFreshReports(t *testing.T) {
	w := racing()
	w.Fresh = false
	if d := w.Decide(); !d.Refresh {
		t.Errorf("decided %+v on old reports", d.Status.PrimaryTransition)
	}
}

func TestCrashedPrimaryIsRecalledOnlyOnceUnlessRequested(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*World)
		want   bool
	}{
		"the first crash":             {func(*World) {}, true},
		"the second crash":            {resumed(time.Minute), false},
		"the second crash, requested": {requested(resumed(time.Minute)), true},
		"nothing is left to apply":    {func(w *World) { w.Holds(2, "1:1-100", "1:1-100") }, false},
		"at once, with a known lag":   {func(w *World) { w.Lag(2, time.Minute); pending(w).StartedAt = ago(0) }, true},
	} {
		w := racing().Crash(1)
		tc.change(w)
		if got := w.Decide().Status.PrimaryTransition.Recalled; got != tc.want {
			t.Errorf("%s: recalled is %t, want %t", name, got, tc.want)
		}
	}
}

func TestTakeBackStartsNoFailoverCooldown(t *testing.T) {
	w := racing().Cooldown(time.Hour, 0)
	w.Settle()
	w.Cluster.Status.CurrentPrimaryGeneration++
	d := w.Decide()
	Want(t, d, HasEvent(api.EventPromoted, "c1-1"), HasNoEvent(api.EventSwitchoverRefused))
	if s := d.Status; s.LastFailoverTimestamp != nil || s.PrimaryResumedAt == nil {
		t.Errorf("last failover at %v, resumed at %v; want only the second", s.LastFailoverTimestamp, s.PrimaryResumedAt)
	}
}

func TestNextPrimaryHasItsOwnChance(t *testing.T) {
	w := racing()
	resumed(time.Minute)(w)
	if at := w.RecordPromotion().Decide().Status.PrimaryResumedAt; at != nil {
		t.Errorf("primaryResumedAt is still %v after the promotion of another instance", at)
	}
}

// Only a promotion records the new server UUID.
func TestRewoundPrimaryIsPromotedIfItsSuccessorsFail(t *testing.T) {
	w := racing().LosePod(2).ExpireLease()
	resumed(time.Minute)(w)
	w.Inst(1).Report.Rewind, w.Inst(1).Report.MySQL.ServerUUID = &protocol.Rewind{Generation: 3}, UUIDs[3]
	WantTarget(t, w.Decide(), "c1-1")
}

func TestRestartingContainerKeepsItsPodWhileTheSuccessorIsBehind(t *testing.T) {
	for executed, want := range map[string][]string{"1:1-60": nil, "1:1-100": {"c1-1"}} {
		w := FailedPrimary().Unreachable(1).Holds(2, executed, "1:1-100").Holds(3, executed, "1:1-100")
		w.Lease.Boot, w.Inst(1).Pod.EndedBoots = "boot", []string{"boot"}
		d := w.Decide()
		WantTarget(t, d, "c1-2")
		if deletes := HasAction(d, plan.DeletePod); deletes != (want != nil) {
			t.Errorf("with %s executed: actions %q, want the Pods %q deleted", executed, Actions(d), want)
		}
	}
}
