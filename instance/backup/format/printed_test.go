package format

import (
	"testing"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

func TestABackupsOwnTimeIsATarget(t *testing.T) {
	for name, after := range map[string]func(*world){
		"the archive has passed it":     func(w *world) { w.commit(2, time.Second); w.archive(2) },
		"the archive has not passed it": func(*world) {},
		"there is no archive":           func(w *world) { w.Index = nil },
	} {
		w := newWorld()
		w.commit(3, time.Second)
		w.archive(2)
		w.now = w.now.Add(123456789)
		w.backup(0)
		exact := w.now
		after(w)
		for _, target := range []time.Time{exact, exact.Truncate(time.Microsecond)} {
			if p, err := w.plan("", at(target)); err != nil || !p.End.Equal(set(1, "1-3")) {
				t.Errorf("%s, %s: %s, %v", name, stamp(target), p.End, err)
			}
		}
		if _, err := w.plan("", at(exact.Add(-time.Millisecond))); protocol.CauseOf(err) != protocol.CauseTargetBeforeBackup {
			t.Errorf("%s, just before: %v", name, err)
		}
	}
}

func TestABackupsOwnTimeIsRefusedIfEarlierCommitsAreKnownToBeMissing(t *testing.T) {
	w := newWorld()
	w.commit(3, time.Second)
	w.lose()
	w.backup(1)
	w.archive(1)
	if p, err := w.plan("", at(w.now)); protocol.CauseOf(err) != protocol.CauseTargetInGap {
		t.Errorf("%s, %v", p.End, err)
	}
}

func TestThePlansEndTimeIsATargetAfterABackupOfALaggingReplica(t *testing.T) {
	w := newWorld()
	w.commit(5, time.Second)
	w.backup(2)
	w.archive(2)
	for _, target := range []protocol.Target{latest, {Kind: protocol.TargetGTID, GTIDs: set(1, "4")}} {
		first, err := w.plan("", target)
		if err != nil {
			t.Fatal(err)
		}
		if again, err := w.plan("", at(first.EndTime)); err != nil || !again.End.Equal(first.End) {
			t.Errorf("%s: %s, want %s: %v", stamp(first.EndTime), again.End, first.End, err)
		}
	}
	if _, err := w.plan("", at(w.log[1].Commit)); protocol.CauseOf(err) != protocol.CauseTargetBeforeBackup {
		t.Errorf("a time within the backup: %v", err)
	}
}
