package explain_test

import (
	"testing"

	"cnmsql.co/operator/controllers/topology/explain"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestExplanationPredictsAFallbackToTheLease(t *testing.T) {
	for name, tc := range map[string]struct {
		w        *World
		shown    bool
		fallback plan.FallbackCause
	}{
		"fencing by lease":    {Healthy(), false, ""},
		"by acknowledgements": {Revocable(1), true, ""},
		"a replica is down":   {Revocable(1).Crash(3), true, plan.FallbackUnconfirmed},
		"semi-sync lapsed":    {Revocable(1).Lapse(3, "1:1-100"), true, plan.FallbackLapsed},
	} {
		e := explain.Explain(tc.w.Snapshot)
		if (e.Fencing != "") != tc.shown || e.Fallback != tc.fallback || Mentions(e.Fencing, string(tc.fallback)) != nil {
			t.Errorf("%s: %q, cause %q", name, e.Fencing, e.Fallback)
		}
	}
}

func TestExplanationOfAReplicaClusterPredictsAnElectionAfterTheLease(t *testing.T) {
	w := Revocable(1).WantReplica(true).ReadOnlyPrimary(1).Holds(3, "1:1-100, 4:1-5", "").Unreachable(2)
	w.Cluster.Status.Replica = Standby().Cluster.Status.Replica
	e := explain.Explain(w.Snapshot)
	if e.Decision.Code != "PrimaryHealthy" || Mentions(e.Fencing, "by the lease") != nil || e.Fallback != "" || e.Failover[0].Outcome.Winner != "c1-3" {
		t.Errorf("%s, fencing %q, failover %+v", e.Decision.Code, e.Fencing, e.Failover)
	}
}
