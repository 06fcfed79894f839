package divergence_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestHolderOfDisownedTransactionsIsDiverged(t *testing.T) {
	for name, w := range map[string]*World{"live": Forked(), "unreachable": Forked().Unreachable(1)} {
		t.Run(name, func(t *testing.T) {
			w.Inst(2).Age = 0 // Read after the primary, so a comparison alone would only suspect it.
			d := w.Decide()
			WantDiverged(t, d, "c1-2")
			Want(t, d, HasEvent(api.EventDiverged, GTIDs("4:1-3").String()))
			again := w.Apply(d).Decide()
			WantDiverged(t, again, "c1-2")
			if got := Events(again); len(got) > 0 {
				t.Errorf("reported twice: %q", got)
			}
		})
	}
}

func TestStaleDisownedSetMarksNothingThatThePrimaryHas(t *testing.T) {
	stale := func() *World { return Healthy().Holds(2, "1:1-100, 4:1-3", "").Archive("1:1-100", "4:1-3") }
	promoted := stale().Unreachable(1)
	promoted.Cluster.Status.PromotionGTIDExecuted = GTIDs("1:1-50, 4:1-3").String()
	unreadable := Healthy().Archive("", "")
	unreadable.Cluster.Status.ContinuousArchiving.DisownedGTIDs = "not a GTID set"
	for name, w := range map[string]*World{
		"executed":         stale().Holds(1, "1:1-100, 4:1-3", ""),
		"at its promotion": promoted,
		"sent":             stale().Holds(3, "1:1-100", "4:1-3").Unreachable(1),
		"unreadable":       unreadable,
	} {
		t.Run(name, func(t *testing.T) { WantDiverged(t, w.Decide()) })
	}
}
