package failover_test

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

// needsTwo returns a Cluster whose commits need two acknowledgements. reaches has the replicas that cannot connect to the
// primary, and those to which each of them can.
func needsTwo(instances int, reaches map[int][]string) *World {
	w := Healthy()
	w.Cluster.Spec.Instances = int32(instances)
	for n := 4; n <= instances; n++ {
		i := w.Add(4) // there are four UUIDs
		i.Name, i.Ordinal = w.Cluster.InstanceName(int32(n)), int32(n)
		i.Report.Instance, i.Volumes[0].Name = i.Name, i.Name
		w.Cluster.Status.InstanceNames = append(w.Cluster.Status.InstanceNames, i.Name)
	}
	w.Cluster.Status.LatestGeneratedNode = int32(instances)
	w.Settle()
	w.Cluster.Status.PrimaryKnows = w.Cluster.Status.InstanceNames
	w.SemiSync(2, api.DurabilityRequired)
	w.Cluster.Spec.MinSyncReplicas, w.Cluster.Status.SemiSync.Active = 2, true
	r := w.Inst(1).Report
	r.ReadAt, r.Server.Since = Now, Now.Add(-time.Hour)
	for n, others := range reaches {
		w.Inst(n).Report.Partition = &protocol.Partition{Generation: w.Cluster.Status.CurrentPrimaryGeneration, Reaches: others}
	}
	return w
}

func missedASpec(w *World) *World {
	w.Cluster.Generation += 2
	return w
}

func commitsWait(w *World) *World {
	r := w.Inst(1).Report
	r.Heartbeat, r.MySQL.SemiSync.Waiting = &protocol.Heartbeat{WaitingMillis: 10_000}, 1
	return w
}

func TestPartialPartitionMovesThePrimaryToWhereItCanCommit(t *testing.T) {
	majority := map[int][]string{3: {"c1-4", "c1-5"}, 4: {"c1-3", "c1-5"}, 5: {"c1-3", "c1-4"}}
	for name, tc := range map[string]struct {
		w    *World
		next string
	}{
		"one replica reaches both sides":         {needsTwo(3, map[int][]string{2: {"c1-3"}}), "c1-3"},
		"no instance reaches two others":         {needsTwo(3, map[int][]string{2: nil}), ""},
		"enough ackers are left":                 {needsTwo(4, map[int][]string{2: {"c1-3", "c1-4"}}), ""},
		"the minority has unconfirmed commits":   {needsTwo(5, majority).Holds(1, "1:1-105", "").Holds(2, "1:1-105", ""), "c1-3"},
		"the replicas hold an earlier lapse":     {commitsWait(Isolated().SemiSync(1, api.DurabilityPreferred).Lapse(3, "1:1-100")), "c1-2"},
		"the operator may have missed a lapse":   {missedASpec(commitsWait(Isolated().Holds(1, "1:1-105", ""))), ""},
		"the lapse may go on":                    {Isolated().Lapse(3, "1:1-100"), ""},
		"the lapse went beyond what is recorded": {commitsWait(Isolated().Lapse(3, "1:1-100").Holds(1, "1:1-105", "")), ""},
	} {
		t.Run(name, func(t *testing.T) {
			d := tc.w.Decide()
			if stops := d.Status.PrimaryTransition != nil; stops != (tc.next != "") {
				t.Fatalf("transition %+v: %s: %s", d.Status.PrimaryTransition, d.Code, d.Status.PhaseReason)
			}
			if tc.next != "" {
				tc.w.Apply(d).StepDown("1:1-105").Fresh = true
				WantTarget(t, tc.w.Decide(), tc.next)
			}
		})
	}
}

func TestCrashedPrimaryIsAwaitedOnceItsSuccessorKeepsRefusing(t *testing.T) {
	for failing, reason := range map[time.Duration]string{time.Second: api.ReasonFailingOver, time.Minute: api.ReasonWitnessesAwaited} {
		w := Healthy().Crash(1)
		w.Inst(1).Report.Server.State = protocol.ServerStarting
		w.StartTransition(api.TransitionFailover, "c1-2")
		FailingFor(w, failing)
		tr, role := w.Cluster.Status.PrimaryTransition, &w.Inst(2).Report.Role
		tr.StartedAt.Time, role.PromotionRefused, role.PromotionRefusedAttempt = Now, "its watchdog process is not running", tr.Attempt
		Want(t, w.Decide(), HasPhase(api.PhaseFailingOver, reason))
	}
}

func TestRoleDoesNotReturnAtOnceToAPartitionedPrimary(t *testing.T) {
	w := needsTwo(3, map[int][]string{3: {"c1-2"}})
	w.Apply(w.Decide()).StepDown("1:1-100").Fresh = true
	w.Apply(w.Decide()).RecordPromotion()
	if st := w.Decide().Status; st.CurrentPrimary != "c1-2" || st.Failback == nil || st.Failback.Instance != "c1-1" {
		t.Errorf("primary %s, failback %+v", st.CurrentPrimary, st.Failback)
	}
}

func TestStatusNamesTheRemedyIfAnIsolatedPrimaryCannotBeReplaced(t *testing.T) {
	w := commitsWait(Isolated())
	w.Inst(3).Report.MySQL.RelayLogLost = true
	Want(t, w.Decide(), HasCode("PrimaryHealthy"), HasMessage("accept-loss"))
}

func TestIsolatedPrimaryGetsTimeToResumeIfNoSuccessorIsLeft(t *testing.T) {
	w := Isolated()
	FailingFor(w, time.Minute)
	w.Apply(w.Decide()).StepDown("1:1-100").DiskSpace(0, 2, 3).Fresh = true
	d := w.Decide()
	Want(t, d, HasEvent(api.EventPrimaryRecovered))
	Want(t, w.Apply(d).Decide(), HasCode("PrimaryOpening"))
}

func TestIsolatedPrimaryThatCannotResumeShowsThatAReplicaHoldsEveryCommit(t *testing.T) {
	for executed, want := range map[string]string{"1:1-100": "c1-2", "1:1-105": ""} {
		w := Isolated().Holds(1, executed, "").ExpireLease()
		m := w.Inst(1).Report.MySQL
		m.ReadOnly, m.SuperReadOnly = true, true
		w.Inst(3).Report.MySQL.RelayLogLost, w.Fresh = true, true
		FailingFor(w, time.Minute)
		if e := w.Decide().Status.LastElection; e == nil || e.Winner != want {
			t.Errorf("the primary has %s: election %+v, want the winner %q", executed, e, want)
		}
	}
}
