package archiver

import (
	"testing"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	sourceUUID    = "bbbbbbbb-0000-0000-0000-000000000001"
	successorUUID = "bbbbbbbb-0000-0000-0000-000000000002"
)

func apply(t transaction, nodes ...*node) {
	for _, n := range nodes {
		n.log(t)
		n.execute(t)
	}
}

// behindItsArchive fails a replica cluster over to b, which lacks the last archived transaction. It returns that one.
func behindItsArchive(w *world, a, b *node) transaction {
	w.locked(func() { w.standby = &Standby{} })
	w.backup("base", gtid.Set{})
	kill := a.start(chunkSize)
	pass(time.Second)
	apply(w.newTransaction(sourceUUID, 100), a, b)
	last := w.newTransaction(sourceUUID, 100)
	apply(last, a)
	pass(2 * rpo)
	kill()
	w.promote(b, 2)
	b.start(chunkSize)
	pass(2 * rpo)
	if s := b.state(); !s.Disowned.IsEmpty() || !s.Recoverable {
		w.t.Fatalf("a primary that is only behind reports %+v", s)
	}
	w.expectRecovery(a.executed)
	return last
}

func TestAStandbyThatCatchesUpContinuesItsArchive(t *testing.T) {
	simulate(t, 2, func(w *world, n ...*node) {
		apply(behindItsArchive(w, n[0], n[1]), n[1])
		apply(w.newTransaction(sourceUUID, 100), n[1])
		pass(2 * rpo)
		w.expectStored(n[1].executed)
		w.expectRecovery(n[1].executed)
		if x := w.catalog().Index; x.Version() != 1 || !x.Disowned.IsEmpty() {
			t.Errorf("the index is %+v", x)
		}
	})
}

func TestAStandbyDisownsWhatItWillNeverGet(t *testing.T) {
	for name, leave := range map[string]func(*world, *node){
		"the source failed over without it": func(w *world, n *node) { apply(w.newTransaction(successorUUID, 100), n) },
		"it was promoted":                   func(w *world, _ *node) { w.locked(func() { w.standby = nil }) },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 2, func(w *world, n ...*node) {
				lost := behindItsArchive(w, n[0], n[1])
				leave(w, n[1])
				pass(2 * rpo)
				if s := n[1].state(); !s.Disowned.Equal(lost.gtid) {
					t.Errorf("disowned %q, want %s", s.Disowned, lost.gtid)
				}
				w.expectRecovery(n[1].executed)
			})
		})
	}
}

func TestALaggingStandbyRefusesATimeThatItHasNotReached(t *testing.T) {
	simulate(t, 1, func(w *world, n ...*node) {
		w.backup("base", gtid.Set{})
		pass(time.Minute)
		delayed, reached := w.newTransaction(sourceUUID, 100), time.Now().Add(time.Minute)
		w.locked(func() { w.standby = &Standby{Until: reached} })
		n[0].start(chunkSize)
		pass(time.Hour)
		apply(delayed, n[0])
		pass(rpo / 2)
		if since := n[0].state().PendingSince; !since.IsZero() && time.Since(since) > rpo {
			t.Errorf("archiving lags since %s", since)
		}
		pass(2 * indexEvery)
		for at, want := range map[time.Time]protocol.Cause{reached: "", reached.Add(time.Second): protocol.CauseTargetBeyondArchive} {
			_, err := open(w.store).Plan(w.ctx(), w.catalog(), "", protocol.Target{Kind: protocol.TargetTime, Time: at})
			if protocol.CauseOf(err) != want {
				t.Errorf("at %s: got %v, want %q", at, err, want)
			}
		}
	})
}
