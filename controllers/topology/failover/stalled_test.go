package failover_test

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func TestStalledPrimaryIsStoppedIfAReplicaCanTakeOver(t *testing.T) {
	hung := func(hang protocol.Hang) *World {
		w := Healthy().ReportHang(1, hang)
		FailingFor(w, 10*time.Second)
		return w
	}
	edit := func(w *World, change func(*World)) *World { change(w); return w }
	for name, tc := range map[string]struct {
		w     *World
		stops bool
	}{
		"a stopped process":                   {hung(protocol.HangStopped), true},
		"a stalled disk":                      {hung(protocol.HangDisk), true},
		"commits that no replica has":         {hung(protocol.HangCommits).Holds(1, "1:1-105", ""), true},
		"a brief hang, fenced by the lease":   {Healthy().ReportHang(1, protocol.HangDisk), false},
		"the same, by acknowledgements":       {Revocable(1).ReportHang(1, protocol.HangDisk), true},
		"every disk stalls":                   {hung(protocol.HangDisk).ReportHang(2, protocol.HangDisk).ReportHang(3, protocol.HangDisk), false},
		"the cooldown":                        {hung(protocol.HangStopped).Cooldown(time.Hour, 0).LastFailover(time.Minute, 3), false},
		"failoverDelay":                       {edit(Isolated(), func(w *World) { w.Cluster.Spec.FailoverDelay = 30 }), false},
		"a partition from the replicas":       {Isolated(), true},
		"and from the operator":               {edit(Isolated().Unreachable(1), func(w *World) { w.Lease.Unchanged = time.Second }), true},
		"and from the API server":             {edit(Isolated().Unreachable(1), func(w *World) { w.Lease.Unchanged = 8 * time.Second }), false},
		"one replica reaches it":              {edit(Isolated(), func(w *World) { w.Inst(3).Report.Partition = nil }), false},
		"one replica may be on its side":      {Isolated().Unreachable(3), false},
		"it commits without acknowledgements": {Isolated().Lapse(3, "1:1-105"), false},
		"its semi-sync timeout may expire":    {edit(Isolated(), func(w *World) { w.Cluster.Spec.MySQL.SemiSync.TimeoutMillis = 10_000 }), false},
		"its Pod has a new address":           {edit(Isolated(), func(w *World) { w.Inst(1).Report.Server.Since = Now.Add(-10 * time.Second) }), false},
		"its clock was set back":              {edit(Isolated(), func(w *World) { w.Inst(1).Report.ReadAt = Now.Add(-2 * time.Hour) }), true},
		"the replicas do not reach each other": {edit(Isolated(), func(w *World) {
			w.Inst(2).Report.Partition.Reaches, w.Inst(3).Report.Partition.Reaches = nil, nil
		}), false},
	} {
		t.Run(name, func(t *testing.T) {
			d := tc.w.Decide()
			tr := d.Status.PrimaryTransition
			if (tr != nil) != tc.stops || tr != nil && (tr.Kind != api.TransitionFailover || tr.To != "") {
				t.Errorf("transition %+v: %s: %s", tr, d.Code, d.Status.PhaseReason)
			}
		})
	}
}

func TestIsolatedPrimaryIsReplacedOnceItsLeaseIsFree(t *testing.T) {
	w := Isolated().Holds(1, "1:1-105", "")
	w.Apply(w.Decide())
	Want(t, w.Decide(), HasCode("FailoverRunning"), HasPhase(api.PhaseFailingOver, api.ReasonLeaseHeld))
	w.StepDown("1:1-105").Fresh = true
	WantTarget(t, w.Decide(), "c1-2")
}

func TestPrimaryThatRecoversBeforeItStopsStays(t *testing.T) {
	w := Isolated()
	w.Apply(w.Decide())
	w.Inst(2).Report.Partition = nil
	Want(t, w.Decide(), HasEvent(api.EventPrimaryRecovered))
}

func TestBusyPrimaryKeepsItsPodAndItsClients(t *testing.T) {
	w := Healthy().Hang(1)
	FailingFor(w, 5*time.Minute)
	w.Inst(1).Report.Server.Busy, w.Inst(1).Report.Lease.Held = true, true
	d := w.Decide()
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonPrimaryUnreachable))
	WantActions(t, d)

	w.Apply(d).ReportHang(1, protocol.HangDisk).Inst(1).Report.Server.Busy = false
	if d = w.Decide(); d.Status.PrimaryTransition != nil || HasAction(d, plan.DeletePod) {
		t.Errorf("a brief hang after a busy time: %s", d.Status.PhaseReason)
	}
}

func TestHungOnlyInstanceIsReportedAsHung(t *testing.T) {
	w := FailedOnlyInstance()
	w.Inst(1).Report.Server = protocol.Server{State: protocol.ServerRunning, Hang: protocol.HangStopped}
	Want(t, w.Decide(), HasPhase(api.PhaseDegraded, api.ReasonServerHung), HasEvent(api.ReasonServerHung))
}

func TestHungOnlyInstanceIsRestartedOnRequest(t *testing.T) {
	w := FailedOnlyInstance().Annotate(api.AnnotationRestart, api.FormatRestart(nil, "2026-01-01T00:00:00Z"))
	w.Inst(1).Report.Server = protocol.Server{State: protocol.ServerRunning, Hang: protocol.HangStopped}
	if d := w.Decide(); !HasAction(d, plan.DeletePod) {
		t.Errorf("%v: %s", Actions(d), d.Status.PhaseReason)
	}
}
