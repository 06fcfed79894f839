package archiver

import (
	"context"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func TestACommitIsUploadedWithinTheRPOAndSharesItsChunk(t *testing.T) {
	simulate(t, 1, func(w *world, nodes ...*node) {
		n := nodes[0]
		w.backup("b", gtid.Set{})
		n.start(chunkSize)
		pass(time.Minute + 100*time.Millisecond)
		first := time.Now()
		for range 5 {
			n.commit(100)
			n.heartbeat()
			pass(time.Second)
		}
		if s := n.state(); !s.PendingSince.Equal(first) || !s.Covered.IsEmpty() {
			t.Errorf("before the upload: %+v", s)
		}
		pass(rpo - time.Since(first))
		w.expectStored(n.executed)
		w.expectRecovery(n.executed)
		s := n.state()
		if !s.Covered.Equal(n.executed) || !s.PendingSince.IsZero() || !s.Recoverable || s.LastBinlog != "binlog.000001" || s.NewestBase != "b" {
			t.Errorf("after the upload: %+v", s)
		}
		if x := w.catalog().Index; x.Next != 2 || x.Until.Before(first.Add(5*time.Second)) {
			t.Errorf("want one chunk that is complete until its upload: %+v", x)
		}
	})
}

func TestAnIdleClusterWritesOnlyTheIndexEveryFiveMinutes(t *testing.T) {
	simulate(t, 1, func(w *world, nodes ...*node) {
		n := nodes[0]
		n.commit(100)
		n.start(chunkSize)
		pass(time.Second)
		var puts atomic.Int32
		w.store.After(func(_ context.Context, c storetest.Call) error {
			if c.Op == storetest.Put && puts.Add(1) > 0 && !strings.Contains(c.Key, "/index/") {
				t.Errorf("wrote %s", c.Key)
			}
			return nil
		})
		for range 16 {
			n.heartbeat()
			pass(time.Minute)
		}
		if until := w.catalog().Index.Until; puts.Load() != 3 || time.Since(until) > indexEvery {
			t.Errorf("%d writes, complete until %s ago", puts.Load(), time.Since(until))
		}
	})
}

func TestChunksEndAtFilesAndAtSkippedTransactions(t *testing.T) {
	n := &node{w: &world{t: t, numbers: map[string]uint64{}, events: map[string][]byte{}}, uuid: "aaaaaaaa-0000-0000-0000-000000000001", dir: t.TempDir()}
	cloned := set("bbbbbbbb-0000-0000-0000-000000000001:1-9") // in gtid_purged, and in no Previous_gtids event
	n.executed, n.purged = cloned, cloned
	n.rotate()
	g := make([]gtid.Set, 7)
	for i := range g {
		g[i] = n.commit(map[bool]int{false: 100, true: 2500}[i == 5])
		n.heartbeat()
		if i == 3 {
			n.rotate()
		}
	}
	waiting := n.w.newTransaction(n.uuid, 100)
	n.write(waiting.events[:90]) // a torn tail
	var got []string
	_, err := (&Log{Dir: n.dir}).cut(n.server(), n.executed.Minus(g[2]), make([]byte, 1000), func(c format.Chunk, _ []byte) error {
		if !c.Before.Contains(cloned) {
			t.Errorf("%s lacks the cloned transactions", c.Before)
		}
		line := fmt.Sprintf("%s after %s: %s, partial %s, continued %v, complete %v",
			path.Ext(c.Source), c.Before.Minus(cloned), c.GTIDs, c.Partial, c.Continued, !c.Until.IsZero())
		got = append(got, strings.ReplaceAll(line, n.uuid+":", ""))
		return nil
	})
	want := []string{
		".000001 after : 1-2, partial , continued false, complete false",
		".000001 after 1-3: 4, partial , continued false, complete false",
		".000002 after 1-4: 5, partial , continued false, complete false",
		".000002 after 1-5: , partial 6, continued false, complete false",
		".000002 after 1-5: , partial 6, continued true, complete false",
		".000002 after 1-5: 6, partial , continued true, complete false",
		".000002 after 1-6: 7, partial , continued false, complete true",
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("%v\n%s", err, strings.Join(got, "\n"))
	}
}

func TestATransactionThatIsNotExecutedHoldsBackLaterOnesAndTheWindow(t *testing.T) {
	simulate(t, 1, func(w *world, nodes ...*node) {
		n := nodes[0]
		n.start(chunkSize)
		first := n.commit(100)
		pass(time.Second)
		waiting, since := w.newTransaction(n.uuid, 100), time.Now()
		n.log(waiting)
		n.commit(100)
		pass(2 * indexEvery)
		w.expectStored(first)
		if until := w.catalog().Index.Until; !until.Before(since) || !n.state().Missing.IsEmpty() {
			t.Errorf("complete until %s, waiting since %s: %+v", until, since, n.state())
		}
		n.execute(waiting)
		pass(rpo)
		w.expectStored(n.executed)
	})
}

// Each call of the store in turn fails, loses its response, hangs, or is the last before the archiver is killed.
func TestCoverageIsOnlyWhatStoredChunksHold(t *testing.T) {
	for _, fault := range []string{"fails", "loses its response", "hangs", "kills"} {
		for at, reached := int32(1), true; reached; at++ {
			simulate(t, 1, func(w *world, nodes ...*node) {
				n := nodes[0]
				w.backup("b", gtid.Set{})
				var calls atomic.Int32
				killed := make(chan struct{})
				h := hook(func(ctx context.Context, _ storetest.Call) error {
					if calls.Add(1) != at {
						return nil
					}
					if fault == "kills" {
						close(killed)
					}
					if fault == "hangs" || fault == "kills" {
						<-ctx.Done()
					}
					return errDown
				})
				if fault == "fails" || fault == "hangs" {
					w.store.Before(h)
				} else {
					w.store.After(h)
				}
				var checked gtid.Set
				n.onReport = func(a protocol.Archive) {
					if a.State != nil && !checked.Equal(a.State.Covered) {
						if checked = a.State.Covered; !w.stored().Contains(checked) {
							w.t.Errorf("call %d %s: reported %s, stored %s", at, fault, checked, w.stored())
						}
					}
				}
				kill := n.start(1000)
				for file := range 5 {
					n.commit(map[bool]int{false: 100, true: 2500}[file == 2])
					n.rotate()
					pass(2 * time.Second)
					select {
					case <-killed:
						kill()
						kill, killed = n.start(1000), nil
					default:
					}
					// The instance purges what is reported as covered, so a false claim would be a hole.
					if s := n.report().State; s != nil && s.Covered.Contains(n.executed) {
						n.purgeAll()
					}
				}
				reached = calls.Load() >= at
				if fault == "hangs" {
					pass(catalogTimeout)
				}
				pass(rpo)
				w.expectStored(n.executed)
				w.expectRecovery(n.executed)
				if !reached && at < 10 {
					w.t.Errorf("only %d calls were tried", at)
				}
			})
		}
	}
}

func TestAnOutageIsReportedWithItsBacklogAndRetriedEveryThirtySeconds(t *testing.T) {
	simulate(t, 1, func(w *world, nodes ...*node) {
		n := nodes[0]
		n.start(chunkSize)
		pass(time.Second)
		var attempts atomic.Int32
		w.store.Before(func(context.Context, storetest.Call) error { attempts.Add(1); return errDown })
		began := time.Now()
		for range 3 {
			n.commit(100)
			n.rotate()
			pass(time.Minute)
		}
		a := n.report()
		if a.Failure == nil || a.Failure.Cause != protocol.CauseStoreUnreachable || a.FailingSince.Sub(began) > rpo ||
			a.State.PendingFiles != 3 || !a.State.PendingSince.Equal(began) || attempts.Load() > 12+6 { // uploads and checks
			t.Errorf("after %d attempts: %+v, %+v", attempts.Load(), a, a.State)
		}
		w.store.Before(nil)
		pass(maxBackoff + 2*time.Second)
		w.expectStored(n.executed)
		if s := n.state(); s.PendingFiles != 0 || s.Term != 2 {
			t.Errorf("afterwards: %+v", s)
		}
	})
}

func TestSteppingDownAndStoppingUploadAtOnce(t *testing.T) {
	simulate(t, 1, func(w *world, nodes ...*node) {
		n := nodes[0]
		n.start(chunkSize)
		pass(time.Second)
		seen := n.commit(100)
		pass(time.Second)
		w.locked(func() { n.writable = false })
		n.commit(100) // released without an acknowledgement
		pass(time.Second)
		w.expectStored(seen)

		w.locked(func() { n.writable, n.final = true, true })
		pass(time.Second)
		w.expectStored(n.executed)
		if until := w.catalog().Index.Until; time.Since(until) > time.Second {
			t.Errorf("complete until %s ago", time.Since(until))
		}
	})
}

func TestTheDestinationIsReloaded(t *testing.T) {
	simulate(t, 1, func(w *world, nodes ...*node) {
		n := nodes[0]
		refused := func(why string) {
			t.Helper()
			pass(maxBackoff)
			if f := n.report().Failure; f == nil || f.Cause != protocol.CauseStoreMisconfigured || len(w.store.Keys()) > 0 || strings.Contains(f.Message, "hunter2") {
				t.Fatalf("%s: %v, wrote %v", why, f, w.store.Keys())
			}
		}
		check(t, os.Remove(w.destination))
		n.commit(100)
		n.start(chunkSize)
		refused("no Secret")
		check(t, os.WriteFile(w.destination, []byte(`{"store": hunter2`), 0o600))
		refused("no JSON")
		w.mount(protocol.Destination{ArchiveID: "other"})
		refused("another Cluster's archive")

		// The store rejects the old secret while a chunk is being retried.
		rejecting := storetest.NewMemory()
		rejecting.SetReadOnly(true)
		moved := storetest.NewMemory()
		w.locked(func() { w.stores["old"], w.stores["new"], w.stores["moved"] = rejecting, w.store, moved })
		w.mount(protocol.Destination{ArchiveID: "u"})
		pass(maxBackoff)
		w.mount(protocol.Destination{ArchiveID: "u", Store: protocol.Store{EncryptionKey: "old"}})
		n.commit(100)
		pass(time.Minute)
		if f := n.report().Failure; f == nil || f.Cause != protocol.CauseStoreAccessDenied {
			t.Fatalf("with the old secret: %v", f)
		}
		w.mount(protocol.Destination{ArchiveID: "u", Store: protocol.Store{EncryptionKey: "new"}})
		pass(maxBackoff)
		if w.expectStored(n.executed); n.state().Term != 2 {
			t.Errorf("a new secret began term %d", n.state().Term)
		}

		w.mount(protocol.Destination{ArchiveID: "u", Store: protocol.Store{Path: "moved"}})
		pass(time.Second)
		w.store = moved
		w.expectStored(n.executed)
	})
}
