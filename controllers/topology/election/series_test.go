package election_test

import (
	"testing"

	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestElectionPrefersThePrimarysSeries(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*World)
		winner string
	}{
		{"the old series breaks a tie", func(*World) {}, "c1-3"},
		{"before preferredPrimary", func(w *World) { w.Prefer("c1-2") }, "c1-3"},
		{"not over one that holds more", func(w *World) { w.Holds(2, "1:1-101", "") }, "c1-2"},
		{"a patch is no series", func(w *World) { w.Runs("8.4.1", "8.4.2", "8.4.1") }, "c1-2"},
		{"the new series once it was primary", func(w *World) { w.Runs("8.4.2", "8.0.33", "8.4.2") }, "c1-3"},
		{"MariaDB", func(w *World) { w.Runs("10.11.14-MariaDB-log", "11.8.3-MariaDB-log", "10.11.14-MariaDB-log") }, "c1-3"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := FailedPrimary().Runs("8.0.33", "8.4.2", "8.0.33")
			tc.change(w)
			WantTarget(t, w.Decide(), tc.winner)
		})
	}
}
