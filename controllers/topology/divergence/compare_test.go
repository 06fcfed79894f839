package divergence_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/record"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func TestErrantTransactionsMarkAnInstanceWhetherOrNotItReplicates(t *testing.T) {
	// c1-2 has just replaced c1-1 as the primary.
	former := func() *World {
		w := SwitchingOver().StepDown("1:1-100").RecordPromotion().MakeWritable().Holds(2, "1:1-100, 2:1-50, 3:1-7", "").Holds(3, "1:1-100, 2:1-50, 3:1-7", "")
		w.Inst(1).Report.MySQL.Replication = nil
		return w
	}
	for _, tc := range []struct {
		name   string
		change func(*World)
		marked []string
	}{
		{"a former primary with nothing of its own", func(w *World) { w.Holds(1, "1:1-100", "") }, nil},
		{"a former primary that kept committing, and does not replicate", func(w *World) { w.Holds(1, "1:1-103", "") }, []string{"c1-1"}},
		{"transactions of earlier primaries that the primary holds are not errant", func(w *World) { w.Holds(1, "1:1-90, 3:1-7", "") }, nil},
		{"a replica that was read after the primary", func(w *World) { w.Holds(3, "1:1-100, 2:1-60, 3:1-7", "") }, nil},
		{"a replica of the wrong source with its own writes", func(w *World) {
			w.Holds(3, "1:1-100, 2:1-50, 3:1-8", "").Inst(3).Report.MySQL.Replication.SourceHost = "c1-1.shop.svc"
		}, []string{"c1-3"}},
		{"what was received and not applied counts", func(w *World) { w.Holds(3, "1:1-100, 2:1-50, 3:1-7", "1:101") }, []string{"c1-3"}},
		{"a replica that is far behind", func(w *World) { w.Holds(3, "1:1-80", "") }, nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := former()
			w.Holds(1, "1:1-100", "")
			tc.change(w)
			d := w.Decide()
			if !slices.Equal(d.Status.DivergedInstances, tc.marked) {
				t.Fatalf("marked %v, want %v", d.Status.DivergedInstances, tc.marked)
			}
			w.Apply(d)
			// The mark stays while no primary can disprove it.
			w.Unreachable(2)
			if got := w.Decide().Status.DivergedInstances; !slices.Equal(got, tc.marked) {
				t.Errorf("without a primary: %v", got)
			}
		})
	}
}

// A binary log that is replayed through the primary keeps the GTIDs of the server that wrote it.
func TestTransactionsFromThePrimaryAreNotErrantWhateverTheirUUID(t *testing.T) {
	replayed := func() *World {
		return Healthy().Holds(1, "1:1-100, 4:1-20", "").Holds(2, "1:1-100, 4:1-25", "1:90-100, 4:1-30").Holds(3, "1:1-100, 4:1-30", "1:90-100, 4:1-30")
	}
	w := replayed() // the replicas were read a moment later
	if got := w.Decide().Status.DivergedInstances; len(got) > 0 {
		t.Errorf("marked %v while the primary lives", got)
	}
	w.Crash(1).ExpireLease() // the primary's record has none of them
	d := w.Decide()
	if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-3" || len(d.Status.DivergedInstances) > 0 {
		t.Errorf("transition %+v, marked %v: %s", tr, d.Status.DivergedInstances, d.Status.PhaseReason)
	}
	// One replica has lost its received set. The other's shows that the primary sent these transactions.
	w = replayed().Holds(3, "1:1-100, 4:1-30", "").Crash(1).ExpireLease()
	if d := w.Decide(); d.Status.PrimaryTransition == nil || len(d.Status.DivergedInstances) > 0 {
		t.Errorf("marked %v: %s", d.Status.DivergedInstances, d.Status.PhaseReason)
	}
	// What came from another source was not the primary's.
	w = replayed()
	w.Inst(3).Report.MySQL.Replication.SourceUUID = UUIDs[1]
	if got := w.Decide().Status.DivergedInstances; !slices.Equal(got, []string{"c1-3"}) {
		t.Errorf("marked %v", got)
	}
}

