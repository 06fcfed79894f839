package core

import (
	"slices"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/gtid"
)

func (w *world) archived(covered, disowned string) *world {
	w.Cluster.Status.ContinuousArchiving = &api.ContinuousArchivingStatus{
		Enabled: true, LastArchivedGTID: set(covered).String(), DisownedGTIDs: set(disowned).String(),
	}
	return w
}

// forked is a Cluster whose c1-2 has, in its relay log only, a dead branch of a former primary.
func forked() *world {
	w := sound().held(2, "1:1-100", "4:1-3").archived("1:1-100", "4:1-3")
	w.i(2).Report.MySQL.Replication.SourceUUID = uuids[3]
	return w
}

func diverges(t *testing.T, d Decision, want ...string) {
	t.Helper()
	if got := d.Status.DivergedInstances; !slices.Equal(got, want) {
		t.Errorf("diverged %v, want %v", got, want)
	}
}

func promotes(t *testing.T, d Decision, want string) {
	t.Helper()
	got := ""
	if tr := d.Status.PrimaryTransition; tr != nil {
		got = tr.To
	}
	if got != want {
		t.Errorf("promotes %q, want %q: %s", got, want, d.Status.PhaseReason)
	}
}

func TestHolderOfDisownedTransactionsIsDiverged(t *testing.T) {
	for name, w := range map[string]*world{"live": forked(), "unreachable": forked().silence(1)} {
		t.Run(name, func(t *testing.T) {
			w.i(2).Age = 0 // Read after the primary, so a comparison alone would only suspect it.
			d := Decide(w.Snapshot)
			diverges(t, d, "c1-2")
			Want(t, d, HasEvent(api.EventDiverged, set("4:1-3").String()))
			again := Decide(w.then(d).Snapshot)
			diverges(t, again, "c1-2")
			if got := events(again); len(got) > 0 {
				t.Errorf("reported twice: %q", got)
			}
		})
	}
}

// A disowned transaction never returns through a promotion.
func TestHolderOfDisownedTransactionsIsNeverPromoted(t *testing.T) {
	// Numbered by the primary's own server, so that only the archive shows it to be a dead branch.
	forked := func() *world { return sound().held(2, "1:1-100:500", "").archived("1:1-100", "1:500") }
	t.Run("failover", func(t *testing.T) { promotes(t, Decide(forked().crash(1).free().Snapshot), "c1-3") })
	t.Run("failover without another replica", func(t *testing.T) {
		promotes(t, Decide(forked().crash(1).lose(3).free().Snapshot), "")
	})
	t.Run("switchover", func(t *testing.T) {
		w := forked()
		w.Cluster.Status.TargetPrimary = "c1-2"
		d := Decide(w.Snapshot)
		promotes(t, d, "")
		Want(t, d, HasEvent(api.EventSwitchoverRefused, "it has diverged"))
	})
	t.Run("drain", func(t *testing.T) {
		w := forked()
		w.i(1).Pod.Cordoned = true
		promotes(t, Decide(w.Snapshot), "c1-3")
	})
	t.Run("a status without a primary", func(t *testing.T) {
		w := forked().held(1, "1:1-100:500", "").held(3, "1:1-100:500", "").stepDown("").free()
		w.Cluster.Status.CurrentPrimary, w.Cluster.Status.TargetPrimary = "", ""
		for n := range w.Instances {
			w.Instances[n].Volumes[0].Ours = true
		}
		d := Decide(w.Snapshot)
		promotes(t, d, "")
		Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "c1-1 holds transactions that the archive has disowned"))
	})
}

func TestStaleDisownedSetMarksNothingThatThePrimaryHas(t *testing.T) {
	stale := func() *world { return sound().held(2, "1:1-100, 4:1-3", "").archived("1:1-100", "4:1-3") }
	promoted := stale().silence(1)
	promoted.Cluster.Status.PromotionGTIDExecuted = set("1:1-50, 4:1-3").String()
	unreadable := sound().archived("", "")
	unreadable.Cluster.Status.ContinuousArchiving.DisownedGTIDs = "not a GTID set"
	for name, w := range map[string]*world{
		"executed":         stale().held(1, "1:1-100, 4:1-3", ""),
		"at its promotion": promoted,
		"sent":             stale().held(3, "1:1-100", "4:1-3").silence(1),
		"unreadable":       unreadable,
	} {
		t.Run(name, func(t *testing.T) { diverges(t, Decide(w.Snapshot)) })
	}
}

func TestAcceptedLossPromotesAHolderOfDisownedTransactions(t *testing.T) {
	w := forked().crash(1).free().accepting("c1-2", "")
	for range 2 { // The second pass must not mark the target again.
		d := Decide(w.Snapshot)
		promotes(t, d, "c1-2")
		diverges(t, d)
		w.then(d)
	}
	w.claimed().opened().held(2, "1:1-100, 4:1-3", "").held(3, "1:1-100, 4:1-3", "")
	diverges(t, Decide(w.Snapshot))
}

func TestElectionPrefersAnInstanceWhosePurgedLogsAreArchived(t *testing.T) {
	heartbeats, err := gtid.Parse(flavor.HeartbeatSource + ":1-9")
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		name   string
		change func(*world)
		winner string
	}{
		{"it breaks a tie", func(*world) {}, "c1-3"},
		{"before the smaller backlog", func(w *world) { w.held(3, "1:1-95", "1:96-100") }, "c1-3"},
		{"heartbeat writes do not count", func(w *world) { w.i(3).Report.MySQL.Purged = heartbeats }, "c1-3"},
		{"not over one that holds more", func(w *world) { w.held(2, "1:1-101", "") }, "c1-2"},
		{"not over the user's preference", func(w *world) { w.Cluster.Spec.FailoverPolicy.PreferredPrimary = []string{"c1-2"} }, "c1-2"},
		{"without waiting for one", func(w *world) { w.i(3).Report.MySQL.Purged = set("1:1-90") }, "c1-2"},
		{"not while archiving is off", func(w *world) { w.Cluster.Status.ContinuousArchiving.Enabled = false }, "c1-2"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := deadPrimary().archived("1:1-80", "")
			w.i(2).Report.MySQL.Purged = set("1:1-90")
			tc.change(w)
			promotes(t, Decide(w.Snapshot), tc.winner)
		})
	}
}
