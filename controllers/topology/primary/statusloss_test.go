package primary_test

import (
	"slices"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/failover"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// split is a Cluster whose status was lost, and in which two instances each hold a transaction that the other lacks.
func split() *World { return StatusLost().Holds(2, "1:1-100, 2:1", "").Holds(3, "1:1-100, 3:1", "") }

func TestLostStatusIsRestoredIfTheInstancesProveThePrimary(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*World)
		to     string
		check  Check
	}{
		{"all hold the same", func(*World) {}, "c1-1", All(HasCause(api.CauseStatusLost), HasEvent(api.EventFailoverStarted, "c1-1"))},
		{"all hold the same, one is preferred", func(w *World) { w.Prefer("c1-3") }, "c1-3", nil},
		{"the last holder of the Lease holds all", func(w *World) {
			w.Holds(2, "1:1-101", "")
			w.Lease.Holder, w.Lease.Unchanged = "c1-2/x", api.PrimaryLeaseTTL
		}, "c1-2", nil},
		{"the last holder of the Lease holds all, and cannot write", func(w *World) {
			w.Holds(2, "1:1-101", "").DiskSpace(0, 2)
			w.Lease.Holder, w.Lease.Unchanged = "c1-2/x", api.PrimaryLeaseTTL
		}, "", HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "c1-2 cannot write: its data volume is full")},
		{"another holds more than the last holder", func(w *World) {
			w.Holds(2, "1:1-100, 2:1", "")
			w.Lease.Holder, w.Lease.Unchanged = "c1-1/x", api.PrimaryLeaseTTL
		}, "", HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "hold different transactions")},
		{"one holds more, without explanation", func(w *World) { w.Holds(3, "1:1-100, 3:1", "") }, "", HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "hold different transactions")},
		{"what was received counts", func(w *World) { w.Holds(3, "1:1-90", "1:91-100") }, "c1-1", nil},
		{"one is unreachable", func(w *World) { w.Unreachable(3) }, "", HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "c1-3 is unreachable")},
		{"one is still writable", func(w *World) { w.Inst(2).Report.MySQL.ReadOnly, w.Inst(2).Report.MySQL.SuperReadOnly = false, false }, "", HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "c1-2 is still writable")},
		{"the lease is held", func(w *World) { w.Lease.Holder = "c1-1/pod-1" }, "", HasPhase(api.PhaseBlocked, api.ReasonLeaseHeld)},
		{"a volume is of an earlier Cluster", func(w *World) { w.Inst(3).Volumes[0].Ours = false }, "", HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "PVCs of an earlier Cluster")},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := StatusLost()
			tc.change(w)
			d := w.Decide()
			tr := d.Status.PrimaryTransition
			if (tr == nil) != (tc.to == "") || tr != nil && (tr.To != tc.to || tr.Kind != api.TransitionFailover || tr.Generation != 1) {
				t.Errorf("transition %+v: %s", tr, d.Status.PhaseReason)
			}
			Want(t, d, tc.check)
		})
	}
}

func TestLostStatusRecreatesThePodsAndContinuesTheGeneration(t *testing.T) {
	w := StatusLost().LosePod(1).LosePod(2).LosePod(3)
	w.Cluster.Status.CurrentPrimaryGeneration = 7
	d := w.Decide()
	WantActions(t, d, "create Pod c1-1", "create Pod c1-2", "create Pod c1-3")
	Want(t, d, HasMessage("c1-1 is unreachable"))
	w = StatusLost()
	w.Cluster.Status.CurrentPrimaryGeneration = 7
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.Generation != 8 {
		t.Errorf("transition %+v", tr)
	}
}

func TestFailedPromotionAfterALostStatusIsDecidedAgain(t *testing.T) {
	w := StatusLost()
	w.Apply(w.Decide())
	w.Inst(1).Report.Role.PromotionRefused, w.Inst(1).Report.Role.PromotionRefusedAttempt = "c1-2 holds more", w.Cluster.Status.PrimaryTransition.Attempt
	w.Now = w.Now.Add(failover.ReelectionDelay)
	d := w.Decide()
	if d.Status.PrimaryTransition != nil {
		t.Fatalf("transition %+v", d.Status.PrimaryTransition)
	}
	w.Apply(d).Holds(2, "1:1-101", "")
	Want(t, w.Decide(), HasMessage("hold different transactions"))
}

