package store_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/protocol"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantCause(t *testing.T, err error, want protocol.Cause) {
	t.Helper()
	if got := protocol.CauseOf(err); got != want {
		t.Errorf("cause %q, want %q: %v", got, want, err)
	}
}

func open(t *testing.T, c protocol.Store) store.Store {
	t.Helper()
	s, err := store.Open(c)
	must(t, err)
	return s
}

func read(ctx context.Context, s store.Store, key string, r store.Range) (string, error) {
	body, err := s.Get(ctx, key, r)
	if err != nil {
		return "", err
	}
	defer body.Close()
	data, err := io.ReadAll(body)
	return string(data), err
}

func list(ctx context.Context, s store.Store, prefix string, depth store.Depth) (keys []string, err error) {
	for o, err := range s.List(ctx, prefix, depth) {
		if err != nil {
			return keys, err
		}
		keys = append(keys, o.Key)
	}
	return keys, nil
}

func wantKeys(t *testing.T, s store.Store, prefix string, depth store.Depth, want ...string) {
	t.Helper()
	if got, err := list(t.Context(), s, prefix, depth); err != nil || !slices.Equal(got, want) {
		t.Errorf("listing %q gave %d keys, want %d: %.200s, %v", prefix, len(got), len(want), fmt.Sprint(got), err)
	}
}

// everyCallFails checks that no method mistakes a failure for an absent object or an empty listing.
func everyCallFails(t *testing.T, s store.Store, want protocol.Cause) {
	t.Helper()
	_, err := read(t.Context(), s, "k", store.Range{})
	wantCause(t, err, want)
	_, err = list(t.Context(), s, "", store.Recursive)
	wantCause(t, err, want)
	wantCause(t, s.Put(t.Context(), "k", make([]byte, 1<<20), store.PutOptions{Immutable: true}), want)
	wantCause(t, s.Delete(t.Context(), "k"), want)
}

func TestAllStoresConform(t *testing.T) {
	for name, create := range map[string]func(*testing.T) store.Store{
		"memory":    func(*testing.T) store.Store { return storetest.NewMemory() },
		"directory": func(t *testing.T) store.Store { return open(t, protocol.Store{Directory: t.TempDir(), Path: "/a/b/"}) },
		"server": func(t *testing.T) store.Store {
			return open(t, startServer(t, t.TempDir(), false).client(t, "cnmsql-store"))
		},
		"minio":           func(t *testing.T) store.Store { return underOddPath(t, storetest.MinIO(t)) },
		"seaweedfs":       func(t *testing.T) store.Store { return underOddPath(t, seaweedFS(t)) },
		"azurite":         func(t *testing.T) store.Store { return underOddPath(t, storetest.Azurite(t)) },
		"fake-gcs-server": func(t *testing.T) store.Store { return underOddPath(t, storetest.FakeGCS(t)) },
	} {
		t.Run(name, func(t *testing.T) {
			s := create(t)
			for _, check := range []func(*testing.T, store.Store){checkListing, checkRanges, checkImmutable, checkOddKeys, checkLargeObject, checkAccess} {
				check(t, s)
			}
			if name != "seaweedfs" { // It removes empty directories in the background.
				checkEmptiedDirectory(t, s)
			}
		})
	}
}

func underOddPath(t *testing.T, c protocol.Store) store.Store {
	c.Path = "my backups/ü+1"
	return open(t, c)
}

func checkAccess(t *testing.T, s store.Store) {
	must(t, store.CheckAccess(t.Context(), s, "access/absent"))
	wantKeys(t, s, "access/", store.Recursive)
	if warning, err := store.OldVersions(t.Context(), s, "access/"); warning != "" || err != nil {
		t.Errorf("%q, %v", warning, err)
	}
}

func checkListing(t *testing.T, s store.Store) {
	wantKeys(t, s, "", store.Recursive)
	keys := []string{"l/a-1", "l/a.json", "l/a/1", "l/a/b/2", "l/a0", "lx"}
	for _, key := range keys {
		must(t, s.Put(t.Context(), key, []byte(key), store.PutOptions{}))
	}
	wantKeys(t, s, "", store.Recursive, keys...)
	wantKeys(t, s, "l/", store.Shallow, "l/a-1", "l/a.json", "l/a/", "l/a0")
	wantKeys(t, s, "nothing/", store.Shallow)
	for o, err := range s.List(t.Context(), "l/a/", store.Recursive) {
		if err != nil || o.Key != "l/a/1" || o.Size != 5 || time.Since(o.Modified).Abs() > time.Hour {
			t.Errorf("%+v, %v", o, err)
		}
		break
	}
	must(t, s.Delete(t.Context(), "l/a")) // a directory is no object
	for _, key := range []string{"l/a", "l/a0/below", "absent"} {
		_, err := read(t.Context(), s, key, store.Range{})
		wantCause(t, err, protocol.CauseObjectMissing)
	}
	for _, key := range []string{"l/a/1", "l/a/b/2", "l/a/b/2"} {
		must(t, s.Delete(t.Context(), key))
	}
	wantKeys(t, s, "l/", store.Recursive, "l/a-1", "l/a.json", "l/a0")
}

