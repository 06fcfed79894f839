package failover_test

import (
	"testing"
	"time"

	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestASlowStartIsLeftToFinishIfNothingCanBePromoted(t *testing.T) {
	for name, tc := range map[string]struct {
		w                *World
		started, failing time.Duration
		deleted          bool
	}{
		"no replica runs":          {Healthy().Crash(2).Crash(3), time.Minute, time.Minute, false},
		"a replica runs":           {Healthy().Crash(2), time.Minute, time.Minute, true},
		"maxStartDelay has passed": {Healthy().Crash(2).Crash(3), 2 * time.Hour, 2 * time.Hour, true},
		"it had served":            {Healthy().Crash(2).Crash(3), 10 * time.Minute, time.Minute, true},
	} {
		r := tc.w.Inst(1).Report
		r.MySQL.ReadOnly, r.Server.Since = true, tc.w.Now.Add(-tc.started)
		FailingFor(tc.w, tc.failing)
		if d := tc.w.Decide(); HasAction(d, plan.DeletePod) != tc.deleted {
			t.Errorf("%s: the actions are %q; want a deletion: %t", name, Actions(d), tc.deleted)
		}
	}
}