func TestLosingAVolumeWithTheStatusCreatesNoEmptyPrimary(t *testing.T) {
	w := StatusLost().Unreachable(3)
	w.Apply(w.Decide())
	for name, change := range map[string]func(*snapshot.Volume){
		"it is being deleted": func(v *snapshot.Volume) { v.Terminating = true },
		"it is another's":     func(v *snapshot.Volume) { v.Ours = false },
	} {
		w.Inst(2).Volumes = []snapshot.Volume{{Name: "c1-2", Ours: true}}
		change(&w.Inst(2).Volumes[0])
		d := w.Decide()
		if d.Status.PrimaryTransition != nil || d.Status.Phase != api.PhaseBlocked {
			t.Errorf("%s: transition %+v, phase %s", name, d.Status.PrimaryTransition, d.Status.Phase)
		}
	}
}

func TestLostStatusIsDecidedOnlyOnFreshReports(t *testing.T) {
	w := StatusLost()
	w.Fresh = false
	if d := w.Decide(); !d.Refresh {
		t.Errorf("decided on stale reports: %+v", d.Status.PrimaryTransition)
	}
}

func TestAcceptedLossResolvesALostStatus(t *testing.T) {
	w := split()
	Want(t, w.Decide(), HasMessage("hold different transactions; kubectl cnmsql accept-loss c1 INSTANCE"))
	l, problem := decide.LossOf(w.Snapshot, "c1-2")
	if problem != "" || !l.Lost.Equal(GTIDs("3:1")) {
		t.Fatalf("%+v: %s", l, problem)
	}
	d := w.AcceptLoss("c1-2", "3:1").Decide()
	Want(t, d, HasEvent(api.EventDiverged, "c1-3", "c1-2"))
	// Until c1-2 has recorded its promotion, it needs the mark to pass its own comparison with its peers.
	for range 3 {
		tr, marks := d.Status.PrimaryTransition, d.Status.Divergence
		if tr == nil || tr.To != "c1-2" || tr.Cause != api.CauseAcceptedLoss || tr.Generation != 1 {
			t.Fatalf("transition %+v: %s", tr, d.Status.PhaseReason)
		}
		if len(marks) != 1 || marks[0].Instance != "c1-3" || marks[0].GTIDSet != GTIDs("3:1").String() {
			t.Fatalf("marks %+v", marks)
		}
		d = w.Apply(d).Decide()
	}
	if _, there := w.Cluster.Annotations[api.AnnotationAcceptLoss]; there {
		t.Error("the annotation was not removed, and would apply again")
	}
	w.Cluster.Status.PrimaryTransition.Generation = 4 // the generation that the promotion below records
	if got := w.RecordPromotion().MakeWritable().Decide().Status.DivergedInstances; len(got) != 1 || got[0] != "c1-3" {
		t.Errorf("after the promotion: diverged %v", got)
	}
}

func TestAcceptedLossAfterALostStatusRequiresThatNoInstanceCanWrite(t *testing.T) {
	const waits, followed, refused = "waits", "followed", "refused"
	for _, tc := range []struct {
		name   string
		change func(*World)
		ends   string
		check  Check
	}{
		{"a manager reports that its server is down", func(w *World) { w.Crash(1) }, followed, HasEvent(api.EventLossAccepted)},
		{"more would be lost", func(w *World) { w.Holds(1, "1:1-101", "") }, refused, HasEvent(api.EventAcceptLossRefused, "the loss would exceed the accepted set")},
		{"a server that is down was recorded with more", func(w *World) {
			st := &w.Crash(1).Cluster.Status
			st.InstanceNames, st.GTIDExecutedByInstance = []string{"c1-1", "c1-2", "c1-3"}, map[string]string{"c1-1": GTIDs("1:1-101").String()}
		}, refused, HasEvent(api.EventAcceptLossRefused, "the loss would exceed the accepted set")},
		{"one is writable on its peers' lease confirmations", func(w *World) {
			w.Lease.Holder, w.Lease.Unchanged = "c1-1/pod-1", api.PrimaryLeaseTTL
			w.Inst(1).Report.MySQL.ReadOnly, w.Inst(1).Report.MySQL.SuperReadOnly = false, false
			for n := range w.Instances {
				w.Instances[n].Report.Lease.Vouching = true
			}
		}, refused, HasEvent(api.EventAcceptLossRefused, "fence it")},
		{"a PVC is being deleted", func(w *World) { w.Inst(1).Volumes[0].Terminating = true }, refused, All(HasEvent(api.EventAcceptLossRefused), HasMessage("being deleted (c1-1); a PVC is removed after its Pod"))},
		{"one is unreachable", func(w *World) { w.Unreachable(1) }, refused, HasEvent(api.EventAcceptLossRefused, "c1-1 is unreachable and may still be a writable primary")},
		{"one has no Pod", func(w *World) { w.LosePod(1) }, refused, HasEvent(api.EventAcceptLossRefused, "c1-1 is unreachable and may still be")},
		{"a server hangs", func(w *World) { w.Hang(1) }, refused, HasEvent(api.EventAcceptLossRefused, "c1-1 is unreachable and may still be")},
		{"one is writable", func(w *World) { w.Inst(1).Report.MySQL.ReadOnly, w.Inst(1).Report.MySQL.SuperReadOnly = false, false }, refused, HasEvent(api.EventAcceptLossRefused, "it becomes read-only within a minute")},
		{"it cannot write", func(w *World) { w.DiskSpace(0, 2) }, refused, HasEvent(api.EventAcceptLossRefused, "c1-2 cannot write")},
		{"a volume is another's", func(w *World) { w.Inst(3).Volumes[0].Ours = false }, refused, HasEvent(api.EventAcceptLossRefused, "do not belong to this Cluster")},
		{"the lease is held", func(w *World) { w.Lease.Holder = "c1-1/pod-1" }, waits, HasPhase(api.PhaseBlocked, api.ReasonLeaseHeld)},
		{"the reports are stale", func(w *World) { w.Fresh = false }, waits, nil},
		{"all confirm the lease of a holder that has lost its volume", func(w *World) {
			w.Lease.Holder, w.Lease.Unchanged = "c1-4/pod-4", api.PrimaryLeaseTTL
			for n := range w.Instances {
				w.Instances[n].Report.Lease.Vouching = true
			}
		}, waits, HasPhase(api.PhaseBlocked, api.ReasonLeaseHeld, "no peer confirms it")},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := split().AcceptLoss("c1-2", "3:1")
			tc.change(w)
			d := w.Decide()
			Want(t, d, tc.check)
			cleared := slices.Contains(Actions(d), "clear accept-loss c1")
			if tr := d.Status.PrimaryTransition; (tr != nil) != (tc.ends == followed) || cleared == (tc.ends == waits) {
				t.Errorf("transition %+v, actions %q", tr, Actions(d))
			}
		})
	}
}

