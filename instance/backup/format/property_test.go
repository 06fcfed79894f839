package format

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// randomWorld has failovers that lose transactions, gaps, late fills and backups of lagging replicas.
func randomWorld(t *rapid.T) *world {
	w := newWorld()
	small := rapid.IntRange(0, 4)
	for range rapid.IntRange(5, 40).Draw(t, "steps") {
		switch rapid.IntRange(0, 11).Draw(t, "step") {
		case 0, 1, 2, 3:
			w.commit(1+small.Draw(t, "commits"), rapid.SampledFrom([]time.Duration{time.Microsecond, time.Minute, 40 * time.Minute}).Draw(t, "interval"))
		case 4, 5, 6:
			w.archive(1 + small.Draw(t, "chunk"))
		case 7, 8:
			w.backup(small.Draw(t, "lag"))
		case 9:
			w.failover(small.Draw(t, "lag"))
		case 10:
			w.lose()
		case 11:
			w.fill()
		}
	}
	w.archive(2)
	return w
}

// moments are all times at which something changes, and those just before.
func (w *world) moments() []time.Time {
	times := []time.Time{w.now, w.now.Add(time.Microsecond)}
	for _, x := range w.log {
		times = append(times, x.Commit.Add(-time.Microsecond), x.Commit)
	}
	for _, b := range w.Bases {
		times = append(times, b.ConsistentAt)
	}
	return times
}

// expect checks that a target is refused or gives exactly want, and reports which.
func (w *world) expect(t *rapid.T, target protocol.Target, want gtid.Set) bool {
	p, err := w.plan("", target)
	if cause := protocol.CauseOf(err); cause == protocol.CauseOther || cause == protocol.CauseObjectMissing || cause == protocol.CauseObjectDamaged {
		t.Fatalf("%+v: %v", target, err)
	}
	if err != nil {
		return false
	}
	got, err := w.replay(p)
	if err != nil || !got.Equal(want) || !p.End.Equal(want) {
		t.Fatalf("%+v: planned %s and replayed %s (%v), want %s", target, p.End, got, err, want)
	}
	return true
}

func TestARecoveryYieldsExactlyItsTargetOrIsRefused(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := randomWorld(t)
		windows, recoverable := w.Windows()
		if got := w.expect(t, latest, union(w.log)); got != recoverable {
			t.Fatalf("the latest point is planned: %t, but the archive is reported as recoverable: %t", got, recoverable)
		}
		whole := len(w.lost) == 0 && len(w.Usable()) > 0
		if whole && !recoverable {
			t.Fatal("an archive without gaps is not recoverable")
		}
		for _, moment := range w.moments() {
			planned := w.expect(t, at(moment), w.upTo(moment))
			for _, window := range windows {
				if !planned && !moment.Before(window.From) && !moment.After(window.To) {
					t.Fatalf("%s is in the window %v and was refused", moment, window)
				}
			}
		}
		for n, x := range w.log {
			through := w.expect(t, protocol.Target{Kind: protocol.TargetGTID, GTIDs: x.GTID}, union(w.log[:n+1]))
			before := w.expect(t, protocol.Target{Kind: protocol.TargetBeforeGTID, GTIDs: x.GTID}, union(w.log[:n]))
			if whole && !w.Usable()[0].GTIDs.Contains(x.GTID) && (!through || !before) {
				t.Fatalf("%s follows a backup in an archive without gaps and was refused", x.GTID)
			}
		}
	})
}

func TestRetentionKeepsEveryPointOfTheWindow(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := randomWorld(t)
		retention := time.Duration(rapid.IntRange(1, 600).Draw(t, "minutes")) * time.Minute
		var targets []protocol.Target
		var ends []gtid.Set
		note := func(target protocol.Target, end gtid.Set) {
			if w.expect(t, target, end) {
				targets, ends = append(targets, target), append(ends, end)
			}
		}
		note(latest, union(w.log))
		for _, moment := range append(w.moments(), w.now.Add(-retention)) {
			if !moment.Before(w.now.Add(-retention)) {
				note(at(moment), w.upTo(moment))
			}
		}
		usable, covered := len(w.Usable()), w.Covered()
		w.prune(retention)
		for n, target := range targets {
			if !w.expect(t, target, ends[n]) {
				t.Fatalf("%+v was recoverable before retention and is refused after it", target)
			}
		}
		if usable > 0 && len(w.Usable()) == 0 {
			t.Fatal("the last usable backup has expired")
		}
		if !w.Covered().Contains(covered) {
			t.Fatalf("%s would be archived again", covered.Minus(w.Covered()))
		}
	})
}

func TestCoverageIsOnlyWhatStoredObjectsHold(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := randomWorld(t)
		stored := common(w.Usable())
		for _, list := range w.bodies {
			stored = stored.Union(union(list))
		}
		if want := stored.Intersect(union(w.log)); !w.Covered().Equal(want) {
			t.Fatalf("covered is %s, want %s", w.Covered(), want)
		}
	})
}
