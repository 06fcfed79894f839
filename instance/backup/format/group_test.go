package format

import (
	"slices"
	"testing"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// newGroupWorld is a group whose GTIDs have the source of server 1.
func newGroupWorld() *world {
	w := newWorld()
	w.elect()
	return w
}

// elect lets a primary with the whole log take over.
func (w *world) elect(recoveries ...GroupRecovery) {
	w.Catalog = w.WithGroup(Group{Name: uuid(1), Recoveries: recoveries}, union(w.log))
	w.Index = new(w.Takeover(w.Index.Writer.Generation+1, union(w.log), uuid(9)))
	w.handled = 0
	for w.handled < len(w.log) && w.Covered().Contains(w.log[w.handled].GTID) {
		w.handled++
	}
}

func (w *world) groupBackup() string {
	id := w.backup(0)
	w.Bases[len(w.Bases)-1].DonorChosenAt = w.now
	return id
}

// restartFrom loses all but the first transactions. The group reuses the numbers of the others.
func (w *world) restartFrom(kept int) GroupRecovery {
	w.now, w.log, w.numbered = w.now.Add(time.Minute), slices.Clone(w.log[:kept]), kept
	return GroupRecovery{At: w.now, Kept: union(w.log)}
}

// expectReplay requires that a recovery to the latest point replays exactly the transactions of the log.
func (w *world) expectReplay(t *testing.T, base string) {
	t.Helper()
	p, err := w.plan("", latest)
	if err != nil || p.Base.ID != base || !p.End.Equal(union(w.log)) {
		t.Fatalf("base %s, end %s, error %v; want %s and %s", p.Base.ID, p.End, err, base, union(w.log))
	}
	left := p.End.Minus(p.Base.GTIDs)
	for _, s := range p.Spans {
		for n := s.First; n <= s.Last; n++ {
			for _, got := range w.bodies[ChunkKey(s.Writer, n)] {
				same := func(want Transaction) bool { return want.GTID.Equal(got.GTID) && want.Commit.Equal(got.Commit) }
				if left.Contains(got.GTID) && !slices.ContainsFunc(w.log, same) {
					t.Errorf("replays the lost transaction %s", got.GTID)
				}
				left = left.Minus(got.GTID)
			}
		}
	}
	if !left.IsEmpty() {
		t.Errorf("the plan's chunks lack %s", left)
	}
}

func TestWhatARecoveredGroupLostIsNeverReplayed(t *testing.T) {
	for name, tc := range map[string]struct {
		reused   int
		recorded bool
	}{
		"no GTID is reused yet":    {0, true},
		"some GTIDs are reused":    {2, true},
		"all GTIDs are reused":     {8, true},
		"the status has been lost": {0, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld()
			w.commit(2, time.Minute)
			base := w.groupBackup()
			w.commit(8, 20*time.Minute)
			w.archive(2)
			recoveries := []GroupRecovery{w.restartFrom(7)}
			if !tc.recorded {
				recoveries = nil
			}
			w.commit(tc.reused, time.Second)
			w.elect(recoveries...)
			if _, err := w.plan("", latest); protocol.CauseOf(err) != protocol.CauseTargetInGap {
				t.Errorf("before the kept transactions are archived again: %v", err)
			}
			w.commit(1, time.Second)
			w.archive(2)
			w.expectReplay(t, base)
			if x := w.Index; !x.Missing.IsEmpty() || !x.Disowned.IsEmpty() {
				t.Errorf("missing %s, disowned %s", x.Missing, x.Disowned)
			}
		})
	}
}

func TestARecoveryOfTheGroupIsAppliedOnceAndOnlyToEarlierBackups(t *testing.T) {
	w := newGroupWorld()
	w.commit(2, time.Minute)
	kept := w.groupBackup()
	w.commit(3, time.Minute)
	lost := w.groupBackup()
	w.archive(2)
	recovery := w.restartFrom(3)
	w.commit(4, time.Second)
	w.elect(recovery)
	w.archive(2)
	w.expectReplay(t, kept)
	if _, err := w.plan(lost, immediate); protocol.CauseOf(err) != protocol.CauseTargetDisowned {
		t.Errorf("the backup with lost transactions: %v", err)
	}

	later, spans := w.groupBackup(), len(w.Index.Spans)
	for _, status := range [][]GroupRecovery{{recovery}, nil} {
		w.elect(status...)
		if len(w.Index.Spans) != spans || len(w.Usable()) != 2 {
			t.Errorf("with %d recoveries in the status: %d spans of %d, %d usable backups", len(status), len(w.Index.Spans), spans, len(w.Usable()))
		}
		w.expectReplay(t, later)
	}
}

func TestABackupAheadOfTheGroupsPrimaryIsNotDisowned(t *testing.T) {
	w := newGroupWorld()
	w.commit(3, time.Minute)
	w.groupBackup()
	if got := w.Disown(set(1, "1-2"), uuid(9)); !got.IsEmpty() {
		t.Errorf("disowned %s", got)
	}
}

func TestMembersMayLogConcurrentTransactionsInDifferentOrders(t *testing.T) {
	w := newGroupWorld()
	w.commit(1, time.Minute)
	base := w.groupBackup()
	w.commit(3, time.Second)
	// The first primary has logged 3 before 2, and fails before it archives 2.
	w.store(1, w.log[2:3], time.Time{}, 1)
	w.elect()
	w.store(1, w.log[1:2], time.Time{}, 1)
	w.store(3, w.log[3:], time.Time{}, 1)
	w.expectReplay(t, base)
}

func TestReusedGTIDsAreArchivedAlthoughTheLostOnesHadExpired(t *testing.T) {
	w := newGroupWorld()
	w.commit(10, time.Minute)
	w.groupBackup()
	w.archive(2)
	w.prune(24 * time.Hour)
	recovery := w.restartFrom(5)
	w.commit(1, time.Second)
	w.elect(recovery)
	base := w.groupBackup()
	if !w.Expired.GTIDs.Equal(set(1, "1-10")) || !w.Covered().Equal(set(1, "1-6")) {
		t.Errorf("expired %s, covered %s", w.Expired.GTIDs, w.Covered())
	}
	w.commit(2, time.Second)
	w.elect(recovery)
	w.archive(2)
	w.expectReplay(t, base)
}
