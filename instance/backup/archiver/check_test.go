package archiver

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/protocol"
)

func TestALossInTheStoreIsReportedAndANewBackupEndsIt(t *testing.T) {
	for name, c := range map[string]struct {
		lose  func(w *world)
		cause protocol.Cause
	}{
		"everything": {func(w *world) { w.remove("") }, protocol.CauseBackupNotFound},
		"one chunk":  {func(w *world) { w.remove("0002.chunk") }, protocol.CauseObjectMissing},
		"the last":   {func(w *world) { w.remove("0003.chunk") }, protocol.CauseObjectMissing},
		"a manifest": {func(w *world) { w.remove("manifest.json") }, protocol.CauseBackupNotFound},
		"a damaged chunk": {func(w *world) {
			key := "c/u/" + format.ChunkKey(format.Writer{Term: 2, Generation: 1}, 2)
			w.store.Set(key, append(w.store.Bytes(key)[:len(w.store.Bytes(key))-1:len(w.store.Bytes(key))-1], 0xa5, 0x5a))
		}, protocol.CauseObjectDamaged},
		"the documents, which are written again": {func(w *world) { w.remove("index/"); w.remove(format.InfoKey) }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(w *world, nodes ...*node) {
				n := nodes[0]
				n.start(chunkSize)
				w.timedBackup("old", n.executed)
				for range 3 {
					n.commit(100)
					settle()
				}
				pass(indexEvery)
				n.expectCheck("")
				c.lose(w)
				pass(indexEvery + 5*time.Second)
				n.expectCheck(c.cause)
				if _, err := w.plan(protocol.Target{Kind: protocol.TargetLatest}); name != "a damaged chunk" && protocol.CauseOf(err) != c.cause {
					t.Errorf("a recovery gives %v", err)
				}
				w.timedBackup("new", n.executed)
				n.commit(100)
				settle()
				n.expectCheck("")
				w.expectRecovery(n.executed)
			})
		})
	}
}

func TestARecoveryNeedsNoChunkBeforeItsBackup(t *testing.T) {
	simulate(t, 1, func(w *world, nodes ...*node) {
		n := nodes[0]
		n.start(chunkSize)
		n.commit(100)
		settle()
		w.remove(".chunk")
		w.timedBackup("new", n.executed)
		n.commit(100)
		settle()
		w.expectRecovery(n.executed)
	})
}

func TestANewArchiverTakesOverADamagedArchive(t *testing.T) {
	for name, damage := range map[string]func(*world){
		"a hole after the index": func(w *world) { w.remove("0002.chunk") },
		"a damaged index": func(w *world) {
			w.store.Set("c/u/"+format.IndexKey(format.Writer{Term: 2, Generation: 1}), []byte("x"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(w *world, nodes ...*node) {
				n := nodes[0]
				w.timedBackup("base", n.executed)
				kill := n.start(chunkSize)
				for range 3 {
					n.commit(100)
					settle()
				}
				kill()
				damage(w)
				n.start(chunkSize)
				settle()
				n.expectCheck("")
				w.expectRecovery(n.executed)
			})
		})
	}
}

func TestAnUnreachableStoreIsNotRecoverable(t *testing.T) {
	simulate(t, 1, func(w *world, nodes ...*node) {
		n := nodes[0]
		n.start(chunkSize)
		w.timedBackup("base", n.executed)
		settle()
		w.storeDown()
		n.commit(100)
		pass(time.Minute)
		if n.expectCheck(protocol.CauseStoreUnreachable); n.report().Check.NeedsBackup || len(n.report().State.Windows) > 0 {
			t.Errorf("the report is %+v, %+v", n.report().Check, n.report().State)
		}
		w.store.Before(nil)
		pass(3 * maxBackoff)
		n.expectCheck("")
	})
}

func TestChecksAddAtMostATenthToTheRequests(t *testing.T) {
	for _, chunks := range []int64{0, 5_000, 260_000} {
		t.Run(fmt.Sprint(chunks, " chunks"), func(t *testing.T) {
			catalog := format.Catalog{Index: &format.Index{Spans: []format.Span{{First: 1, Last: chunks}}}}
			c := checker{last: outcome{at: time.Now()}}
			// A day with a chunk every ten seconds. Each period also has an index and, without checks, a refresh.
			const periods, writes = 288, 31
			var with int64
			for range periods {
				if c.writes += writes; c.affordable(catalog) {
					with, c.writes = with+writes+cost(catalog), 0
				} else {
					with += writes + refreshRequests
				}
			}
			if without := int64(periods * (writes + refreshRequests)); with*10 > without*11 || c.writes == periods*writes {
				t.Errorf("%d requests instead of %d, and %d writes since the last check", with, without, c.writes)
			}
		})
	}
	simulate(t, 1, func(w *world, nodes ...*node) {
		n := nodes[0]
		n.start(chunkSize)
		w.timedBackup("base", n.executed)
		n.commit(100)
		pass(indexEvery + time.Minute)
		var requests atomic.Int64
		w.store.Before(func(context.Context, storetest.Call) error { requests.Add(1); return nil })
		pass(4 * indexEvery)
		if got := requests.Load(); got > 4*(1+refreshRequests) {
			t.Errorf("an idle archive made %d requests in four periods", got)
		}
	})
}
