package repository_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/protocol"
)

func TestARecoveryListsTheChunksOnce(t *testing.T) {
	f := newFixture(t)
	f.backup("b")
	f.commit(2, time.Second)
	var listings atomic.Int32
	f.memory.Before(func(_ context.Context, c storetest.Call) error {
		if c.Op == storetest.List && strings.HasSuffix(c.Key, format.ChunkDir(f.current.Writer)) {
			listings.Add(1)
		}
		return nil
	})
	if f.expect(protocol.Recovery{Target: latest}, "b<1><2>"); listings.Load() != 1 {
		t.Errorf("listed the chunks %d times, want once", listings.Load())
	}
}

// largeReads fails a read if two objects are read beyond their first 300 KiB at the same time.
type largeReads struct {
	store.Store
	running atomic.Int32
}

type readerFunc func() error

func (f readerFunc) Read([]byte) (int, error) { return 0, f() }

func (s *largeReads) Get(ctx context.Context, key string, r store.Range) (io.ReadCloser, error) {
	body, err := s.Store.Get(ctx, key, r)
	if err != nil {
		return nil, err
	}
	return io.NopCloser(io.MultiReader(io.LimitReader(body, 300<<10), readerFunc(func() error {
		defer s.running.Add(-1)
		if s.running.Add(1) > 1 {
			return errors.New("two large objects are in memory")
		}
		for range 10_000 {
			runtime.Gosched()
		}
		return io.EOF
	}), body)), nil
}

func TestLargeManifestsAreReadOneAtATime(t *testing.T) {
	f := newFixture(t)
	parts := slices.Repeat([]format.Part{{Size: 1, SHA256: strings.Repeat("0", 64)}}, 4000)
	for n := range 6 {
		_, err := f.PutManifest(t.Context(), format.Manifest{ID: fmt.Sprint("b", n), Method: format.MethodClone, Parts: parts})
		must(t, err)
	}
	var c format.Catalog
	_, err := repository.New(&largeReads{Store: f.memory}, f.codec, format.Info{ID: "first", Cluster: "c1"}).Refresh(t.Context(), &c)
	if err != nil || len(c.Bases) != 6 || c.Bases[0].PartCount != len(parts) {
		t.Errorf("read %d manifests (%v), want 6 with %d parts", len(c.Bases), err, len(parts))
	}
}
