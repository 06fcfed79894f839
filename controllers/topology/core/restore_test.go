package core

import (
	"slices"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/primary"
)

// forgotten is a Cluster whose status was wiped and whose instances, all read-only, have their own volumes.
func forgotten() *world {
	w := sound()
	for n := range w.Instances {
		w.Instances[n].Volumes[0].Ours = true
	}
	w.Cluster.Status = api.ClusterStatus{}
	w.i(1).Report.MySQL.ReadOnly, w.i(1).Report.MySQL.SuperReadOnly = true, true
	w.Lease = Lease{Known: true}
	w.Fresh = true
	return w
}

func TestLostStatusIsRestoredIfTheInstancesProveThePrimary(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*world)
		to     string
		check  Check
	}{
		{"all hold the same", func(*world) {}, "c1-1", All(HasCause(api.CauseStatusLost), HasEvent(api.EventFailoverStarted, "c1-1"))},
		{"all hold the same, one is preferred", func(w *world) { w.prefer("c1-3") }, "c1-3", nil},
		{"the last holder of the Lease holds all", func(w *world) {
			w.held(2, "1:1-101", "")
			w.Lease.Holder, w.Lease.Unchanged = "c1-2/x", api.PrimaryLeaseTTL
		}, "c1-2", nil},
		{"the last holder of the Lease holds all, and cannot write", func(w *world) {
			w.held(2, "1:1-101", "").room(0, 2)
			w.Lease.Holder, w.Lease.Unchanged = "c1-2/x", api.PrimaryLeaseTTL
		}, "", HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "c1-2 cannot write: its data volume is full")},
		{"another holds more than the last holder", func(w *world) {
			w.held(2, "1:1-100, 2:1", "")
			w.Lease.Holder, w.Lease.Unchanged = "c1-1/x", api.PrimaryLeaseTTL
		}, "", HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "hold different transactions")},
		{"one holds more, without explanation", func(w *world) { w.held(3, "1:1-100, 3:1", "") }, "", HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "hold different transactions")},
		{"what was received counts", func(w *world) { w.held(3, "1:1-90", "1:91-100") }, "c1-1", nil},
		{"one is unreachable", func(w *world) { w.silence(3) }, "", HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "c1-3 is unreachable")},
		{"one is still writable", func(w *world) { w.i(2).Report.MySQL.ReadOnly, w.i(2).Report.MySQL.SuperReadOnly = false, false }, "", HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "c1-2 is still writable")},
		{"the lease is held", func(w *world) { w.Lease.Holder = "c1-1/pod-1" }, "", HasPhase(api.PhaseBlocked, api.ReasonLeaseHeld)},
		{"a volume is of an earlier Cluster", func(w *world) { w.i(3).Volumes[0].Ours = false }, "", HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "PVCs of an earlier Cluster")},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := forgotten()
			tc.change(w)
			d := Decide(w.Snapshot)
			tr := d.Status.PrimaryTransition
			if (tr == nil) != (tc.to == "") || tr != nil && (tr.To != tc.to || tr.Kind != api.TransitionFailover || tr.Generation != 1) {
				t.Errorf("transition %+v: %s", tr, d.Status.PhaseReason)
			}
			Want(t, d, tc.check)
		})
	}
}

func TestLostStatusRecreatesThePodsAndContinuesTheGeneration(t *testing.T) {
	w := forgotten().lose(1).lose(2).lose(3)
	w.Cluster.Status.CurrentPrimaryGeneration = 7
	d := Decide(w.Snapshot)
	does(t, d, "create Pod c1-1", "create Pod c1-2", "create Pod c1-3")
	Want(t, d, HasMessage("c1-1 is unreachable"))
	w = forgotten()
	w.Cluster.Status.CurrentPrimaryGeneration = 7
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.Generation != 8 {
		t.Errorf("transition %+v", tr)
	}
}

