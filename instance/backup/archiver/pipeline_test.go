package archiver

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// onChunks calls a function with the number of each chunk that an archiver stores.
func onChunks(do func(ctx context.Context, number int) error) storetest.Hook {
	return hook(func(ctx context.Context, c storetest.Call) error {
		if _, n, is := format.ParseChunkKey(strings.TrimPrefix(c.Key, "c/u/")); is && c.Op == storetest.Put {
			return do(ctx, int(n))
		}
		return nil
	})
}

var unconfirmedField = regexp.MustCompile(`"unconfirmed":\d+,`)

// asReleased copies a store as a reader sees it that does not know Chunk.Unconfirmed.
func (w *world) asReleased() store.Store {
	released := storetest.NewMemory()
	for _, key := range w.store.Keys() {
		header, body, _ := bytes.Cut(w.store.Bytes(key), []byte("\n"))
		var e struct{ Document json.RawMessage }
		check(w.t, json.Unmarshal(header, &e))
		document := unconfirmedField.ReplaceAll(e.Document, nil)
		released.Set(key, fmt.Appendf(nil, `{"format":1,"sha256":"%x","document":%s}`+"\n%s", sha256.Sum256(document), document, body))
	}
	return released
}

func (w *world) planIn(s store.Store, target protocol.Target) (format.Plan, error) {
	c, err := open(s).Catalog(w.ctx())
	check(w.t, err)
	return open(s).Plan(w.ctx(), c, "", target)
}

// commitSixChunks logs four transactions for chunks of 1,000 bytes. It returns what the first so many chunks complete.
func commitSixChunks(n *node, replicas ...*node) []gtid.Set {
	complete := []gtid.Set{{}}
	for _, size := range []int{800, 2500, 800, 800} {
		for range size / 1000 {
			complete = append(complete, n.executed)
		}
		n.commit(size, replicas...)
		complete = append(complete, n.executed)
	}
	return complete
}

// Every subset of five parallel uploads fails. The archiver then goes on, or is killed and has a successor.
func TestParallelUploadsClaimOnlyWhatIsStored(t *testing.T) {
	for _, fault := range []string{"fail", "lose their responses", "hang", "hang until a failover"} {
		for subset := 1; subset < 1<<5; subset++ {
			t.Run(fmt.Sprintf("%05b %s", subset, fault), func(t *testing.T) {
				simulate(t, 2, func(w *world, nodes ...*node) { failUploads(w, nodes[0], nodes[1], fault, subset) })
			})
		}
	}
}

func failUploads(w *world, n, replica *node, fault string, subset int) {
	w.backup("b", gtid.Set{})
	complete, confirmed := commitSixChunks(n, replica), 0
	for subset>>confirmed&1 == 0 {
		confirmed++
	}
	inject := w.store.Before
	if fault == "lose their responses" {
		inject = w.store.After
	}
	inject(onChunks(func(ctx context.Context, number int) error {
		if time.Sleep(time.Duration(10-number) * time.Millisecond); subset>>(number-1)&1 == 0 { // They arrive in reverse.
			return nil
		}
		if strings.HasPrefix(fault, "hang") {
			<-ctx.Done()
		}
		return errDown
	}))
	kill := n.start(1000)
	pass(2*putTimeout + time.Second)
	if a := n.report(); a.Failure == nil || !a.State.Covered.Equal(complete[confirmed]) {
		w.t.Fatalf("reported %+v and %v, want a failure and %q covered", a.State, a.Failure, complete[confirmed])
	}
	stored := complete[confirmed]
	if fault == "lose their responses" {
		stored = complete[5]
	}
	w.expectStored(stored)
	w.expectRecovery(stored)
	// A released reader takes a hole for a lost object. It still recovers what precedes it.
	plan, err := w.planIn(w.asReleased(), protocol.Target{Kind: protocol.TargetLatest})
	if protocol.CauseOf(err) == protocol.CauseObjectMissing {
		target := protocol.Target{Kind: protocol.TargetGTID, GTIDs: stored}
		if stored.IsEmpty() {
			target = protocol.Target{Kind: protocol.TargetImmediate}
		}
		plan, err = w.planIn(w.asReleased(), target)
	}
	if err != nil || !plan.End.Equal(stored) {
		w.t.Errorf("a released reader recovers %q (%v), want %q", plan.End, err, stored)
	}
	if inject(nil); fault == "hang until a failover" {
		kill()
		w.promote(replica, 2)
		replica.start(700)
	}
	pass(putTimeout + maxBackoff)
	w.expectStored(n.executed)
	w.expectRecovery(n.executed)
	if plan, err := w.planIn(w.asReleased(), protocol.Target{Kind: protocol.TargetLatest}); err != nil || !plan.End.Equal(n.executed) {
		w.t.Errorf("afterwards a released reader recovers %q (%v), want %q", plan.End, err, n.executed)
	}
}

