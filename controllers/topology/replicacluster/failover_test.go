package replicacluster_test

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

// detached gives c1-2 these transactions, and no connection to the primary.
func detached(w *World, held string) *World {
	w.Inst(2).Report.MySQL.Replication, w.Inst(2).Pod.Ready = nil, false
	return w.Holds(2, held, "")
}

func TestOnlyWhatTheSourceLacksIsErrant(t *testing.T) {
	for _, c := range []struct {
		name, held string
		source     *protocol.SourceState
		errant     string
	}{
		{"the source has it", "1:1-100, 3:1-10", &protocol.SourceState{ServerUUID: UUIDs[3], Executed: GTIDs("1:1-100, 3:1-20")}, ""},
		{"the source may be a lagging replica", "1:1-100, 3:1-10", &protocol.SourceState{ServerUUID: UUIDs[3], ReadOnly: true, Executed: GTIDs("1:1-100")}, ""},
		{"a demoted source lost it", "1:1-100, 4:1-5", &protocol.SourceState{ServerUUID: UUIDs[3], ReadOnly: true, HandsOver: true, Executed: GTIDs("1:1-100, 4:1-4")}, "4:5"},
		{"the source is still committing it", "1:1-100, 4:1-5", &protocol.SourceState{ServerUUID: UUIDs[3], Executed: GTIDs("1:1-100, 4:1-4")}, ""},
		{"the source is unknown", "1:1-100, 4:1-5", nil, ""},
		{"the archive has it", "1:1-100, 4:1-5", &protocol.SourceState{Archive: true, Executed: GTIDs("1:1-100, 4:1-5")}, ""},
		{"the source lost it in a failover", "1:1-100, 4:1-5", &protocol.SourceState{ServerUUID: UUIDs[2], Executed: GTIDs("1:1-100, 4:1-3")}, "4:4-5"},
		{"it was written locally", "1:1-100, 2:1, 4:1-5", &protocol.SourceState{ServerUUID: UUIDs[3], Executed: GTIDs("1:1-100, 4:1-5")}, "2:1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := detached(Standby(), c.held)
			w.Following().Source = c.source
			d := w.Decide()
			if c.errant == "" {
				WantDiverged(t, d)
				Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonInstancesNotReady, "c1-2 is ahead"))
			} else if marks := d.Status.Divergence; len(marks) != 1 || marks[0].GTIDSet != GTIDs(c.errant).String() {
				t.Errorf("marks %q, want %s", Marks(d), c.errant)
			}
		})
	}
}

func TestArchivedTransactionsAreNotDisownedWhileFollowing(t *testing.T) {
	WantDiverged(t, detached(Standby(), "1:1-100, 4:1-5").Archive("1:1-100", "4:1-5").Decide())
}

func TestInstanceThatIsAheadIsNotRecloned(t *testing.T) {
	w := Standby().OwnPVCs()
	w.Cluster.Spec.FailoverPolicy = &api.FailoverPolicy{AutoReinit: []api.AutoReinitRule{{Cause: api.ReinitBinlogsPurged}}}
	w.Settle()
	detached(w, "1:1-100, 4:1-5").Holds(1, "1:1-100, 3:1", "").Purge("3:1").Settle()
	w.Now = Now.Add(24 * time.Hour)
	d := w.Decide()
	if r := d.Status.Repair("c1-2"); r == nil || r.Rule != "AheadOfPrimary" || d.Status.Discarding("c1-2") != nil {
		t.Errorf("repair %+v", r)
	}
}

func TestElectionWhileFollowing(t *testing.T) {
	for _, c := range []struct {
		name, winner string
		world        *World
		diverged     []string
	}{
		{"the instance that is ahead wins", "c1-3", Standby().Holds(3, "1:1-100, 4:1-5", ""), nil},
		{"a local write is errant", "c1-3", Standby().Holds(2, "1:1-100, 2:1", ""), []string{"c1-2"}},
		{"no acker is needed", "c1-2", Standby().SemiSync(1, api.DurabilityRequired).Lapse(3, "1:1-200").Unreachable(3), nil},
		{"ackers are needed while demoting", "", Demoting().SemiSync(1, api.DurabilityRequired).Unreachable(3), nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := c.world.Crash(1).ExpireLease().Decide()
			WantTarget(t, d, c.winner)
			WantDiverged(t, d, c.diverged...)
			Want(t, d, HasRisk(plan.Risk{}))
		})
	}
}

