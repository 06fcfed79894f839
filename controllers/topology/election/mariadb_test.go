package election_test

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestMariaDBElectionPrefersAReplicaWhosePurgedLogIsArchived(t *testing.T) {
	for want, purged := range map[string][2]string{"c1-2": {"0-1-80", "0-1-81"}, "c1-3": {"0-1-81", "0-2-40"}} {
		w := MariaDB()
		w.Inst(2).Report.MySQL.Purged, w.Inst(3).Report.MySQL.Purged = Position(purged[0]), Position(purged[1])
		w.Cluster.Spec.MySQL.SemiSync, w.Cluster.Status.SemiSync = nil, nil
		w.Cluster.Status.ContinuousArchiving = &api.ContinuousArchivingStatus{Enabled: true, LastArchivedGTID: "0-1-80"}
		WantTarget(t, w.Crash(1).ExpireLease().DecideResolved(t), want)
	}
}

func TestOnlyAFailoverWithEveryAckerIsLossless(t *testing.T) {
	preferred := func(w *World) {
		w.Cluster.Spec.MySQL.SemiSync.DataDurability = api.DurabilityPreferred
		w.AcceptingLoss()
	}
	background := func(w *World) {
		w.Cluster.Spec.MySQL.SemiSync.RelayLogFlush, w.Inst(2).Report.MySQL.SemiSync.RelayLogUnsynced = api.FlushBackground, true
	}
	for name, c := range map[string]struct {
		change             func(*World)
		promoted, lossless bool
	}{
		"all are read":         {func(*World) {}, true, true},
		"one is unreachable":   {func(w *World) { w.Unreachable(3) }, false, false},
		"one lost a relay log": {func(w *World) { w.Inst(3).Report.MySQL.RelayLogLost = true }, false, false},
		"that, and preferred":  {func(w *World) { w.Inst(3).Report.MySQL.RelayLogLost = true; preferred(w); w.Inst(1).Unread = time.Hour }, true, false},
		"the background flush": {background, true, true},
		"sync_relay_log=0": {func(w *World) {
			background(w)
			w.Cluster.Spec.MySQL.Parameters = map[string]string{"sync_relay_log": "0"}
		}, true, false},
		"a semi-sync timeout": {func(w *World) { w.Cluster.Spec.MySQL.SemiSync.TimeoutMillis = 1000 }, true, false},
		"asynchronous":        {func(w *World) { w.Cluster.Spec.MySQL.SemiSync, w.Cluster.Status.SemiSync = nil, nil }, true, false},
	} {
		w := MariaDB().Crash(1).ExpireLease()
		c.change(w)
		d := w.DecideResolved(t)
		next := d.Status.PrimaryTransition
		if (next != nil) != c.promoted || next != nil && next.Lossless != c.lossless {
			t.Errorf("%s: %+v: %s", name, next, d.Status.PhaseReason)
		}
		if next == nil {
			continue
		}
		if next.ElectedGTIDSet != "0-1-100" {
			t.Errorf("%s: elected with %q", name, next.ElectedGTIDSet)
		}
		st := &w.Apply(d).RecordPromotion().Cluster.Status
		st.CurrentPrimaryServerUUID, st.PromotionGTIDExecuted = "2", "0-1-100"
		want := api.TimelineEntry{Generation: 4, Instance: "c1-2", ServerID: 2, Handoff: "0-1-100", Lossless: c.lossless}
		for range 2 {
			if got := w.Apply(w.DecideResolved(t)).Cluster.Status.MariaDBTimeline; got[len(got)-1] != want {
				t.Errorf("%s: %+v", name, got)
			}
		}
	}
}

func TestMaxTransactionsBehindCountsMariaDBTransactions(t *testing.T) {
	w := MariaDB().At(2, "0-1-97").At(3, "0-2-50").Crash(1).ExpireLease()
	w.Cluster.Spec.FailoverPolicy = &api.FailoverPolicy{MaxTransactionsBehind: new(int64(2))}
	d := w.DecideResolved(t)
	Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonNoSafeCandidate), IsMissing("c1-2", 3), IsMissing("c1-3", 50))
}
