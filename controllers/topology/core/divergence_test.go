package core

import (
	"slices"
	"strings"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestErrantTransactionsMarkAnInstanceWhetherOrNotItReplicates(t *testing.T) {
	// c1-2 has just replaced c1-1 as the primary.
	former := func() *world {
		w := moving().stepDown("1:1-100").claimed().opened().held(2, "1:1-100, 2:1-50, 3:1-7", "").held(3, "1:1-100, 2:1-50, 3:1-7", "")
		w.i(1).Report.MySQL.Replication = nil
		return w
	}
	for _, tc := range []struct {
		name   string
		change func(*world)
		marked []string
	}{
		{"a former primary with nothing of its own", func(w *world) { w.held(1, "1:1-100", "") }, nil},
		{"a former primary that kept committing, and does not replicate", func(w *world) { w.held(1, "1:1-103", "") }, []string{"c1-1"}},
		{"transactions of earlier primaries that the primary holds are not errant", func(w *world) { w.held(1, "1:1-90, 3:1-7", "") }, nil},
		{"a replica that was read after the primary", func(w *world) { w.held(3, "1:1-100, 2:1-60, 3:1-7", "") }, nil},
		{"a replica of the wrong source with its own writes", func(w *world) {
			w.held(3, "1:1-100, 2:1-50, 3:1-8", "").i(3).Report.MySQL.Replication.SourceHost = "c1-1.shop.svc"
		}, []string{"c1-3"}},
		{"what was received and not applied counts", func(w *world) { w.held(3, "1:1-100, 2:1-50, 3:1-7", "1:101") }, []string{"c1-3"}},
		{"a replica that is far behind", func(w *world) { w.held(3, "1:1-80", "") }, nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := former()
			w.held(1, "1:1-100", "")
			tc.change(w)
			d := Decide(w.Snapshot)
			if !slices.Equal(d.Status.DivergedInstances, tc.marked) {
				t.Fatalf("marked %v, want %v", d.Status.DivergedInstances, tc.marked)
			}
			w.then(d)
			// The mark stays while no primary can disprove it.
			w.silence(2)
			if got := Decide(w.Snapshot).Status.DivergedInstances; !slices.Equal(got, tc.marked) {
				t.Errorf("without a primary: %v", got)
			}
		})
	}
}

// A binary log that is replayed through the primary keeps the GTIDs of the server that wrote it.
func TestTransactionsFromThePrimaryAreNotErrantWhateverTheirUUID(t *testing.T) {
	replayed := func() *world {
		return sound().held(1, "1:1-100, 4:1-20", "").held(2, "1:1-100, 4:1-25", "1:90-100, 4:1-30").held(3, "1:1-100, 4:1-30", "1:90-100, 4:1-30")
	}
	w := replayed() // the replicas were read a moment later
	if got := Decide(w.Snapshot).Status.DivergedInstances; len(got) > 0 {
		t.Errorf("marked %v while the primary lives", got)
	}
	w.crash(1).free() // the primary's record has none of them
	d := Decide(w.Snapshot)
	if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-3" || len(d.Status.DivergedInstances) > 0 {
		t.Errorf("transition %+v, marked %v: %s", tr, d.Status.DivergedInstances, d.Status.PhaseReason)
	}
	// One replica has lost its received set. The other's shows that the primary sent these transactions.
	w = replayed().held(3, "1:1-100, 4:1-30", "").crash(1).free()
	if d := Decide(w.Snapshot); d.Status.PrimaryTransition == nil || len(d.Status.DivergedInstances) > 0 {
		t.Errorf("marked %v: %s", d.Status.DivergedInstances, d.Status.PhaseReason)
	}
	// What came from another source was not the primary's.
	w = replayed()
	w.i(3).Report.MySQL.Replication.SourceUUID = uuids[1]
	if got := Decide(w.Snapshot).Status.DivergedInstances; !slices.Equal(got, []string{"c1-3"}) {
		t.Errorf("marked %v", got)
	}
}

