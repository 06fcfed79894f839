package election_test

import (
	"slices"
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

func TestElection(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*World)
		winner string
		check  Check
	}{
		{"a tie goes to the lowest ordinal", func(*World) {}, "c1-2", IsMissing("c1-2", 0)},
		{"the replica that holds more wins", func(w *World) { w.Holds(3, "1:1-101", "") }, "c1-3", IsMissing("c1-3", 0)},
		{"what was received counts as held", func(w *World) { w.Holds(2, "1:1-100", "").Holds(3, "1:1-90", "1:91-102") }, "c1-3", nil},
		{"a tie goes to the smaller backlog", func(w *World) { w.Holds(2, "1:1-90", "1:91-102").Holds(3, "1:1-102", "") }, "c1-3", nil},
		{"the largest set wins at any ordinal", func(w *World) { w.Holds(2, "1:1-99", "").Holds(3, "1:1-100", "") }, "c1-3", nil},
		{"neither holds all", func(w *World) { w.Holds(2, "1:1-99", "").Holds(3, "1:1-98:100", "") }, "", HasVerdict("each hold transactions that the other does not")},
		{"the loss is counted", func(w *World) { w.Holds(2, "1:1-96", "").Holds(3, "1:1-95", "") }, "c1-2", IsMissing("c1-2", 4)},
		{"more than the record is no error", func(w *World) { w.Holds(2, "1:1-500", "") }, "c1-2", nil},
		{"an unreachable replica is named", func(w *World) { w.Unreachable(3) }, "c1-2", All(IsUnread("c1-3"), HasVerdict("c1-3"))},
		{"an unreachable replica may have an acknowledged commit", func(w *World) {
			w.UnreachableFor(3, snapshot.ReturnTimeout)
			w.Cluster.Status.SemiSync = &api.SemiSyncStatus{Configured: 1, Effective: 1}
		}, "c1-2", HasRisk(plan.Risk{UnreadAckers: true})},
		{"errant transactions", func(w *World) { w.Holds(2, "1:1-100, 2:1-3", "") }, "c1-3", IsMissing("c1-3", 0)},
		{"only errant candidates", func(w *World) { w.Holds(2, "1:1-100, 2:1", "").Holds(3, "1:1-100, 3:1", "") }, "", HasVerdict("that the primary did not have")},
		{"a mark persists", func(w *World) {
			w.Cluster.Status.DivergedInstances = []string{"c1-2"}
			w.Cluster.Status.Divergence = []api.Divergence{{Instance: "c1-2", GTIDSet: GTIDs("2:1").String(), Count: 1}}
		}, "c1-3", nil},
		{"a broken applier", func(w *World) { w.Inst(2).Report.MySQL.Replication.SQLErrno = 1062 }, "c1-3", nil},
		{"a broken applier that holds more", func(w *World) { w.Holds(2, "1:1-90", "1:91-105").Inst(2).Report.MySQL.Replication.SQLErrno = 1062 }, "", HasVerdict("cannot be promoted")},
		{"a lost connection does not count", func(w *World) {
			r := w.Inst(2).Report.MySQL.Replication
			r.IOErrno, r.IORunning, r.SecondsBehind = 2003, false, nil
			w.Inst(2).Pod.Ready = false
		}, "c1-2", nil},
		{"no data yet", func(w *World) { w.Inst(2).Report.Provision = &protocol.Provision{Step: "cloning"} }, "c1-3", nil},
		{"a Pod that is being stopped", func(w *World) { w.Inst(2).Pod.Terminating = true }, "c1-3", nil},
		{"a server that is not read", func(w *World) { w.Inst(2).Report.MySQL = nil }, "c1-3", All(IsUnread("c1-2"), HasVerdict("c1-2"))},
		{"a removed instance", func(w *World) { w.Cluster.Status.InstanceNames = []string{"c1-1", "c1-3"} }, "c1-3", nil},
		{"an instance created after the last contact with the primary", func(w *World) {
			w.Cluster.Status.PrimaryKnows = []string{"c1-1", "c1-3"}
			w.Lease.Holder, w.Lease.Unchanged = "c1-1/lost", api.PrimaryLeaseTTL
		}, "c1-3", IsMissing("c1-3", 0)},
		{"unless the lease was released", func(w *World) { w.Cluster.Status.PrimaryKnows = []string{"c1-1", "c1-3"} }, "c1-2", IsMissing("c1-2", 0)},
		{"all replicas are unreachable", func(w *World) { w.Unreachable(2).Unreachable(3) }, "", All(IsUnread("c1-2"), IsUnread("c1-3"))},
		{"the record cannot be read", func(w *World) { w.Cluster.Status.PromotionGTIDExecuted = "nonsense" }, "", HasVerdict("promotionGTIDExecuted")},
		{"the primary's own transactions are not known", func(w *World) { w.Cluster.Status.CurrentPrimaryServerUUID = "" }, "", HasVerdict("currentPrimaryServerUUID")},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := FailedPrimary()
			tc.change(w)
			d := w.Decide()
			e := d.Status.LastElection
			if e == nil || e.Winner != tc.winner {
				t.Fatalf("election %+v, want %q", e, tc.winner)
			}
			Want(t, d, tc.check)
			if blocked := d.Status.Phase == api.PhaseBlocked; blocked != (tc.winner == "") {
				t.Errorf("phase %s: %s", d.Status.Phase, d.Status.PhaseReason)
			}
			if tr := d.Status.PrimaryTransition; tc.winner != "" && (tr == nil || tr.To != tc.winner || tr.Generation != 4 || tr.Kind != api.TransitionFailover || tr.Attempt != "attempt-new") {
				t.Errorf("transition %+v", tr)
			}
		})
	}
}