func TestFailedPromotionAfterALostStatusIsDecidedAgain(t *testing.T) {
	w := forgotten()
	w.then(Decide(w.Snapshot))
	w.i(1).Report.Role.PromotionRefused, w.i(1).Report.Role.PromotionRefusedAttempt = "c1-2 holds more", w.Cluster.Status.PrimaryTransition.Attempt
	w.Now = w.Now.Add(primary.ReelectionDelay)
	d := Decide(w.Snapshot)
	if d.Status.PrimaryTransition != nil {
		t.Fatalf("transition %+v", d.Status.PrimaryTransition)
	}
	w.then(d).held(2, "1:1-101", "")
	Want(t, Decide(w.Snapshot), HasMessage("hold different transactions"))
}

func TestLosingAVolumeWithTheStatusCreatesNoEmptyPrimary(t *testing.T) {
	w := forgotten().silence(3)
	w.then(Decide(w.Snapshot))
	for name, change := range map[string]func(*Volume){
		"it is being deleted": func(v *Volume) { v.Terminating = true },
		"it is another's":     func(v *Volume) { v.Ours = false },
	} {
		w.i(2).Volumes = []Volume{{Name: "c1-2", Ours: true}}
		change(&w.i(2).Volumes[0])
		d := Decide(w.Snapshot)
		if d.Status.PrimaryTransition != nil || d.Status.Phase != api.PhaseBlocked {
			t.Errorf("%s: transition %+v, phase %s", name, d.Status.PrimaryTransition, d.Status.Phase)
		}
	}
}

func TestLostStatusIsDecidedOnlyOnFreshReports(t *testing.T) {
	w := forgotten()
	w.Fresh = false
	if d := Decide(w.Snapshot); !d.Refresh {
		t.Errorf("decided on stale reports: %+v", d.Status.PrimaryTransition)
	}
}

// split is a Cluster whose status was lost, and in which two instances each hold a transaction that the other lacks.
func split() *world { return forgotten().held(2, "1:1-100, 2:1", "").held(3, "1:1-100, 3:1", "") }

func TestAcceptedLossResolvesALostStatus(t *testing.T) {
	w := split()
	Want(t, Decide(w.Snapshot), HasMessage("hold different transactions; kubectl cnmsql accept-loss c1 INSTANCE"))
	l, problem := LossOf(w.Snapshot, "c1-2")
	if problem != "" || !l.Lost.Equal(set("3:1")) {
		t.Fatalf("%+v: %s", l, problem)
	}
	d := Decide(w.accepting("c1-2", "3:1").Snapshot)
	Want(t, d, HasEvent(api.EventDiverged, "c1-3", "c1-2"))
	// Until c1-2 has recorded its promotion, it needs the mark to pass its own comparison with its peers.
	for range 3 {
		tr, marks := d.Status.PrimaryTransition, d.Status.Divergence
		if tr == nil || tr.To != "c1-2" || tr.Cause != api.CauseAcceptedLoss || tr.Generation != 1 {
			t.Fatalf("transition %+v: %s", tr, d.Status.PhaseReason)
		}
		if len(marks) != 1 || marks[0].Instance != "c1-3" || marks[0].GTIDSet != set("3:1").String() {
			t.Fatalf("marks %+v", marks)
		}
		d = Decide(w.then(d).Snapshot)
	}
	if _, there := w.Cluster.Annotations[api.AnnotationAcceptLoss]; there {
		t.Error("the annotation was not removed, and would apply again")
	}
	w.Cluster.Status.PrimaryTransition.Generation = 4 // the generation that the promotion below records
	if got := Decide(w.claimed().opened().Snapshot).Status.DivergedInstances; len(got) != 1 || got[0] != "c1-3" {
		t.Errorf("after the promotion: diverged %v", got)
	}
}

