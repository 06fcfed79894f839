package failover_test

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

// listedAhead is a Cluster of four with a failed primary, whose last five transactions are on the listed c1-2.
func listedAhead(durability api.DataDurability) *World {
	w := needsTwo(4, nil).SemiSync(1, durability).Crash(1).ExpireLease().Holds(2, "1:1-105", "1:90-105")
	w.Fresh, w.Cluster.Status.SemiSync.Active = true, true
	return neverPromote(w, "c1-2", api.NonAckerExcluded)
}

func losingAtMost(transactions int64, w *World) *World {
	w.Cluster.Spec.FailoverPolicy.MaxTransactionsBehind = &transactions
	return w
}

func TestCommitsOnAListedReplicaCountIfTheirAckerMayBeLost(t *testing.T) {
	ackerLost := func() *World { return listedAhead(api.DurabilityPreferred).UnreachableFor(4, time.Hour) }
	counted := All(IsMissing("c1-3", 5), HasVerdict("c1-2 holds 5 transactions", GTIDs("1:101-105").String()))
	lagLimited, relayLogLost, unlisted := ackerLost(), listedAhead(api.DurabilityPreferred), ackerLost()
	lagLimited.Cluster.Spec.FailoverPolicy.MaxReplicationLag = &metav1.Duration{Duration: time.Second}
	relayLogLost.Inst(4).Report.MySQL.RelayLogLost, relayLogLost.Inst(1).Unread = true, time.Hour
	unlisted.Cluster.Spec.FailoverPolicy.NeverPromote = nil
	timingOut := listedAhead(api.DurabilityPreferred)
	timingOut.Cluster.Spec.MySQL.SemiSync.TimeoutMillis = 1000
	for name, tc := range map[string]struct {
		w     *World
		to    string
		check Check
	}{
		"no limit":                          {ackerLost(), "c1-3", All(counted, HasRisk(plan.Risk{UnreadAckers: true}), HasEvent(api.EventFailoverStarted, "c1-2 holds 5"))},
		"within maxTransactionsBehind":      {losingAtMost(5, ackerLost()), "c1-3", counted},
		"beyond maxTransactionsBehind":      {losingAtMost(4, ackerLost()), "", All(counted, HasPhase(api.PhaseBlocked, api.ReasonNoSafeCandidate, "remove c1-2 from"))},
		"beyond maxReplicationLag":          {lagLimited, "", counted},
		"the user removes it from the list": {losingAtMost(1, unlisted), "c1-2", nil},
		"the acker lost its relay log":      {losingAtMost(4, relayLogLost), "", counted},
		"commits may have timed out":        {timingOut, "c1-3", counted},
		"required durability":               {listedAhead(api.DurabilityRequired).Unreachable(4), "", All(counted, HasPhase(api.PhaseBlocked, api.ReasonWitnessesMissing))},
		"every acker was read":              {losingAtMost(0, listedAhead(api.DurabilityPreferred)), "c1-3", IsMissing("c1-3", 0)},
		"it holds only errant ones":         {losingAtMost(1, ackerLost().Holds(2, "1:1-100,2:1-5", "1:90-100")), "c1-3", IsMissing("c1-3", 0)},
		"it went down a moment ago":         {ackerLost().UnreachableFor(2, time.Second), "", HasPhase(api.PhaseFailingOver, api.ReasonWitnessesAwaited, "c1-2")},
		"it went down long ago":             {ackerLost().UnreachableFor(2, time.Minute), "c1-3", nil},
		"it went down, and no acker did":    {listedAhead(api.DurabilityPreferred).UnreachableFor(2, time.Second), "c1-3", nil},
	} {
		t.Run(name, func(t *testing.T) {
			d := tc.w.Decide()
			WantTarget(t, d, tc.to)
			Want(t, d, tc.check)
		})
	}
}

func TestCommitsOnAnIsolatedPrimaryCountIfTheirAckerMayBeLost(t *testing.T) {
	for limit, winner := range map[int64]string{4: "", 5: "c1-2"} {
		w := needsTwo(4, map[int][]string{2: {"c1-3"}, 3: {"c1-2"}}).SemiSync(1, api.DurabilityPreferred)
		w.Cluster.Status.SemiSync.Active = true
		losingAtMost(limit, commitsWait(w)).Holds(1, "1:1-105", "").UnreachableFor(4, time.Hour)
		e := election.Elect(plan.New(&w.Snapshot).View)
		if err := Mentions(e.Verdict, "c1-1 holds 5 transactions"); err != nil || e.Winner != winner {
			t.Errorf("with a limit of %d, %q wins: %v", limit, e.Winner, err)
		}
	}
}
