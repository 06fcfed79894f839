package archiver

import (
	"bytes"
	"os"
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// settle lets the archiver upload and check the store.
func settle() { pass(rpo + 5*time.Second) }

// reset is RESET BINARY LOGS AND GTIDS.
func (n *node) reset() {
	for _, file := range n.files {
		check(n.w.t, os.Remove(n.path(file)))
	}
	n.w.locked(func() { n.executed, n.purged, n.w.numbers[n.uuid] = gtid.Set{}, gtid.Set{}, 0 })
	n.files, n.rotations, n.logged = nil, 0, gtid.Set{}
	n.rotate()
}

func (n *node) commitMany(count int) {
	for range count {
		n.commit(100)
	}
}

// timedBackup is a base backup that takes a few seconds.
func (w *world) timedBackup(id string, of gtid.Set) {
	m := format.Manifest{Method: format.MethodClone, ID: id, GTIDs: of, StartedAt: time.Now(), ConsistentAt: time.Now()}
	pass(5 * time.Second)
	_, err := open(w.store).PutManifest(w.ctx(), m)
	check(w.t, err)
	w.locked(func() { w.revision++ })
}

func (w *world) plan(t protocol.Target) (format.Plan, error) {
	return open(w.store).Plan(w.ctx(), w.catalog(), "", t)
}

func (w *world) expectRefusal(t protocol.Target, cause protocol.Cause) {
	w.t.Helper()
	if plan, err := w.plan(t); protocol.CauseOf(err) != cause {
		w.t.Fatalf("a recovery to %+v ends at %q (%v), want %s", t, plan.End, err, cause)
	}
}

// expectCheck requires the cause of the reported check; empty for a recoverable archive.
func (n *node) expectCheck(cause protocol.Cause) {
	n.w.t.Helper()
	c := n.report().Check
	if c == nil || !c.Done || (c.Failure == nil) != (cause == "") || c.Failure != nil && c.Failure.Cause != cause {
		n.w.t.Fatalf("the check reports %+v, want the cause %q", c, cause)
	}
}

func TestAResetStartsANewHistory(t *testing.T) {
	for name, running := range map[string]bool{"between two rounds": true, "while no archiver runs": false} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(w *world, nodes ...*node) {
				n := nodes[0]
				kill := n.start(chunkSize)
				w.timedBackup("old", n.executed)
				n.commitMany(30)
				committed, before := time.Now(), n.executed
				settle()
				if running {
					pass(time.Minute)
					committed = time.Now().Add(-2 * time.Second) // later than the last index
				} else {
					kill()
				}
				n.reset()
				n.commitMany(50)
				if !running {
					n.start(chunkSize)
				}
				settle()
				n.expectCheck(protocol.CauseBackupNotFound)
				w.expectRefusal(protocol.Target{Kind: protocol.TargetLatest}, protocol.CauseBackupNotFound)
				w.expectRefusal(protocol.Target{Kind: protocol.TargetTime, Time: time.Now()}, protocol.CauseTargetInGap)
				if n.state().HistoryStartedAt.IsZero() {
					t.Error("the new history is not reported")
				}

				w.timedBackup("new", n.executed)
				n.commit(100)
				settle()
				n.expectCheck("")
				if plan, err := w.plan(protocol.Target{Kind: protocol.TargetLatest}); err != nil || plan.Base.ID != "new" || !plan.End.Equal(n.executed) {
					t.Errorf("the latest point is %q from %s (%v)", plan.End, plan.Base.ID, err)
				}
				if plan, err := w.plan(protocol.Target{Kind: protocol.TargetTime, Time: committed}); err != nil || plan.Base.ID != "old" || !plan.End.Equal(before) {
					t.Errorf("the time before the reset is %q from %s (%v)", plan.End, plan.Base.ID, err)
				}
				w.expectRefusal(protocol.Target{Kind: protocol.TargetGTID, GTIDs: set(n.uuid + ":1-20")}, protocol.CauseAmbiguousArchive)
				if !bytes.HasPrefix(w.store.Bytes("c/u/"+format.InfoKey), []byte(`{"format":2,`)) {
					t.Error("a version that knows one history would still open and prune the archive")
				}
			})
		})
	}
}

func TestPurgingAndRestartingKeepTheHistoryAndTheFormat(t *testing.T) {
	simulate(t, 1, func(w *world, nodes ...*node) {
		n := nodes[0]
		kill := n.start(chunkSize)
		w.timedBackup("base", n.executed)
		n.commitMany(3)
		settle()
		n.purgeAll()
		settle()
		kill()
		n.start(chunkSize)
		n.commit(100)
		settle()
		n.expectCheck("")
		w.expectRecovery(n.executed)
		for _, key := range w.store.Keys() {
			if !bytes.HasPrefix(w.store.Bytes(key), []byte(`{"format":1,`)) {
				t.Errorf("%s is not in format 1", key)
			}
		}
	})
}

func TestADisownedTransactionStaysDeadWhenItsGTIDIsUsedAgain(t *testing.T) {
	simulate(t, 2, func(w *world, nodes ...*node) {
		old, next := nodes[0], nodes[1]
		kill := old.start(chunkSize)
		w.timedBackup("base", old.executed)
		old.commit(100, next)
		lost := old.commit(1000)
		settle()
		kill()
		w.promote(next, 2)
		next.start(chunkSize)
		next.commit(100)
		settle()

		w.locked(func() { w.numbers[old.uuid]-- })
		again := w.newTransaction(old.uuid, 10)
		next.log(again)
		next.execute(again)
		settle()
		next.expectCheck("")
		plan, err := w.plan(protocol.Target{Kind: protocol.TargetLatest})
		if err != nil || !plan.End.Equal(next.executed) || !next.state().Disowned.IsEmpty() {
			t.Fatalf("the latest point is %q (%v), with %q disowned", plan.End, err, next.state().Disowned)
		}
		var replayed []byte
		for e, err := range open(w.store).Chunks(w.ctx(), plan.Spans, plan.End) {
			if check(t, err); e.Chunk.GTIDs.Minus(e.Skip).Contains(lost) {
				replayed = append(replayed, e.Data...)
			}
		}
		if !bytes.Equal(replayed, again.events) {
			t.Errorf("%s is replayed from %d bytes, want the %d of the later transaction", lost, len(replayed), len(again.events))
		}
	})
}

func TestABackupFromBeforeAResetIsNotExtendedOnceArchivingBegins(t *testing.T) {
	simulate(t, 1, func(w *world, nodes ...*node) {
		n := nodes[0]
		n.commitMany(3)
		w.timedBackup("old", n.executed)
		n.reset()
		n.commitMany(5)
		n.start(chunkSize)
		settle()
		n.expectCheck(protocol.CauseBackupNotFound)
		if plan, err := open(w.store).Plan(w.ctx(), w.catalog(), "old", protocol.Target{Kind: protocol.TargetImmediate}); err != nil || len(plan.Spans) > 0 {
			t.Errorf("the backup by itself gives %+v, %v", plan, err)
		}
	})
}

// remove deletes the objects whose keys contain a text.
func (w *world) remove(part string) {
	for _, key := range w.store.Keys() {
		if strings.Contains(key, part) {
			check(w.t, w.store.Delete(w.ctx(), key))
		}
	}
}