func TestAcceptedLossAfterALostStatusRequiresThatNoInstanceCanWrite(t *testing.T) {
	const waits, followed, refused = "waits", "followed", "refused"
	for _, tc := range []struct {
		name   string
		change func(*world)
		ends   string
		check  Check
	}{
		{"a manager reports that its server is down", func(w *world) { w.crash(1) }, followed, HasEvent(api.EventLossAccepted)},
		{"more would be lost", func(w *world) { w.held(1, "1:1-101", "") }, refused, HasEvent(api.EventAcceptLossRefused, "the loss would exceed the accepted set")},
		{"a server that is down was recorded with more", func(w *world) {
			st := &w.crash(1).Cluster.Status
			st.InstanceNames, st.GTIDExecutedByInstance = []string{"c1-1", "c1-2", "c1-3"}, map[string]string{"c1-1": set("1:1-101").String()}
		}, refused, HasEvent(api.EventAcceptLossRefused, "the loss would exceed the accepted set")},
		{"one is writable on its peers' lease confirmations", func(w *world) {
			w.Lease.Holder, w.Lease.Unchanged = "c1-1/pod-1", api.PrimaryLeaseTTL
			w.i(1).Report.MySQL.ReadOnly, w.i(1).Report.MySQL.SuperReadOnly = false, false
			for n := range w.Instances {
				w.Instances[n].Report.Lease.Vouching = true
			}
		}, refused, HasEvent(api.EventAcceptLossRefused, "fence it")},
		{"a PVC is being deleted", func(w *world) { w.i(1).Volumes[0].Terminating = true }, refused, All(HasEvent(api.EventAcceptLossRefused), HasMessage("being deleted (c1-1); a PVC is removed after its Pod"))},
		{"one is unreachable", func(w *world) { w.silence(1) }, refused, HasEvent(api.EventAcceptLossRefused, "c1-1 is unreachable and may still be a writable primary")},
		{"one has no Pod", func(w *world) { w.lose(1) }, refused, HasEvent(api.EventAcceptLossRefused, "c1-1 is unreachable and may still be")},
		{"a server hangs", func(w *world) { w.hang(1) }, refused, HasEvent(api.EventAcceptLossRefused, "c1-1 is unreachable and may still be")},
		{"one is writable", func(w *world) { w.i(1).Report.MySQL.ReadOnly, w.i(1).Report.MySQL.SuperReadOnly = false, false }, refused, HasEvent(api.EventAcceptLossRefused, "it becomes read-only within a minute")},
		{"it cannot write", func(w *world) { w.room(0, 2) }, refused, HasEvent(api.EventAcceptLossRefused, "c1-2 cannot write")},
		{"a volume is another's", func(w *world) { w.i(3).Volumes[0].Ours = false }, refused, HasEvent(api.EventAcceptLossRefused, "do not belong to this Cluster")},
		{"the lease is held", func(w *world) { w.Lease.Holder = "c1-1/pod-1" }, waits, HasPhase(api.PhaseBlocked, api.ReasonLeaseHeld)},
		{"the reports are stale", func(w *world) { w.Fresh = false }, waits, nil},
		{"all confirm the lease of a holder that has lost its volume", func(w *world) {
			w.Lease.Holder, w.Lease.Unchanged = "c1-4/pod-4", api.PrimaryLeaseTTL
			for n := range w.Instances {
				w.Instances[n].Report.Lease.Vouching = true
			}
		}, waits, HasPhase(api.PhaseBlocked, api.ReasonLeaseHeld, "no peer confirms it")},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := split().accepting("c1-2", "3:1")
			tc.change(w)
			d := Decide(w.Snapshot)
			Want(t, d, tc.check)
			cleared := slices.Contains(actions(d), "clear accept-loss c1")
			if tr := d.Status.PrimaryTransition; (tr != nil) != (tc.ends == followed) || cleared == (tc.ends == waits) {
				t.Errorf("transition %+v, actions %q", tr, actions(d))
			}
		})
	}
}

func TestMarksAreClearedIfThePromotionAfterALostStatusFails(t *testing.T) {
	w := split().accepting("c1-2", "3:1")
	w.then(Decide(w.Snapshot)).lose(2)
	if st := Decide(w.Snapshot).Status; st.PrimaryTransition != nil || len(st.DivergedInstances) > 0 {
		t.Errorf("transition %+v, diverged %v", st.PrimaryTransition, st.DivergedInstances)
	}
}