func TestMarksAreClearedIfThePromotionAfterALostStatusFails(t *testing.T) {
	w := split().AcceptLoss("c1-2", "3:1")
	w.Apply(w.Decide()).LosePod(2)
	if st := w.Decide().Status; st.PrimaryTransition != nil || len(st.DivergedInstances) > 0 {
		t.Errorf("transition %+v, diverged %v", st.PrimaryTransition, st.DivergedInstances)
	}
}

func TestLostStatusDoesNotCompareMariaDBPositionsByNumber(t *testing.T) {
	for fork, want := range map[string]string{"0-1-100": "c1-1", "0-2-60": ""} {
		w := MariaDB().Detached(2, fork).ExpireLease()
		w.Inst(1).Report.MySQL.ReadOnly, w.Inst(1).Report.MySQL.SuperReadOnly = true, true
		for n := range w.Instances {
			w.Instances[n].Volumes[0].Ours = true
		}
		w.Cluster.Status = api.ClusterStatus{}
		if d := w.DecideResolved(t); d.Status.TargetPrimary != want {
			t.Errorf("c1-2 at %s: promotes %q: %s", fork, d.Status.TargetPrimary, d.Status.PhaseReason)
		}
	}
}

func TestLostStatusBlocksIfThePrimaryIsGoneAndARelayLogWasLost(t *testing.T) {
	for lost, want := range map[bool]string{false: "c1-2", true: ""} {
		w := MariaDB().LosePod(1).ExpireLease()
		w.Instances = w.Instances[1:]
		for n := range w.Instances {
			w.Instances[n].Volumes[0].Ours = true
		}
		w.Inst(3).Report.MySQL.RelayLogLost, w.Cluster.Status = lost, api.ClusterStatus{}
		if d := w.DecideResolved(t); d.Status.TargetPrimary != want {
			t.Errorf("lost %t: promotes %q: %s", lost, d.Status.TargetPrimary, d.Status.PhaseReason)
		}
	}
}

// Only one Pod at a time can use the volume.
func TestLeaseKeptByAFormerPodOfTheOnlyInstanceIsFree(t *testing.T) {
	alone := func() *World {
		w := StatusLost()
		w.Instances = w.Instances[:1]
		w.Cluster.Spec.Instances = 1
		w.Lease = snapshot.Lease{Known: true, Holder: "c1-1/former", Kept: true}
		return w
	}
	if d := alone().Decide(); d.Status.PrimaryTransition == nil || d.Status.PrimaryTransition.To != "c1-1" {
		t.Errorf("transition %+v: %s", d.Status.PrimaryTransition, d.Status.PhaseReason)
	}
	w := alone()
	w.Lease.Holder = "c1-1/pod-1"
	if d := w.Decide(); d.Status.PrimaryTransition != nil {
		t.Errorf("the current Pod holds the lease: %+v", d.Status.PrimaryTransition)
	}
}
