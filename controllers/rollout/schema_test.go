package rollout

import (
	"slices"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestAnUpgradeWithoutACleanRehearsalWarns(t *testing.T) {
	for name, release := range map[string]func(*world){
		"only warnings": func(w *world) { w.Rehearsal.Result.Problems, w.Rehearsal.Result.Warnings = nil, []string{"old"} },
		"skipped":       func(w *world) { w.Cluster.Annotations[api.AnnotationSkipSchemaCheck] = "mysql:9.7.0" },
	} {
		w := newWorld(t, 3)
		w.Rehearsal.Result.Problems = []string{"table d.hashes"}
		w.Cluster.Annotations[api.AnnotationSkipSchemaCheck] = "mysql:8.4.2"
		w.change(image("mysql:9.7.0")).settle().is(api.RolloutBlocked, api.ReasonIncompatibleSchema, "d.hashes")
		w.did("")
		release(w)
		if w.settle().isComplete(); !slices.Contains(w.events, api.EventUpgradeWarning) {
			t.Errorf("%s: events %q", name, w.events)
		}
	}
}

func TestAnUpgradeStopsAtAnInstanceThatLostATable(t *testing.T) {
	w := newWorld(t, 3)
	w.Unreadable = protocol.TableCheck{Count: 1, Unreadable: []string{"d.broken"}}
	upgraded := w.change(image("mysql:9.7.0")).until(1).i(2).Report.Upgrade
	upgraded.Tables, w.Rehearsal.Result = nil, nil // the rehearsal Pod is gone
	w.settle().is(api.RolloutProgressing, api.ReasonRollingOut, "opening its tables")
	upgraded.Tables = &protocol.TableCheck{Count: 2, Unreadable: []string{"d.broken", "d.lost"}}
	w.settle().is(api.RolloutBlocked, api.ReasonIncompatibleSchema, "d.lost")
	w.did("restart c1-2")
	upgraded.Tables = &w.Unreadable
	w.settle().isComplete()
}
