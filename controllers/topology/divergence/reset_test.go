package divergence_test

import (
	"testing"
	"time"

	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestReplicaFromBeforeAResetIsDivergedDespiteEqualGTIDs(t *testing.T) {
	w := Healthy().Histories(2, 1, 2)
	d := w.Decide()
	WantDiverged(t, d, "c1-2")
	d = w.Apply(d).Decide()
	WantDiverged(t, d, "c1-2")
	WantTarget(t, w.Apply(d).Crash(1).ExpireLease().Decide(), "c1-3")
}

func TestNoReplicaFromBeforeAResetIsElected(t *testing.T) {
	w := Healthy().Histories(2, 1, 1)
	d := w.Apply(w.Decide()).Crash(1).ExpireLease().Decide()
	WantDiverged(t, d, "c1-2", "c1-3")
	WantTarget(t, d, "")
}

func TestResetMarkIsClearedWhenTheReplicaJoinsTheHistory(t *testing.T) {
	w := Healthy().Histories(2, 1, 1)
	WantDiverged(t, w.Apply(w.Decide()).Histories(2, 2, 1).Decide(), "c1-3")
}

func TestUnknownOrOutdatedHistoryMarksNothing(t *testing.T) {
	WantDiverged(t, Healthy().Histories(2, 0, 2).Decide())
	WantDiverged(t, Healthy().Histories(0, 1, 2).Decide())
	w := Healthy().Histories(1, 2, 1)
	w.Inst(1).Age, w.Inst(2).Age = time.Second, 0
	WantDiverged(t, w.Decide())
	w.Inst(1).Age = 0
	WantDiverged(t, w.Decide(), "c1-2")
}