func checkEmptiedDirectory(t *testing.T, s store.Store) {
	must(t, s.Put(t.Context(), "emptied/a/b/1", nil, store.PutOptions{}))
	must(t, s.Delete(t.Context(), "emptied/a/b/1"))
	wantKeys(t, s, "emptied/", store.Shallow)
}

func checkRanges(t *testing.T, s store.Store) {
	must(t, s.Put(t.Context(), "digits", []byte("0123456789"), store.PutOptions{}))
	must(t, s.Put(t.Context(), "empty", nil, store.PutOptions{}))
	for r, want := range map[store.Range]string{
		{}: "0123456789", {Length: 1}: "0", {Offset: 7}: "789", {Offset: 2, Length: 3}: "234", {Offset: 8, Length: 99}: "89", {Offset: 10}: "", {Offset: 99, Length: 1}: "",
	} {
		if got, err := read(t.Context(), s, "digits", r); err != nil || got != want {
			t.Errorf("%+v: %q, %v", r, got, err)
		}
		if got, err := read(t.Context(), s, "empty", r); err != nil || got != "" {
			t.Errorf("%+v of an empty object: %q, %v", r, got, err)
		}
	}
}

func checkImmutable(t *testing.T, s store.Store) {
	once := store.PutOptions{Immutable: true}
	must(t, s.Put(t.Context(), "once", []byte("first"), once))
	must(t, s.Put(t.Context(), "once", []byte("first"), once))
	for _, other := range []string{"other", "firs", "first!"} {
		wantCause(t, s.Put(t.Context(), "once", []byte(other), once), protocol.CauseObjectExists)
	}
	must(t, s.Put(t.Context(), "once", []byte("replaced"), store.PutOptions{}))
	if got, err := read(t.Context(), s, "once", store.Range{}); err != nil || got != "replaced" {
		t.Errorf("%q, %v", got, err)
	}
	var writers errgroup.Group
	var winners atomic.Int32
	for i := range 8 {
		writers.Go(func() error {
			err := s.Put(t.Context(), "race/key", []byte{byte(i)}, once)
			if err == nil {
				winners.Add(1)
			} else if protocol.CauseOf(err) != protocol.CauseObjectExists {
				return err
			}
			return nil
		})
	}
	if err := writers.Wait(); err != nil || winners.Load() != 1 {
		t.Errorf("%d writers won: %v", winners.Load(), err)
	}
}

func checkOddKeys(t *testing.T, s store.Store) {
	const odd = "odd/a b+c%20&<x>?#é"
	must(t, s.Put(t.Context(), odd, []byte("x"), store.PutOptions{}))
	wantKeys(t, s, "odd/", store.Recursive, odd)
	for _, key := range []string{"", "/abs", "../up", "a/../b", "a//b", "a/", "a\x00b"} {
		wantCause(t, s.Put(t.Context(), key, nil, store.PutOptions{}), protocol.CauseStoreMisconfigured)
		wantCause(t, s.Delete(t.Context(), key), protocol.CauseStoreMisconfigured)
		_, err := s.Get(t.Context(), key, store.Range{})
		wantCause(t, err, protocol.CauseStoreMisconfigured)
	}
	for _, prefix := range []string{"../", "odd"} {
		_, err := list(t.Context(), s, prefix, store.Shallow)
		wantCause(t, err, protocol.CauseStoreMisconfigured)
	}
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.Put(canceled, "late", nil, store.PutOptions{}); !errors.Is(err, context.Canceled) {
		t.Errorf("a canceled Put: %v", err)
	}
}

func checkLargeObject(t *testing.T, s store.Store) {
	data := make([]byte, 33<<20)
	rand.Read(data)
	for range 2 { // the second is refused while it is still being sent
		must(t, s.Put(t.Context(), "large", data, store.PutOptions{Immutable: true, Bulk: true}))
	}
	if got, err := read(t.Context(), s, "large", store.Range{}); err != nil || !bytes.Equal([]byte(got), data) {
		t.Errorf("%d bytes, %v", len(got), err)
	}
}
