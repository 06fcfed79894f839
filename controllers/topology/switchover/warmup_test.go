package switchover_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func TestRestartPromotesOnlyAReplicaThatHasLoadedItsBufferPool(t *testing.T) {
	loading, overdue := &protocol.BufferPoolLoad{}, &protocol.BufferPoolLoad{Overdue: true}
	for name, c := range map[string]struct {
		second, third *protocol.BufferPoolLoad
		want          string
	}{
		"none loads":     {nil, nil, "c1-2"},
		"one loads":      {loading, nil, "c1-3"},
		"both load":      {loading, loading, ""},
		"one is overdue": {loading, overdue, "c1-3"},
	} {
		t.Run(name, func(t *testing.T) {
			w := Healthy().Annotate(api.AnnotationRestart, "c1-1@"+RestartOrder)
			w.Inst(2).Report.BufferPoolLoad, w.Inst(3).Report.BufferPoolLoad = c.second, c.third
			d, to := w.Decide(), ""
			if m := d.Status.PrimaryTransition; m != nil {
				to = m.To
			}
			if to != c.want {
				t.Errorf("switches over to %q, want %q", to, c.want)
			}
			if c.want == "" {
				WantRestart(t, d, "", api.ReasonRestartWaits, "c1-2 or c1-3 has loaded its buffer pool")
			}
		})
	}
}

func TestFailoverDoesNotWaitForTheBufferPool(t *testing.T) {
	w := FailedPrimary()
	w.Inst(2).Report.BufferPoolLoad, w.Inst(3).Report.BufferPoolLoad = &protocol.BufferPoolLoad{}, &protocol.BufferPoolLoad{}
	if m := w.Decide().Status.PrimaryTransition; m == nil || m.Kind != api.TransitionFailover {
		t.Errorf("transition %+v", m)
	}
}

func TestFailbackWaitsForTheBufferPool(t *testing.T) {
	for load, starts := range map[protocol.BufferPoolLoad]bool{{}: false, {Overdue: true}: true} {
		w := Healthy()
		w.Cluster.Spec.FailoverPolicy.PreferredPrimary = []string{"c1-3"}
		w.Inst(3).Report.BufferPoolLoad = &load
		if m := w.Decide().Status.PrimaryTransition; (m != nil) != starts {
			t.Errorf("with %+v: transition %+v", load, m)
		}
	}
}