func TestNoInstanceBelowTheFloorIsElected(t *testing.T) {
	floor := GTIDs("1:1-105").String()
	for name, status := range map[string]api.ReplicaStatus{
		"demoted":  {State: api.ReplicaFollowing, FinalGTIDSet: floor},
		"promoted": {State: api.ReplicaPromoted, PromotedGTIDSet: floor, PromotedGeneration: 3},
	} {
		t.Run(name, func(t *testing.T) {
			w := Standby().WantReplica(status.State == api.ReplicaFollowing).Crash(1).ExpireLease()
			w.Cluster.Status.Replica = &status
			Want(t, w.Decide(), HasPhase(api.PhaseBlocked, api.ReasonNoSafeCandidate, "accept-loss"))
			Want(t, w.AcceptLoss("c1-2", "").Decide(), HasEvent(api.EventAcceptLossRefused))
			d := w.AcceptLoss("c1-2", "1:101-105").Decide()
			WantTarget(t, d, "c1-2")
			if r := d.Status.Replica; r.FinalGTIDSet+r.PromotedGTIDSet != GTIDs("1:1-100").String() {
				t.Errorf("the floor is not lowered: %+v", r)
			}
			WantTarget(t, w.RemoveAnnotation(api.AnnotationAcceptLoss).Holds(3, "1:1-100", "1:1-105").Decide(), "c1-3")
		})
	}
}

func TestForceWaivesTheFloor(t *testing.T) {
	w := Promoting().Crash(1).ExpireLease()
	w.Cluster.Status.Replica.FinalGTIDSet = GTIDs("1:1-105").String()
	WantTarget(t, w.Decide(), "")
	w.Apply(w.Annotate(api.AnnotationForcePromotion, "attempt-new").Decide())
	WantTarget(t, w.Decide(), "c1-2")
}

func TestResetOfTheBinaryLogLowersTheFloor(t *testing.T) {
	w := Healthy().Holds(1, "1:1-2", "")
	w.Cluster.Status.Replica = &api.ReplicaStatus{State: api.ReplicaPromoted, PromotedGTIDSet: GTIDs("4:1-50").String(), PromotedGeneration: 3}
	if r := w.Decide().Status.Replica; r.PromotedGTIDSet != "" {
		t.Errorf("%+v", r)
	}
}

func TestNoRevocationOrRewindWhileFollowing(t *testing.T) {
	w := Revocable(1).Silence(5 * time.Second)
	if d := w.Decide(); d.Status.PendingRevocation() == nil {
		t.Fatal("a writable Cluster does not revoke either")
	}
	w.WantReplica(true).Cluster.Status.Replica = Standby().Cluster.Status.Replica
	Want(t, w.Decide(), HasCode("PrimaryUnreachable"), FallsBack(""))

	w = Standby().SemiSync(1, api.DurabilityRequired)
	w.Cluster.Spec.FailoverPolicy = &api.FailoverPolicy{Rewind: new(true), AutoReinit: []api.AutoReinitRule{{Cause: api.ReinitDiverged}}}
	w.Settle()
	w.Cluster.Status.SemiSync.Active = true
	if st := w.Crash(1).ExpireLease().Decide().Status; st.PrimaryTransition.Lossless || st.Promotions != nil {
		t.Errorf("transition %+v, promotions %+v", st.PrimaryTransition, st.Promotions)
	}
}

func TestMariaDBStandby(t *testing.T) {
	standby := func(source string) *World {
		w := MariaDB().WantReplica(true).At(1, "0-900-100").At(2, "0-900-100").At(3, "0-900-100").ReadOnlyPrimary(1)
		st := &w.Cluster.Status
		st.Replica, st.MariaDBTimeline, st.PromotionGTIDExecuted = &api.ReplicaStatus{State: api.ReplicaFollowing, Source: "east"}, nil, "0-900-50"
		w.Following().Source = &protocol.SourceState{ServerUUID: "901", Executed: Position(source)}
		return w
	}
	d := standby("0-901-130").Detached(2, "0-900-110").DecideResolved(t)
	WantDiverged(t, d)
	if n := *d.Status.Replica.MissingTransactions; n != 30 {
		t.Errorf("%d transactions are missing, want 30", n)
	}
	// The source has written more since it was read, unless the GTID is that of a former primary.
	WantDiverged(t, standby("0-901-130").Detached(2, "0-901-131").DecideResolved(t))
	WantDiverged(t, standby("0-901-130").Detached(2, "0-900-131").DecideResolved(t), "c1-2")
	WantDiverged(t, standby("0-901-130").Detached(2, "0-2-101").DecideResolved(t), "c1-2")
	WantTarget(t, standby("0-901-130").Detached(3, "0-901-120").Crash(1).ExpireLease().DecideResolved(t), "c1-3")
	WantTarget(t, standby("0-901-130").Detached(2, "0-2-101").Crash(1).ExpireLease().DecideResolved(t), "c1-3")

	w := standby("0-900-100").WantReplica(false)
	w.Commit(w.DecideResolved(t))
	w.Commit(w.Complete().DecideResolved(t))
	w.Inst(1).Report.MySQL.ReadOnly, w.Inst(1).Report.MySQL.SuperReadOnly = false, false
	d = w.At(1, "0-1-105").DecideResolved(t)
	Want(t, d, HasReplicaState(api.ReplicaPromoted), HasPhase(api.PhaseReady, api.ReasonHealthy))
	if got := d.Status.Replica.PromotedGTIDSet; got != "0-900-100" {
		t.Errorf("promoted at %q", got)
	}
}
