package election_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// A disowned transaction never returns through a promotion.
func TestHolderOfDisownedTransactionsIsNeverPromoted(t *testing.T) {
	// Numbered by the primary's own server, so that only the archive shows it to be a dead branch.
	forked := func() *World { return Healthy().Holds(2, "1:1-100:500", "").Archive("1:1-100", "1:500") }
	t.Run("failover", func(t *testing.T) { WantTarget(t, forked().Crash(1).ExpireLease().Decide(), "c1-3") })
	t.Run("failover without another replica", func(t *testing.T) {
		WantTarget(t, forked().Crash(1).LosePod(3).ExpireLease().Decide(), "")
	})
	t.Run("switchover", func(t *testing.T) {
		w := forked()
		w.Cluster.Status.TargetPrimary = "c1-2"
		d := w.Decide()
		WantTarget(t, d, "")
		Want(t, d, HasEvent(api.EventSwitchoverRefused, "it has diverged"))
	})
	t.Run("drain", func(t *testing.T) {
		w := forked()
		w.Inst(1).Pod.Cordoned = true
		WantTarget(t, w.Decide(), "c1-3")
	})
	t.Run("a status without a primary", func(t *testing.T) {
		w := forked().Holds(1, "1:1-100:500", "").Holds(3, "1:1-100:500", "").StepDown("").ExpireLease()
		w.Cluster.Status.CurrentPrimary, w.Cluster.Status.TargetPrimary = "", ""
		for n := range w.Instances {
			w.Instances[n].Volumes[0].Ours = true
		}
		d := w.Decide()
		WantTarget(t, d, "")
		Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonBootstrapRefused, "c1-1 has transactions that the archive records as lost in a failover"))
	})
}

func TestElectionPrefersAnInstanceWhosePurgedLogsAreArchived(t *testing.T) {
	heartbeats, err := gtid.Parse(flavor.HeartbeatSource + ":1-9")
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		name   string
		change func(*World)
		winner string
	}{
		{"it breaks a tie", func(*World) {}, "c1-3"},
		{"before the smaller backlog", func(w *World) { w.Holds(3, "1:1-95", "1:96-100") }, "c1-3"},
		{"heartbeat writes do not count", func(w *World) { w.Inst(3).Report.MySQL.Purged = heartbeats }, "c1-3"},
		{"not over one that holds more", func(w *World) { w.Holds(2, "1:1-101", "") }, "c1-2"},
		{"not over the user's preference", func(w *World) { w.Cluster.Spec.FailoverPolicy.PreferredPrimary = []string{"c1-2"} }, "c1-2"},
		{"without waiting for one", func(w *World) { w.Inst(3).Report.MySQL.Purged = GTIDs("1:1-90") }, "c1-2"},
		{"not while archiving is off", func(w *World) {
			w.Holds(3, "1:1-95", "1:96-100").Cluster.Status.ContinuousArchiving.Enabled = false
		}, "c1-2"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := FailedPrimary().Archive("1:1-80", "")
			w.Inst(2).Report.MySQL.Purged = GTIDs("1:1-90")
			tc.change(w)
			WantTarget(t, w.Decide(), tc.winner)
		})
	}
}