// c1-3 has lost its received set.
func TestReplicaReadAfterThePrimaryIsComparedWithItsNextReport(t *testing.T) {
	for _, own := range []bool{false, true} {
		w := Healthy().Holds(3, "1:1-100, 4:1-5", "")
		w.Inst(3).Age = 0
		d := w.Decide()
		if len(d.Status.DivergedInstances) > 0 || d.Recheck > time.Second || !strings.Contains(d.Status.GTIDExecutedByInstance["c1-3"], UUIDs[3]) {
			t.Fatalf("marked %v, recheck after %s, recorded %v", d.Status.DivergedInstances, d.Recheck, d.Status.GTIDExecutedByInstance)
		}
		w.Apply(d).Cluster.Status.TargetPrimary = "c1-3"
		if s := w.Decide().Status; s.PrimaryTransition != nil || s.TargetPrimary != "c1-3" {
			t.Errorf("the switchover does not wait for the check: transition %+v, target %s", s.PrimaryTransition, s.TargetPrimary)
		}
		w.Cluster.Status.TargetPrimary = "c1-1"
		w.Now = w.Now.Add(3 * time.Second) // and is again read later than the primary
		if !own {
			w.Holds(1, "1:1-100, 4:1-5", "")
		}
		if got := w.Decide().Status.DivergedInstances; (len(got) > 0) != own {
			t.Errorf("its own %t: marked %v", own, got)
		}
	}
}

func TestDivergedInstanceIsNotElected(t *testing.T) {
	w := Healthy().Holds(2, "1:1-100, 2:1-3", "")
	w.Apply(w.Decide())
	w.Crash(1).ExpireLease()
	d := w.Decide()
	if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-3" || !slices.Equal(d.Status.DivergedInstances, []string{"c1-2"}) {
		t.Errorf("transition %+v, marked %v", tr, d.Status.DivergedInstances)
	}
	w.Unreachable(3)
	d = w.Decide()
	Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonNoSafeCandidate, "c1-2 holds transactions that the primary did not have"))
	if d.Status.Phase != api.PhaseBlocked || d.Status.PrimaryTransition != nil {
		t.Errorf("it alone is left: phase %s, transition %+v", d.Status.Phase, d.Status.PrimaryTransition)
	}
}

// The user had c1-1 promoted without what c1-3 had received from it.
func TestAcceptedLossStaysMarkedUntilThePrimaryHasIt(t *testing.T) {
	w := Healthy().Holds(3, "1:1-100, 4:1-3", "1:90-100, 4:1-3")
	w.Cluster.Status.Divergence = []api.Divergence{{Instance: "c1-3", GTIDSet: GTIDs("4:1-3").String(), Count: 3}}
	w.Cluster.Status.DivergedInstances = []string{"c1-3"}
	for _, own := range []string{"", ", 3:1"} {
		w.Holds(3, "1:1-100, 4:1-3"+own, "1:90-100, 4:1-3")
		if got := w.Decide().Status.Divergence; len(got) != 1 || got[0].GTIDSet != GTIDs("4:1-3"+own).String() {
			t.Errorf("marked %+v", got)
		}
	}
	w.Holds(1, "1:1-100, 4:1-3", "").Holds(3, "1:1-100, 4:1-3", "")
	if got := w.Decide().Status.Divergence; len(got) > 0 {
		t.Errorf("the primary has it: %+v", got)
	}
}

func TestDivergenceMarkLastsUntilThePrimaryDisprovesIt(t *testing.T) {
	w := Healthy().Holds(3, "1:1-100, 3:1-2", "")
	d := w.Decide()
	if got := d.Status.Divergence; len(got) != 1 || got[0].Instance != "c1-3" || got[0].Count != 2 {
		t.Fatalf("divergence %+v", got)
	}
	WantActions(t, d, `label Pod c1-3 "replica" false`)
	w.Apply(d)

	marked := func() *World { m := Healthy(); m.Cluster.Status = *w.Cluster.Status.DeepCopy(); return m }
	if d := marked().Unreachable(3).Decide(); len(d.Status.Divergence) != 1 {
		t.Error("the mark was cleared when the instance became unreachable")
	}
	if d := marked().Crash(1).ExpireLease().Decide(); len(d.Status.Divergence) != 1 || d.Status.PrimaryTransition == nil {
		t.Error("the mark was cleared when the primary failed")
	}

	w.Holds(3, "1:1-100", "")
	if d := w.Decide(); len(d.Status.Divergence) != 0 {
		t.Errorf("divergence %+v although the live primary holds it all", d.Status.Divergence)
	}
	// What the primary committed after it was read is no divergence.
	w.Holds(2, "1:1-105", "")
	if d := w.Decide(); len(d.Status.Divergence) != 0 {
		t.Errorf("divergence %+v of a replica that was read later", d.Status.Divergence)
	}
}