func TestLostChunksAreNotTakenForUnfinishedUploads(t *testing.T) {
	simulate(t, 1, func(w *world, nodes ...*node) {
		w.backup("b", gtid.Set{})
		w.store.Before(onChunks(func(context.Context, int) error { time.Sleep(time.Millisecond); return nil }))
		kill := nodes[0].start(1000)
		pass(time.Second)
		commitSixChunks(nodes[0])
		pass(rpo)
		kill()
		writer := w.catalog().Index.Writer
		for _, number := range []int64{2, 3, 1, 5, 4} {
			check(w.t, w.store.Delete(w.ctx(), "c/u/"+format.ChunkKey(writer, number)))
			if plan, err := w.planIn(w.store, protocol.Target{Kind: protocol.TargetLatest}); protocol.CauseOf(err) != protocol.CauseObjectMissing {
				w.t.Errorf("without chunk %d, a recovery ends at %q (%v), want a refusal", number, plan.End, err)
			}
		}
	})
}

func TestABacklogIsUploadedInParallelAndIndexedOnTheWay(t *testing.T) {
	const chunks, latency = indexEveryChunks + 100, 100 * time.Millisecond
	simulate(t, 1, func(w *world, nodes ...*node) {
		n := nodes[0]
		for range chunks {
			n.commit(100)
		}
		var running atomic.Int32
		w.store.Before(onChunks(func(_ context.Context, number int) error {
			defer running.Add(-1)
			if running.Add(1) > maxUploads {
				w.t.Errorf("over %d uploads at a time", maxUploads)
			}
			if number == chunks {
				var stored struct{ Document format.Index }
				if err := json.Unmarshal(w.store.Bytes("c/u/index/2-1.json"), &stored); err != nil || stored.Document.Next < indexEveryChunks {
					w.t.Errorf("at the last chunk, the stored index ends at %d (%v)", stored.Document.Next, err)
				}
			}
			time.Sleep(latency)
			return nil
		}))
		n.start(300) // One transaction fills a chunk.
		pass(chunks * latency / 14)
		w.expectStored(n.executed)
	})
}

func TestAStalledStoreBoundsTheBytesInMemory(t *testing.T) {
	simulate(t, 1, func(w *world, _ ...*node) {
		w.store.Before(onChunks(func(ctx context.Context, _ int) error { <-ctx.Done(); return errDown }))
		a := New(Options{})
		a.destination.repository, a.term = open(w.store), &term{next: 1, catalog: format.Catalog{Index: &format.Index{}}}
		events := make([]byte, chunkSize)
		rand.NewChaCha8([32]byte{}).Read(events)
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		p, accepted := &pipeline{a: a, term: a.term}, 0
		for p.add(ctx, format.Chunk{}, events, false) == nil {
			accepted++
		}
		if accepted*chunkSize != maxUploadBytes || a.term != nil {
			w.t.Errorf("accepted %d chunks, and the term is %v; want %d, and no term that reuses their numbers", accepted, a.term, maxUploadBytes/chunkSize)
		}
	})
}
