package decide_test

import (
	"strings"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

// byDefault leaves semi-sync to the default, under this release's managers.
func byDefault(w *World, effective int32) *World {
	w.SemiSync(effective, api.DurabilityRequired)
	w.Cluster.Spec.MinSyncReplicas, w.Cluster.Spec.MySQL.SemiSync = 0, &api.SemiSyncConfiguration{DataDurability: api.DurabilityPreferred}
	w.Cluster.Status.ManagerProtocol, w.Cluster.Status.SemiSync.Active = protocol.Version, effective > 0
	for n := range w.Instances {
		if r := w.Instances[n].Report; r != nil {
			r.Protocol = protocol.Version
		}
	}
	return w
}

func TestAClusterIsDegradedWhileItsPrimaryIsAlone(t *testing.T) {
	for effective, want := range []api.Phase{api.PhaseDegraded, api.PhaseReady} {
		if s := byDefault(Healthy(), int32(effective)).Decide().Status; s.Phase != want {
			t.Errorf("with the count %d, the phase is %s (%s), want %s", effective, s.Phase, s.PhaseReason, want)
		}
	}
}

func TestAFailoverThatMayLoseACommitNeedsTheUsersWord(t *testing.T) {
	risks := map[string]func() *World{
		"the primary was alone":   func() *World { return byDefault(FailedPrimary(), 0) },
		"an acker is unreachable": func() *World { return byDefault(FailedPrimary(), 1).UnreachableFor(3, time.Hour) },
		"preferred, and an acker is unreachable": func() *World {
			w := byDefault(FailedPrimary(), 1).UnreachableFor(3, time.Hour)
			w.Cluster.Spec.MinSyncReplicas, w.Cluster.Spec.MySQL.SemiSync.Enabled = 1, new(true)
			return w
		},
	}
	for name, world := range risks {
		w := world()
		if s := w.Decide().Status; s.Phase != api.PhaseBlocked || s.LastElection.Winner != "" || !strings.Contains(s.PhaseReason, "accept-loss") {
			t.Errorf("%s: got %s (%s), want a blocked failover that names accept-loss", name, s.Phase, s.PhaseReason)
		}
		if s := world().AcceptingLoss().Decide().Status; s.LastElection.Winner != "c1-2" {
			t.Errorf("%s, with a loss limit: got %s (%s), want c1-2 to be promoted", name, s.Phase, s.PhaseReason)
		}
	}
}

func TestTheManagersProtocolRisesOnceEveryPodHasReportedIt(t *testing.T) {
	for name, tc := range map[string]struct {
		given        func(*World)
		stored, want int32
	}{
		"all are new":                    {func(*World) {}, 0, protocol.Version},
		"one is old":                     {func(w *World) { w.Inst(2).Report.Protocol = 0 }, 0, 0},
		"one may be old":                 {func(w *World) { w.UnreachableFor(2, time.Second) }, 0, 0},
		"one that was new does not talk": {func(w *World) { w.UnreachableFor(2, time.Second) }, protocol.Version, protocol.Version},
	} {
		w := byDefault(Healthy(), 1)
		w.Cluster.Status.ManagerProtocol = tc.stored
		tc.given(w)
		if got := w.Decide().Status.ManagerProtocol; got != tc.want {
			t.Errorf("%s: got %d, want %d", name, got, tc.want)
		}
	}
}
