package record_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

// An operator whose clock was ahead wrote the status, and was replaced by one whose clock is right.
func TestTimesInTheFutureCountFromNow(t *testing.T) {
	const ahead = 5 * time.Hour
	future := func() metav1.MicroTime { return metav1.NewMicroTime(Now.Add(ahead)) }
	failed := func() *World {
		w := FailedPrimary()
		w.Cluster.Status.PrimaryFailingSince = new(future())
		w.Cluster.Spec.FailoverDelay = 30
		return w
	}
	hanging := func() *World {
		w := Healthy()
		w.Inst(1).Report.MySQL = nil
		w.Cluster.Status.PrimaryFailingSince = new(metav1.NewMicroTime(Now.Add(-time.Hour)))
		w.Cluster.Status.PrimaryOpening = w.Decide().Status.PrimaryOpening
		w.Cluster.Status.PrimaryOpening.Since = future()
		w.Cluster.Spec.FailoverDelay = 30
		return w
	}
	switching := func() *World {
		w := SwitchingOver()
		w.Cluster.Spec.MaxSwitchoverDelay = 60
		w.Cluster.Status.PrimaryTransition.StartedAt = future()
		w.Cluster.Status.PrimaryTransition.Deadline = new(metav1.NewMicroTime(Now.Add(ahead + time.Minute)))
		return w
	}
	promoting := func() *World {
		w := FailingOver()
		w.Cluster.Status.PrimaryTransition.StartedAt = future()
		w.Unaware, w.Inst(2).Report.Role.Attempt = true, ""
		return w
	}
	notRouted := func() *World {
		w := Unrouted(0)
		w.Cluster.Status.PrimaryUnroutedSince = new(future())
		return w
	}
	for _, tc := range []struct {
		name  string
		world func() *World
		after time.Duration
		check Check
	}{
		{"an unrouted primary", notRouted, api.PrimaryLeaseTTL, HasCause(api.CauseUnreachable)},
		{"a failed primary", failed, 30 * time.Second, HasEvent(api.EventFailoverStarted, "c1-2")},
		{"a primary that does not become writable", hanging, api.PrimaryLeaseTTL + 30*time.Second, All(HasCode("PrimaryFailed"), HasPhase(api.PhaseFailingOver, api.ReasonLeaseHeld, "45 s"))},
		{"a switchover", switching, time.Minute, HasEvent(api.EventSwitchoverAborted, "maxSwitchoverDelay (60 s)")},
		{"a failover", promoting, election.NoticeTimeout, HasEvent(api.EventFailoverStarted, "cannot reach the API server")},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := tc.world()
			begun := w.Decide()
			w.Apply(begun)
			w.Now = Now.Add(tc.after - time.Millisecond)
			early := w.Decide()
			if tc.check(early) == nil {
				t.Errorf("too early: %q, %s", Events(early), early.Status.PhaseReason)
			}
			if again := w.Apply(early).Decide(); !equality.Semantic.DeepEqual(early.Status, again.Status) {
				t.Errorf("it is written again:\n%s", cmp.Diff(early.Status, again.Status))
			}
			w.Now = Now.Add(tc.after)
			Want(t, w.Decide(), tc.check)
		})
	}
}

// Elections use the last recorded GTID sets. Those must not be hours old because a clock was ahead.
func TestGTIDSetsRecordedInTheFutureAreRecordedAgain(t *testing.T) {
	w := Healthy()
	w.Cluster.Status.GTIDExecutedUpdatedAt = &metav1.Time{Time: Now.Add(5 * time.Hour)}
	w.Cluster.Status.Failback = &api.FailbackStatus{EndedAt: metav1.NewTime(Now.Add(5 * time.Hour))}
	d := w.Decide()
	if at := d.Status.GTIDExecutedUpdatedAt; at == nil || at.After(Now) {
		t.Errorf("recorded at %s", at)
	}
	w.Apply(d)
	for i := 1; i <= 3; i++ {
		w.Holds(i, "1:1-200", "")
	}
	w.Now = Now.Add(time.Minute)
	if got := w.Decide().Status.GTIDExecutedByInstance["c1-1"]; got != GTIDs("1:1-200").String() {
		t.Errorf("a minute later the record is %s", got)
	}
}
