package core

import (
	"testing"
	"time"
)

// histories sets the history that each instance reports.
func (w *world) histories(all ...int64) *world {
	for n, history := range all {
		w.i(n + 1).Report.MySQL.History = history
	}
	return w
}

func TestReplicaFromBeforeAResetIsDivergedDespiteEqualGTIDs(t *testing.T) {
	w := sound().histories(2, 1, 2)
	d := Decide(w.Snapshot)
	diverges(t, d, "c1-2")
	d = Decide(w.then(d).Snapshot)
	diverges(t, d, "c1-2")
	promotes(t, Decide(w.then(d).crash(1).free().Snapshot), "c1-3")
}

func TestNoReplicaFromBeforeAResetIsElected(t *testing.T) {
	w := sound().histories(2, 1, 1)
	d := Decide(w.then(Decide(w.Snapshot)).crash(1).free().Snapshot)
	diverges(t, d, "c1-2", "c1-3")
	promotes(t, d, "")
}

func TestResetMarkIsClearedWhenTheReplicaJoinsTheHistory(t *testing.T) {
	w := sound().histories(2, 1, 1)
	diverges(t, Decide(w.then(Decide(w.Snapshot)).histories(2, 2, 1).Snapshot), "c1-3")
}

func TestUnknownOrOutdatedHistoryMarksNothing(t *testing.T) {
	diverges(t, Decide(sound().histories(2, 0, 2).Snapshot))
	diverges(t, Decide(sound().histories(0, 1, 2).Snapshot))
	w := sound().histories(1, 2, 1)
	w.i(1).Age, w.i(2).Age = time.Second, 0
	diverges(t, Decide(w.Snapshot))
	w.i(1).Age = 0
	diverges(t, Decide(w.Snapshot), "c1-2")
}