// c1-3 has lost its received set.
func TestReplicaReadAfterThePrimaryIsComparedWithItsNextReport(t *testing.T) {
	for _, own := range []bool{false, true} {
		w := sound().held(3, "1:1-100, 4:1-5", "")
		w.i(3).Age = 0
		d := Decide(w.Snapshot)
		if len(d.Status.DivergedInstances) > 0 || d.Recheck > time.Second || !strings.Contains(d.Status.GTIDExecutedByInstance["c1-3"], uuids[3]) {
			t.Fatalf("marked %v, recheck after %s, recorded %v", d.Status.DivergedInstances, d.Recheck, d.Status.GTIDExecutedByInstance)
		}
		w.then(d).Cluster.Status.TargetPrimary = "c1-3"
		Want(t, Decide(w.Snapshot), HasEvent(api.EventSwitchoverRefused, "c1-3 cannot become the primary: it may have diverged"))
		w.Cluster.Status.TargetPrimary = "c1-1"
		w.Now = w.Now.Add(3 * time.Second) // and is again read later than the primary
		if !own {
			w.held(1, "1:1-100, 4:1-5", "")
		}
		if got := Decide(w.Snapshot).Status.DivergedInstances; (len(got) > 0) != own {
			t.Errorf("its own %t: marked %v", own, got)
		}
	}
}

func TestDivergedInstanceIsNotElected(t *testing.T) {
	w := sound().held(2, "1:1-100, 2:1-3", "")
	w.then(Decide(w.Snapshot))
	w.crash(1).free()
	d := Decide(w.Snapshot)
	if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-3" || !slices.Equal(d.Status.DivergedInstances, []string{"c1-2"}) {
		t.Errorf("transition %+v, marked %v", tr, d.Status.DivergedInstances)
	}
	w.silence(3)
	d = Decide(w.Snapshot)
	Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonNoSafeCandidate, "c1-2 holds transactions that the primary did not have"))
	if d.Status.Phase != api.PhaseBlocked || d.Status.PrimaryTransition != nil {
		t.Errorf("it alone is left: phase %s, transition %+v", d.Status.Phase, d.Status.PrimaryTransition)
	}
}

// The user had c1-1 promoted without what c1-3 had received from it.
func TestAcceptedLossStaysMarkedUntilThePrimaryHasIt(t *testing.T) {
	w := sound().held(3, "1:1-100, 4:1-3", "1:90-100, 4:1-3")
	w.Cluster.Status.Divergence = []api.Divergence{{Instance: "c1-3", GTIDSet: set("4:1-3").String(), Count: 3}}
	w.Cluster.Status.DivergedInstances = []string{"c1-3"}
	for _, own := range []string{"", ", 3:1"} {
		w.held(3, "1:1-100, 4:1-3"+own, "1:90-100, 4:1-3")
		if got := Decide(w.Snapshot).Status.Divergence; len(got) != 1 || got[0].GTIDSet != set("4:1-3"+own).String() {
			t.Errorf("marked %+v", got)
		}
	}
	w.held(1, "1:1-100, 4:1-3", "").held(3, "1:1-100, 4:1-3", "")
	if got := Decide(w.Snapshot).Status.Divergence; len(got) > 0 {
		t.Errorf("the primary has it: %+v", got)
	}
}

// The primary runs, but is not routed. The target of a switchover does not compare its GTID set with any other
// instance's.
func TestUnreachablePrimaryDoesNotSwitchOverToAReplicaWithUnknownTransactions(t *testing.T) {
	w := unrouted(time.Minute).held(2, "1:1-100, 2:1", "1:90-100")
	w.i(1).Report = nil // c1-2 and c1-3 reach it
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-3" || tr.Kind != api.TransitionSwitchover {
		t.Errorf("transition %+v", tr)
	}
}
