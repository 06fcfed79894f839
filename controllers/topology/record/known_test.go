package record_test

import (
	"strings"
	"testing"

	"cnmsql.co/operator/controllers/topology/record"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

// asks makes the primary report these peers, as of this status.primaryKnowsID.
func asks(w *World, id int64, peers ...string) {
	l := &w.Inst(1).Report.Lease
	l.Peers, l.PeersID = peers, id
}

func expectKnown(t *testing.T, w *World, when, want string) {
	t.Helper()
	w.Settle()
	if got := strings.Join(w.Cluster.Status.PrimaryKnows, " "); got != want {
		t.Fatalf("%s: primaryKnows is %q, want %q", when, got, want)
	}
}

func TestDownReplicaIsUnknownUntilThePrimaryAsksItAgain(t *testing.T) {
	w, before := placed(), int64(0)
	report := w.Inst(3).Report
	asks(w, before, "c1-2", "c1-3")
	lostNode(w)
	expectKnown(t, w, "after a minute", "c1-1 c1-2")
	id := w.Cluster.Status.PrimaryKnowsID

	back := func() { w.Inst(3).Report, w.Inst(3).Unread, w.Inst(3).Pod.Ready = report, 0, true }
	back()
	expectKnown(t, w, "with a report from before the removal", "c1-1 c1-2")
	asks(w, id, "c1-2")
	expectKnown(t, w, "while the primary skips it", "c1-1 c1-2")

	lostNode(w)
	expectKnown(t, w, "down again", "c1-1 c1-2")
	back()
	asks(w, id, "c1-2", "c1-3")
	expectKnown(t, w, "with a report from between the two absences", "c1-1 c1-2")
	asks(w, w.Cluster.Status.PrimaryKnowsID, "c1-2", "c1-3")
	expectKnown(t, w, "once the primary asks it", "c1-1 c1-2 c1-3")
}

func TestDownReplicaStaysKnownIfSkippingItKeepsNoWritesGoing(t *testing.T) {
	w := placed()
	asks(w, 0, "c1-2", "c1-3")
	lostNode(w)
	w.UnreachableFor(2, record.DownAfter).Inst(2).Pod.Ready = false
	expectKnown(t, w, "without an acker", "c1-1 c1-2 c1-3")
}
