package health_test

import (
	"strings"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func TestReplicaBeyondMaxReadyLagIsNamed(t *testing.T) {
	for _, tc := range []struct {
		name  string
		world func() *World
		names bool
	}{
		{"beyond the limit", func() *World { return Healthy().MaxReadyLag(30*time.Second).Lag(2, time.Hour) }, true},
		{"the lag is unknown", func() *World { return Healthy().MaxReadyLag(30*time.Second).Lag(2, -1) }, true},
		{"within the limit, and not Ready for another reason", func() *World { return Healthy().MaxReadyLag(30*time.Second).Lag(2, time.Second) }, false},
		{"no limit", func() *World { return Healthy().Lag(2, time.Hour) }, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := tc.world()
			w.Inst(2).Pod.Ready = false
			d := w.Decide()
			if got := strings.Contains(d.Status.PhaseReason, "behind maxReadyLag: c1-2"); got != tc.names || d.Status.Phase != api.PhaseDegraded {
				t.Errorf("%s: %s", d.Status.Phase, d.Status.PhaseReason)
			}
			if c := Condition(d, api.ConditionReady); (c.Reason == api.ReasonBehindMaxReadyLag) != tc.names {
				t.Errorf("reason %s", c.Reason)
			}
		})
	}
	// The message would send the user to the replica, but the cause is on the primary.
	w := Healthy().MaxReadyLag(30*time.Second).Lag(2, time.Hour)
	w.Inst(1).Report.Heartbeat, w.Inst(2).Pod.Ready = &protocol.Heartbeat{WaitingMillis: 5000}, false
	w.Inst(1).Report.MySQL.SemiSync.Waiting = 1
	Want(t, w.Decide(), HasPhase(api.PhaseDegraded, api.ReasonSemiSyncStalled, "maxReadyLag: c1-2, because heartbeat writes stop"))
	// The kubelet has not probed yet.
	if d := Healthy().MaxReadyLag(30*time.Second).Lag(2, time.Hour).Decide(); d.Status.Phase != api.PhaseReady {
		t.Errorf("%s: %s", d.Status.Phase, d.Status.PhaseReason)
	}
}
