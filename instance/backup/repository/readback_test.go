package repository_test

import (
	"context"
	"errors"
	"iter"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/protocol"
)

// lagging lists nothing before a moment.
type lagging struct {
	*storetest.Memory
	until time.Time
}

func (l *lagging) List(ctx context.Context, prefix string, depth store.Depth) iter.Seq2[store.Object, error] {
	if time.Now().Before(l.until) {
		return func(func(store.Object, error) bool) {}
	}
	return l.Memory.List(ctx, prefix, depth)
}

func TestABackupCompletesOnlyIfItCanBeListedAndReadBack(t *testing.T) {
	part := func(n int) string { return "c/u/" + format.PartKey("b", n) }
	for name, tc := range map[string]struct {
		fault func(*lagging)
		want  protocol.Cause
	}{
		"a healthy store":      {func(*lagging) {}, ""},
		"listings lag":         {func(s *lagging) { s.until = time.Now().Add(3 * time.Second) }, ""},
		"listings stay empty":  {func(s *lagging) { s.until = time.Now().Add(time.Hour) }, protocol.CauseStoreMisconfigured},
		"a part is lost":       {func(s *lagging) { s.Delete(context.Background(), part(1)) }, protocol.CauseObjectMissing},
		"a part is cut short":  {func(s *lagging) { s.Set(part(1), []byte("x")) }, protocol.CauseObjectDamaged},
		"the content is wrong": {func(s *lagging) { s.Set(part(2), make([]byte, len(s.Bytes(part(2))))) }, protocol.CauseObjectDamaged},
		"parts cannot be read": {func(s *lagging) {
			s.Before(func(_ context.Context, c storetest.Call) error {
				if c.Op == storetest.Get && strings.HasSuffix(c.Key, ".part") {
					return protocol.Failf(protocol.CauseStoreAccessDenied, "denied")
				}
				return nil
			})
		}, protocol.CauseStoreAccessDenied},
	} {
		t.Run(name, func(t *testing.T) {
			// Pooled zstd coders have channels, which must not enter or leave a bubble. Two collections empty a pool.
			runtime.GC()
			runtime.GC()
			defer runtime.GC()
			defer runtime.GC()
			synctest.Test(t, func(t *testing.T) {
				s := &lagging{Memory: storetest.NewMemory()}
				r, m := repository.New(s, newCodec(t), format.Info{ID: "u", Cluster: "c"}), format.Manifest{ID: "b", Method: format.MethodClone}
				for n := range 3 {
					p, err := r.PutPart(t.Context(), m.ID, n, []byte("data"))
					must(t, err)
					m.Parts = append(m.Parts, p)
				}
				tc.fault(s)
				_, err := r.Complete(t.Context(), m)
				if exists := s.Bytes("c/u/"+format.ManifestKey("b")) != nil; protocol.CauseOf(err) != tc.want || exists != (err == nil) {
					t.Errorf("%v; the manifest exists: %t", err, exists)
				}
				if err := r.ReadBack(t.Context(), m); protocol.CauseOf(err) != tc.want {
					t.Errorf("on a second attempt: %v", err)
				}
			})
		})
	}
}

func TestNothingStartsInAStoreThatDoesNotListItsWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &lagging{storetest.NewMemory(), time.Now().Add(time.Hour)}
		r := repository.New(s, newCodec(t), format.Info{ID: "u", Cluster: "c"})
		must(t, r.Init(t.Context()))
		if err := r.CheckListed(t.Context()); !errors.Is(err, store.ErrUnlisted) {
			t.Errorf("a backup: %v", err)
		}
		if err := r.PutIndex(t.Context(), format.Index{Writer: format.Writer{Term: 1, Generation: 1}, Next: 1}, true); !errors.Is(err, store.ErrUnlisted) {
			t.Errorf("a takeover: %v", err)
		}
	})
}
