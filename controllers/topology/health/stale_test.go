package health_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func behind(w *World, n int, d time.Duration) *World { return w.Lag(n, d).Backlog(n, d) }

func TestWhichReplicaIsStale(t *testing.T) {
	stopped := func(healthyFor time.Duration) func(*World) {
		return func(w *World) {
			w.Lag(2, time.Minute).Inst(2).Report.MySQL.Replication.SecondsBehind = nil
			w.Cluster.Status.PrimaryHealthySince = &metav1.MicroTime{Time: Now.Add(-healthyFor)}
		}
	}
	for _, tc := range []struct {
		name      string
		was, want bool
		change    func(*World)
	}{
		{"31 s behind", false, true, func(w *World) { behind(w, 2, 31*time.Second) }},
		{"29 s behind", false, false, func(w *World) { behind(w, 2, 29*time.Second) }},
		{"behind, without a heartbeat", false, true, func(w *World) { w.Backlog(2, time.Minute) }},
		{"its clock is fast, or the primary paused", false, false, func(w *World) { w.Lag(2, time.Hour) }},
		{"it has just received a long transaction", false, false, func(w *World) { w.Lag(2, time.Second).Backlog(2, time.Hour) }},
		{"its applier is paused", false, true, stopped(time.Hour)},
		{"it connects to a new primary", false, false, stopped(time.Second)},
		{"the primary cannot commit", false, false, func(w *World) {
			behind(w, 2, time.Minute).Inst(1).Report.Heartbeat = &protocol.Heartbeat{WaitingMillis: 60_000}
		}},
		{"maxReadyLag is written", true, false, func(w *World) { behind(w.MaxReadyLag(time.Hour), 2, time.Minute) }},
		{"it has come within 29 s", true, true, func(w *World) { behind(w, 2, 29*time.Second) }},
		{"it has come within 10 s", true, false, func(w *World) { behind(w, 2, 10*time.Second) }},
		{"it has caught up, and its clock is fast", true, false, func(w *World) { w.Lag(2, time.Hour) }},
		{"it has applied the little that it received", true, true, func(w *World) { w.Lag(2, time.Hour).Holds(2, "1:1-50", "1:1-50") }},
		{"the operator has just started", true, true, func(w *World) { w.Inst(2).Report, w.Inst(2).Asked = nil, false }},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := Healthy()
			w.Settle()
			if tc.was {
				w.Cluster.Status.StaleReplicas = []string{"c1-2"}
			}
			tc.change(w)
			if got := w.Decide().Status.StaleReplicas; slices.Equal(got, []string{"c1-2"}) != tc.want {
				t.Errorf("stale replicas are %v, want c1-2 listed: %t", got, tc.want)
			}
		})
	}
}

func TestClusterIsDegradedOnlyWhileEveryReplicaIsStale(t *testing.T) {
	w := behind(Healthy(), 2, time.Minute)
	if c := Condition(w.Decide(), api.ConditionDegraded); c.Status != metav1.ConditionFalse {
		t.Errorf("with a current replica, Degraded is %+v", c)
	}
	d := behind(w, 3, time.Minute).Decide()
	if c := Condition(d, api.ConditionDegraded); c.Reason != api.ReasonReplicasStale || !strings.Contains(c.Message, "c1-2") || !strings.Contains(c.Message, "c1-3") {
		t.Errorf("Degraded is %+v, want it to name both replicas", c)
	}
	if c := Condition(d, api.ConditionReady); c.Status != metav1.ConditionTrue {
		t.Errorf("Ready is %+v, want True", c)
	}
	WantActions(t, d)
	w.Commit(d)
	if next := behind(w, 3, 2*time.Minute).Decide(); !equality.Semantic.DeepEqual(next.Status, d.Status) {
		t.Errorf("a growing lag changed the status at once: %s", next.Status.PhaseReason)
	}
}

func TestGrowingLagIsJudgedWhenItReachesTheLimit(t *testing.T) {
	if after := behind(Healthy(), 2, 20*time.Second).Decide().Recheck; after > 11*time.Second {
		t.Errorf("20 s behind, the next pass is in %s, want at most 11 s", after)
	}
}
