package election_test

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestMaxTransactionsBehindLimitsTheLoss(t *testing.T) {
	far := func() *World { return FailedPrimary().Holds(2, "1:1-80", "").Holds(3, "1:1-79", "") }
	for _, tc := range []struct {
		name   string
		world  *World
		winner string
		check  Check
	}{
		{"no limit: the loss is reported", far(), "c1-2", All(IsMissing("c1-2", 20), HasVerdict("20"))},
		{"beyond the limit: each gap is reported", far().LoseAtMost(10), "",
			All(IsMissing("c1-2", 20), IsMissing("c1-3", 21), HasMessage("maxTransactionsBehind (10)"))},
		{"beyond the limit: the remedy is reported", far().LoseAtMost(10), "", HasMessage("c1-2 is the least behind; to accept losing 20 transactions, set failoverPolicy.maxTransactionsBehind to that")},
		{"exactly the limit", far().LoseAtMost(20), "c1-2", IsMissing("c1-2", 20)},
		{"nothing may be lost, and nothing is", FailedPrimary().LoseAtMost(0), "c1-2", IsMissing("c1-2", 0)},
		{"nothing may be lost, and one is", FailedPrimary().LoseAtMost(0).Holds(2, "1:1-99", "").Holds(3, "1:1-99", ""), "", IsMissing("c1-2", 1)},
		{"one is within the limit", far().LoseAtMost(10).Holds(3, "1:1-95", ""), "c1-3", IsMissing("c1-3", 5)},
		{"what was received and not applied is not lost", far().LoseAtMost(0).Holds(3, "1:1-60", "1:61-100"), "c1-3", IsMissing("c1-3", 0)},
		{"a gap in the middle counts by its size", far().LoseAtMost(1).Holds(2, "1:1-50:52-100", "").Holds(3, "1:1-50", ""), "c1-2", IsMissing("c1-2", 1)},
		{"unrecorded transactions do not offset missing ones", far().LoseAtMost(5).Holds(2, "1:1-80:101-200", ""), "", IsMissing("c1-2", 20)},
		{"the set at its promotion counts if nothing was recorded", func() *World {
			w := FailedPrimary().LoseAtMost(0).Holds(2, "1:1-40", "").Holds(3, "1:1-40", "")
			delete(w.Cluster.Status.GTIDExecutedByInstance, "c1-1")
			return w
		}(), "", IsMissing("c1-2", 10)},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := tc.world.Decide()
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
		world  *World
		winner string
	}{
		{"equals", FailedPrimary().Prefer("c1-3", "c1-2"), "c1-3"},
		{"equals, the first is gone", FailedPrimary().Prefer("c1-9", "c1-3"), "c1-3"},
		{"no candidate is preferred", FailedPrimary().Prefer("c1-1"), "c1-2"},
		{"another holds more", FailedPrimary().Prefer("c1-3").Holds(2, "1:1-101", ""), "c1-2"},
		{"equals, and the preferred has more to apply", FailedPrimary().Prefer("c1-3").Holds(2, "1:1-100", "").Holds(3, "1:1-50", "1:51-100"), "c1-3"},
		{"the preferred has diverged", FailedPrimary().Prefer("c1-3").Holds(3, "1:1-100, 3:1", ""), "c1-2"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := tc.world.Decide()
			if e := d.Status.LastElection; e == nil || e.Winner != tc.winner {
				t.Errorf("election %+v", e)
			}
		})
	}
}

func TestMaxReplicationLagLimitsTheWinner(t *testing.T) {
	const ago = 20 * time.Second // since the primary failed
	for _, tc := range []struct {
		name   string
		world  func(w *World) *World
		winner string
		text   string
	}{
		{"the Cluster is not degraded", func(w *World) *World { return w.Holds(2, "1:1-100", "").Holds(3, "1:1-100", "") }, "c1-2", ""},
		{"within the limit when the primary failed", func(w *World) *World { return w.Lag(2, ago+30*time.Second).Lag(3, time.Hour) }, "c1-2", ""},
		{
			"beyond it", func(w *World) *World { return w.Lag(2, ago+45*time.Second).Lag(3, time.Hour) }, "",
			"c1-2 is missing transactions and was 45s behind the primary at the failure, more than maxReplicationLag (30s)",
		},
		{
			"the operator's clock was set forward", func(w *World) *World {
				w.Cluster.Status.PrimaryFailingSince.Time = w.Now.Add(-time.Hour)
				return w.Lag(2, 65*time.Second).Lag(3, 65*time.Second)
			}, "", "c1-2 is missing transactions and was 1m5s behind",
		},
		{"the lag is unknown", func(w *World) *World { return w.Lag(2, -1) }, "", "no heartbeat to check its lag against maxReplicationLag (30s)"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := FailedPrimary().Holds(2, "1:1-90", "").Holds(3, "1:1-80", "")
			w.Cluster.Spec.FailoverPolicy.MaxReplicationLag = &metav1.Duration{Duration: 30 * time.Second}
			w.Cluster.Status.PrimaryFailingSince = new(metav1.NewMicroTime(w.Now.Add(-ago)))
			for n := 2; n <= 3; n++ {
				w.Inst(n).Age = 0
			}
			tc.world(w)
			d := w.Decide()
			winner := ""
			if tr := d.Status.PrimaryTransition; tr != nil {
				winner = tr.To
			}
			if winner != tc.winner || !strings.Contains(d.Status.LastElection.Verdict, tc.text) {
				t.Errorf("winner %q: %+v", winner, d.Status.LastElection)
			}
		})
	}
}

func TestMaxReadyLagDoesNotLimitAFailover(t *testing.T) {
	w := FailedPrimary().MaxReadyLag(30*time.Second).Lag(2, time.Hour).Lag(3, -1)
	w.Inst(2).Pod.Ready, w.Inst(3).Pod.Ready = false, false
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
		t.Errorf("transition %+v", tr)
	}
}

func TestElectionRecordsEachLagAndIgnoresSmallChanges(t *testing.T) {
	w := FailedPrimary().Holds(2, "1:1-90, 2:1", "").Holds(3, "1:1-80, 3:1", "").Lag(2, 40*time.Second).Lag(3, -1) // no instance is eligible
	w.Cluster.Status.PrimaryFailingSince = new(metav1.NewMicroTime(w.Now.Add(-10 * time.Second)))
	d := w.Decide()
	got := d.Status.LastElection.Candidates
	if len(got) != 2 || got[0].Lag == nil || got[0].Lag.Duration != 30*time.Second || got[1].Lag != nil {
		t.Fatalf("candidates %+v", got)
	}
	w.Apply(d).Lag(2, 46*time.Second)
	w.Now = w.Now.Add(5 * time.Second)
	if again := w.Decide().Status.LastElection; !equality.Semantic.DeepEqual(again, d.Status.LastElection) {
		t.Errorf("a little later: %+v", again)
	}
}