// c1-1 crashed with its transactions 101 to 103, which no replica received, and c1-2 was promoted. c1-1 comes back just
// as c1-2 fails, so there is no primary to compare with.
func TestDeadBranchOfAFormerPrimaryIsFoundWithoutALivePrimary(t *testing.T) {
	for name, held := range map[string]struct{ executed, received string }{"executed": {"1:1-103", ""}, "received and not applied": {"1:1-100", "1:101-103"}} {
		w := SwitchingOver().StepDown("1:1-100").RecordPromotion().MakeWritable().Holds(3, "1:1-100, 2:1-20", "")
		w.Holds(2, "1:1-100, 2:1-20", "")
		w.Apply(w.Decide())
		w.Now = w.Now.Add(record.Interval)
		w.Apply(w.Decide())
		following := *Healthy().Inst(2).Report.MySQL.Replication
		w.Inst(1).Report.MySQL.Replication = &following
		w.Holds(1, held.executed, held.received).Crash(2).ExpireLease()
		d := w.Decide()
		if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-3" || !slices.Equal(d.Status.DivergedInstances, []string{"c1-1"}) {
			t.Errorf("%s: transition %+v, diverged %v: %s", name, tr, d.Status.DivergedInstances, d.Status.PhaseReason)
		}
	}
}

func TestLivePrimaryIsNeverMarkedDiverged(t *testing.T) {
	// Its report is older than those of the others, and c1-3 comes back with transactions of its own.
	w := Healthy().Holds(1, "1:1-90", "").Holds(2, "1:1-108", "").Holds(3, "1:1-100, 3:1-4", "")
	w.Inst(1).Age = 2 * time.Second
	w.Apply(w.Decide())
	w.Now = w.Now.Add(4 * time.Second) // until the primary was read again, which is again before the others
	d := w.Decide()
	if !slices.Equal(d.Status.DivergedInstances, []string{"c1-3"}) || d.Status.PrimaryFailingSince != nil {
		t.Errorf("diverged %v, failing since %v", d.Status.DivergedInstances, d.Status.PrimaryFailingSince)
	}
	for _, a := range slices.Concat(d.First, d.Actions) {
		if a.Instance == "c1-1" {
			t.Errorf("the primary is touched: %q", a)
		}
	}
}

func TestDivergedFormerPrimaryIsReportedUnroutedAndKeepsItsData(t *testing.T) {
	w := FailingOver().OwnPVCs().RecordPromotion().MakeWritable()
	w.Follows(3, 2)
	w.Apply(w.Decide())
	r := w.Inst(1).Report
	r.Server, r.MySQL = protocol.Server{State: protocol.ServerRunning}, Healthy().StepDown("").Holds(1, "1:1-101", "").Inst(1).Report.MySQL
	for range 3 {
		d := w.Decide()
		Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonDiverged, "c1-1", GTIDs("1:101").String()))
		if !slices.Equal(d.Status.DivergedInstances, []string{"c1-1"}) || d.Status.PrimaryFailingSince != nil {
			t.Errorf("diverged %v, failing since %v", d.Status.DivergedInstances, d.Status.PrimaryFailingSince)
		}
		w.Apply(d)
		if i := w.Inst(1); i.Pod.Routable || i.Pod.Terminating || i.Volumes[0].Terminating {
			t.Errorf("Pod %+v, volumes %+v", i.Pod, i.Volumes)
		}
		if p := w.Inst(2).Pod; p.Role != api.RolePrimary || !p.Routable {
			t.Errorf("the primary's Pod: %+v", p)
		}
		w.Now = w.Now.Add(time.Hour)
	}
}

// c1-3 kept its connection settings while c1-1 was rewound and promoted again.
func TestRolledBackTransactionIsErrantAlthoughItIsInTheReceivedSet(t *testing.T) {
	w := Healthy().Holds(3, "1:1-100, 4:1", "1:90-100, 4:1")
	w.Cluster.Status.Rewinds = []api.RewindStatus{{Instance: "c1-1", GTIDSet: GTIDs("4:1").String()}}
	if got := w.Decide().Status.DivergedInstances; !slices.Equal(got, []string{"c1-3"}) {
		t.Errorf("marked %v", got)
	}
}