func TestErrantCandidateIsMarkedSoThatTheWinnerDoesNotWaitForIt(t *testing.T) {
	d := FailedPrimary().Holds(2, "1:1-100, 2:1-3", "").Decide()
	if got := d.Status.Divergence; len(got) != 1 || got[0].Instance != "c1-2" || got[0].Count != 3 || got[0].GTIDSet != GTIDs("2:1-3").String() {
		t.Errorf("divergence %+v", got)
	}
}

// Only c1-3 acknowledged the last commits. A FLUSH TABLES on it made it diverge, and c1-2 is still catching up.
func TestCommitsThatOnlyADivergedReplicaHoldsBlockTheFailover(t *testing.T) {
	for _, marked := range []bool{false, true} {
		for _, durability := range []api.DataDurability{api.DurabilityPreferred, api.DurabilityRequired} {
			w := Healthy().SemiSync(1, durability).Holds(3, "1:1-105, 3:1", "1:90-105")
			if marked {
				w.Apply(w.Decide())
			}
			w.Holds(3, "1:1-105, 3:1-2", "1:90-105").Crash(1).ExpireLease()
			d := w.Decide()
			if d.Status.PrimaryTransition != nil || Condition(d, api.ConditionFailoverBlocked).Reason != api.ReasonNoSafeCandidate {
				t.Fatalf("marked before %t, %s: transition %+v, %s", marked, durability, d.Status.PrimaryTransition, d.Status.PhaseReason)
			}
			Want(t, d, HasVerdict("c1-3 holds transactions that c1-2 does not ("+GTIDs("1:101-105").String()+") and cannot be promoted"))
			Want(t, d, HasVerdict("kubectl cnmsql accept-loss c1 c1-3"))
			// Its errant transactions are no reason to wait.
			if got := d.Status.Divergence; len(got) != 1 || got[0].GTIDSet != GTIDs("3:1-2").String() {
				t.Errorf("divergence %+v", got)
			}
			w.Apply(d)
			caughtUp := (&World{Snapshot: w.Snapshot}).Holds(2, "1:1-105", "").Decide()
			if tr := caughtUp.Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
				t.Errorf("c1-2 has caught up: %+v, %s", tr, caughtUp.Status.PhaseReason)
			}
			w.Holds(2, "1:1-100", "").AcceptLoss("c1-3", "")
			if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
				t.Errorf("as it is: %+v", tr)
			}
			w.AcceptLoss("c1-2", "1:101-105, 3:1-2")
			d = w.Decide()
			if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
				t.Fatalf("without them: %+v", tr)
			}
			// The promotion could not finish. The accepted loss still applies.
			w.Apply(d).Inst(2).Report.Role.PromotionRefused = "its Pod was being stopped"
			w.Inst(2).Report.Role.PromotionRefusedAttempt = d.Status.PrimaryTransition.Attempt
			w.Now = w.Now.Add(failover.ReelectionDelay)
			if d = w.Decide(); d.Status.LastElection.Winner != "c1-2" {
				t.Errorf("elected again: %+v", d.Status.LastElection)
			}
		}
	}
}

func TestDivergedFormerPrimaryDoesNotBlockALaterFailover(t *testing.T) {
	w := SwitchingOver().StepDown("1:1-100").RecordPromotion().MakeWritable().Holds(2, "1:1-100, 2:1-50", "").Holds(3, "1:1-100, 2:1-50", "")
	w.Follows(3, 2)
	w.Holds(1, "1:1-103", "")
	for _, marked := range []bool{false, true} {
		if marked {
			w.Apply(w.Decide())
		}
		failed := &World{Snapshot: w.Snapshot}
		failed.Instances = slices.Clone(w.Instances)
		failed.Inst(2).Report = &protocol.Report{Server: protocol.Server{State: protocol.ServerDown}}
		failed.Lease.Holder, failed.Fresh = "", true
		if d := failed.Decide(); d.Status.PrimaryTransition == nil || d.Status.PrimaryTransition.To != "c1-3" {
			t.Errorf("marked before %t: transition %+v, %s", marked, d.Status.PrimaryTransition, d.Status.PhaseReason)
		}
	}
}

