package failover_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

// neverPromote lists an instance, and gives it an entry in the status unless state is empty.
func neverPromote(w *World, name string, state api.NonAckerState) *World {
	w.Cluster.Spec.FailoverPolicy.NeverPromote = []string{name}
	if state != "" {
		w.Cluster.Status.NeverPromote = []api.NonAcker{{Instance: name, Generation: 7, State: state}}
	}
	return w
}

func TestNeverPromoteChoosesThePrimary(t *testing.T) {
	failed := func(state api.NonAckerState) *World {
		w := neverPromote(FailedPrimary().SemiSync(1, api.DurabilityRequired), "c1-2", state)
		w.Cluster.Status.SemiSync.Active = true
		return w
	}
	// With a timeout, clients may have seen commits succeed that only the excluded replica has.
	timingOut := func(durability api.DataDurability, held, received string) *World {
		w := failed(api.NonAckerExcluded).Holds(2, held, received)
		w.Cluster.Spec.MySQL.SemiSync.DataDurability, w.Cluster.Spec.MySQL.SemiSync.TimeoutMillis = durability, 1000
		return w
	}
	timedOutAndLimited := timingOut(api.DurabilityPreferred, "1:1-105", "1:90-105")
	timedOutAndLimited.Cluster.Spec.FailoverPolicy.MaxTransactionsBehind = new(int64(4))
	timeoutRemoved := failed(api.NonAckerExcluded).Holds(2, "1:1-105", "1:90-105")
	timeoutRemoved.Cluster.Status.AutoReinit = &api.AutoReinitStatus{MayLapse: true}
	asked := neverPromote(Healthy(), "c1-2", api.NonAckerExcluded)
	asked.Cluster.Status.TargetPrimary = "c1-2"
	limited := neverPromote(FailedPrimary(), "c1-2", api.NonAckerExcluded).Holds(2, "1:1-105", "1:90-105")
	limited.Cluster.Spec.FailoverPolicy.MaxTransactionsBehind = new(int64(4))
	for name, tc := range map[string]struct {
		w  *World
		to string
	}{
		"a listed replica loses a tie":                  {failed(api.NonAckerExcluded), "c1-3"},
		"an excluded replica holds more":                {failed(api.NonAckerExcluded).Holds(2, "1:1-105", "1:90-105"), "c1-3"},
		"it holds more, with a timeout":                 {timingOut(api.DurabilityRequired, "1:1-105", "1:90-105"), ""},
		"it holds more, and a timeout was just removed": {timeoutRemoved, ""},
		"it holds no more, with a timeout":              {timingOut(api.DurabilityRequired, "1:1-100", "1:90-100"), "c1-3"},
		"it holds more, with a timeout and preferred":   {timingOut(api.DurabilityPreferred, "1:1-105", "1:90-105"), "c1-3"},
		"its timed-out commits exceed a loss limit":     {timedOutAndLimited, ""},
		"an excluded replica is unreachable":            {failed(api.NonAckerExcluded).Unreachable(2), "c1-3"},
		"a former acker holds more":                     {failed(api.NonAckerStopping).Holds(2, "1:1-105", "1:90-105"), ""},
		"a former acker is unreachable":                 {failed(api.NonAckerStopping).Unreachable(2), ""},
		"only the listed replica is left":               {failed(api.NonAckerExcluded).Unreachable(3), ""},
		"its asynchronous commits exceed a loss limit":  {limited, ""},
		"a switchover to it is requested":               {asked, ""},
		"the primary is listed":                         {neverPromote(Healthy(), "c1-1", ""), "c1-2"},
	} {
		t.Run(name, func(t *testing.T) { WantTarget(t, tc.w.Decide(), tc.to) })
	}
}

func TestAListedReplicaIsExcludedOnceOthersHoldItsCommits(t *testing.T) {
	w := neverPromote(Healthy().SemiSync(1, api.DurabilityRequired), "c1-2", "").Holds(1, "1:1-105", "").Holds(2, "1:1-105", "1:90-105")
	want := func(state api.NonAckerState) {
		t.Helper()
		w.Apply(w.Decide())
		if got := w.Cluster.Status.NonAcker("c1-2"); got.State != state {
			t.Fatalf("got %+v, want the state %q", got, state)
		}
	}
	want(api.NonAckerStopping)
	if !w.Inst(2).Pod.NeverPromote || w.Inst(3).Pod.NeverPromote {
		t.Error("the label is not on the listed Pod alone")
	}
	generation := w.Cluster.Status.NonAcker("c1-2").Generation
	w.Inst(2).Report.Role.NonAcker = generation + 1
	want(api.NonAckerStopping)
	w.Inst(2).Report.Role.NonAcker = generation
	want(api.NonAckerStopped)
	w.Holds(3, "1:1-105", "1:90-105")
	want(api.NonAckerExcluded)
	w.Cluster.Spec.FailoverPolicy.NeverPromote = nil
	want("")
	if w.Inst(2).Pod.NeverPromote {
		t.Error("the label stayed")
	}
}