func TestReadableFailedPrimaryThatHoldsMoreBlocksTheFailover(t *testing.T) {
	w := Healthy().Holds(1, "1:1-110", "").ExpireLease()
	w.Inst(1).Report.MySQL.ReadOnly, w.Inst(1).Report.MySQL.SuperReadOnly = true, true
	FailingFor(w, time.Minute)
	if d := w.Decide(); d.Status.PrimaryTransition != nil || d.Status.Phase != api.PhaseBlocked {
		t.Errorf("transition %+v, %s", d.Status.PrimaryTransition, d.Status.PhaseReason)
	}
	w.Holds(2, "1:1-110", "")
	if d := w.Decide(); d.Status.PrimaryTransition == nil || d.Status.PrimaryTransition.To != "c1-2" {
		t.Errorf("transition %+v, %s", d.Status.PrimaryTransition, d.Status.PhaseReason)
	}
}

// However many candidates refuse the promotion, each is tried in turn.
func TestCandidateThatRefusesIsRankedLast(t *testing.T) {
	w := FailingOver()
	w.Cluster.Status.InstanceNames = append(w.Cluster.Status.InstanceNames, "c1-4")
	w.Add(4)
	var elected []string
	for range 5 {
		tr := w.Cluster.Status.PrimaryTransition
		i := w.Instance(tr.To)
		i.Report.Role.PromotionRefused, i.Report.Role.PromotionRefusedAttempt = "its watchdog process does not run", tr.Attempt
		w.Now, w.NewAttempt = w.Now.Add(failover.ReelectionDelay), w.NewAttempt+"+"
		w.Apply(w.Decide())
		elected = append(elected, w.Cluster.Status.PrimaryTransition.To)
	}
	if want := []string{"c1-3", "c1-4", "c1-2", "c1-3", "c1-4"}; !slices.Equal(elected, want) {
		t.Errorf("elected %q, want %q", elected, want)
	}
}

// The winner refuses the promotion, and the former primary is back but refuses to resume. Neither is chosen again.
func TestFormerPrimaryThatRefusesToResumeIsNotElected(t *testing.T) {
	w := FailingOver()
	w.Add(1)
	w.Instances, w.Fresh = w.Instances[1:], true
	former := w.Inst(1).Report
	former.MySQL.ReadOnly, former.MySQL.SuperReadOnly, former.Role.ResumeRefused = true, true, "its watchdog process does not run"
	w.Inst(2).Report.Role.PromotionRefused, w.Inst(2).Report.Role.PromotionRefusedAttempt = "its watchdog process does not run", "attempt-1"
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v, want one to c1-3", tr)
	}
}

func TestReturnedPrimaryNeedsNoAckers(t *testing.T) {
	// c1-2 was being promoted, and is lost while it holds the lease. c1-1 is read-only.
	lost := func() *World {
		w := Healthy().SemiSync(1, api.DurabilityRequired).Unreachable(2)
		w.StartTransition(api.TransitionFailover, "c1-2")
		w.Inst(1).Report.MySQL.ReadOnly, w.Inst(1).Report.MySQL.SuperReadOnly = true, true
		w.Inst(2).Pod.Ready = false
		w.Lease.Holder = "c1-2/pod-2"
		return w.ExpireLease()
	}
	for _, tc := range []struct {
		name   string
		change func(*World)
		winner string
		check  Check
	}{
		{"it holds what all hold", func(*World) {}, "c1-1", HasEvent(api.EventPrimaryRecovered, "c1-1")},
		{"it holds more transactions", func(w *World) { w.Holds(1, "1:1-120", "") }, "c1-1", HasEvent(api.EventPrimaryRecovered, "c1-1")},
		{"another is preferred", func(w *World) { w.Prefer("c1-3") }, "c1-1", HasEvent(api.EventPrimaryRecovered, "c1-1")},
		{"it lost what it had", func(w *World) { w.Holds(1, "1:1-99", "").Holds(3, "1:1-99", "") }, "", HasPhase(api.PhaseBlocked, api.ReasonWitnessesMissing, "(c1-2")},
		{"another holds more of its own", func(w *World) { w.Holds(3, "1:1-101", "") }, "", HasPhase(api.PhaseBlocked, api.ReasonWitnessesMissing, "(c1-2")},
		{"its Pod is being stopped", func(w *World) { w.Inst(1).Pod.Terminating = true }, "c1-3", HasVerdict("holds all transactions of c1-1")},
		{"the same, and it holds more", func(w *World) { w.Inst(1).Pod.Terminating = true; w.Holds(1, "1:1-101", "") }, "", HasPhase(api.PhaseBlocked, api.ReasonNoSafeCandidate, "c1-1 holds transactions that c1-3 does not")},
		{"it has failed", func(w *World) { w.Crash(1) }, "", HasPhase(api.PhaseBlocked, api.ReasonWitnessesMissing, "(c1-2")},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := lost()
			tc.change(w)
			d := w.Decide()
			e := d.Status.LastElection
			if e == nil || e.Winner != tc.winner {
				t.Fatalf("election %+v, want %q", e, tc.winner)
			}
			if tc.winner == "c1-1" && (d.Status.PrimaryTransition != nil || d.Status.TargetPrimary != tc.winner) {
				t.Errorf("transition %+v, target %s", d.Status.PrimaryTransition, d.Status.TargetPrimary)
			}
			Want(t, d, tc.check)
		})
	}
}
