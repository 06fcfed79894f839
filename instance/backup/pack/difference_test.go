package pack

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"

	"pgregory.net/rapid"

	"cnmsql.co/operator/internal/protocol"
)

// failer is a test or a property test.
type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

func ok(t failer, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("%v", err)
	}
}

func writeAt(t failer, path string, offset, length int64) {
	t.Helper()
	ok(t, os.MkdirAll(filepath.Dir(path), 0o750))
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o640)
	ok(t, err)
	data := make([]byte, length)
	rand.Read(data)
	_, err = f.WriteAt(data, offset)
	ok(t, errors.Join(err, f.Close()))
}

// stored is a backup in memory.
type stored struct {
	mu            sync.Mutex
	parts, hashes [][]byte
	covers        int64
}

func (s *stored) put(_ context.Context, p Part) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.parts) <= p.Number {
		s.parts = append(s.parts, nil)
	}
	s.parts[p.Number], s.covers = bytes.Clone(p.Data), s.covers+p.Covers
	return nil
}

func (s *stored) size() int { return len(slices.Concat(s.parts...)) }

// recut makes a part of each record, so that every place is a boundary between parts.
func recut(t failer, parts [][]byte) (small [][]byte) {
	t.Helper()
	for rest := slices.Concat(parts...); len(rest) > 0; {
		_, _, after, err := cutRecord(rest)
		ok(t, err)
		small, rest = append(small, rest[:len(rest)-len(after)]), after
	}
	return small
}

func list(t failer, dir string) Listing {
	t.Helper()
	l, err := List(dir, func(string) bool { return false })
	ok(t, err)
	return l
}

func full(ctx context.Context, t failer, dir string) *stored {
	t.Helper()
	s := &stored{}
	ok(t, list(t, dir).Pack(ctx, s.put, func(_ context.Context, piece []byte) error {
		s.hashes = append(s.hashes, bytes.Clone(piece))
		return nil
	}))
	return s
}

func differential(ctx context.Context, t failer, dir string, base *stored, limit int64) (*stored, error) {
	t.Helper()
	spool, err := os.Create(dir + ".spool")
	ok(t, err)
	defer spool.Close()
	s, l := &stored{}, list(t, dir)
	d, err := l.Compare(ctx, Comparison{Hashes: source(base.hashes...)(ctx, 0), Limit: limit, Spool: spool, Compared: func(int64) {}})
	if err != nil {
		return nil, err
	}
	if ok(t, d.Pack(ctx, s.put)); s.covers != l.Size {
		t.Fatalf("the parts cover %d of %d bytes", s.covers, l.Size)
	}
	return s, nil
}

func requireSame(t failer, got, want string) {
	t.Helper()
	content := func(dir string) map[string][]byte {
		files := map[string][]byte{}
		ok(t, fs.WalkDir(os.DirFS(dir), ".", func(path string, d fs.DirEntry, err error) error {
			if files[path] = nil; err == nil && !d.IsDir() {
				files[path], err = os.ReadFile(filepath.Join(dir, path))
			}
			return err
		}))
		return files
	}
	if a, b := content(got), content(want); !maps.EqualFunc(a, b, bytes.Equal) {
		t.Fatalf("the restored files %v differ from %v", slices.Sorted(maps.Keys(a)), slices.Sorted(maps.Keys(b)))
	}
}

// change makes a random change to a directory. The names sort differently as strings and in a walk.
func change(t *rapid.T, dir string) {
	names := rapid.SampledFrom([]string{"a/b", "a/c", "a.b", "a-b", "b", "c/d/e"})
	place := rapid.OneOf(rapid.Int64Range(0, 6*PageSize), rapid.SampledFrom([]int64{PageSize, 2 * PageSize, 4096, 5 * PageSize}))
	path := filepath.Join(dir, names.Draw(t, "name"))
	// A change of a file that does not exist fails, and changes nothing.
	switch rapid.SampledFrom([]string{"write", "write", "write", "truncate", "delete", "rename", "punch"}).Draw(t, "change") {
	case "write":
		writeAt(t, path, place.Draw(t, "offset"), place.Draw(t, "length"))
	case "truncate":
		_ = os.Truncate(path, place.Draw(t, "size"))
	case "delete":
		_ = os.Remove(path)
	case "rename":
		_ = os.Rename(path, filepath.Join(dir, names.Draw(t, "to")))
	case "punch":
		const punchHole = 3 // FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE
		f, _ := os.OpenFile(path, os.O_WRONLY, 0)
		_ = syscall.Fallocate(int(f.Fd()), punchHole, place.Draw(t, "offset"), place.Draw(t, "length"))
		_ = f.Close()
	}
}

func TestADifferentialRestoresAnyChangesAndResumesAnywhere(t *testing.T) {
	ctx, root, errCrash := t.Context(), t.TempDir(), errors.New("crash")
	rapid.Check(t, func(t *rapid.T) {
		from, to := filepath.Join(root, "from"), filepath.Join(root, "to")
		ok(t, errors.Join(os.RemoveAll(from), os.RemoveAll(to), os.Mkdir(from, 0o750), os.Mkdir(to, 0o750)))
		for range rapid.IntRange(0, 12).Draw(t, "before") {
			change(t, from)
		}
		base := full(ctx, t, from)
		for range rapid.IntRange(0, 6).Draw(t, "after") {
			change(t, from)
		}
		d, err := differential(ctx, t, from, base, math.MaxInt64)
		ok(t, err)
		if rapid.Bool().Draw(t, "small parts") {
			d.parts = recut(t, d.parts)
		}
		b := Backup{Parts: source(d.parts...), Base: source(recut(t, base.parts)...)}
		// The first run gets further than the cursor that the second starts from.
		var reached []Cursor
		stopAfter := rapid.IntRange(1, 30).Draw(t, "crash")
		b.Reached = func(c Cursor) error {
			if reached = append(reached, c); len(reached) == stopAfter {
				return errCrash
			}
			return nil
		}
		size, err := b.Unpack(ctx, to)
		if errors.Is(err, errCrash) {
			b.From, b.Reached = rapid.SampledFrom(reached).Draw(t, "cursor"), nil
			size, err = b.Unpack(ctx, to)
		}
		if want := list(t, from).Size; err != nil || size != want {
			t.Fatalf("restored %d of %d bytes: %v", size, want, err)
		}
		requireSame(t, to, from)
	})
}

func TestADifferentialStoresOnlyChangedPagesAndKeepsHoles(t *testing.T) {
	from, to := t.TempDir(), t.TempDir()
	large, sparse := filepath.Join(from, "db/large.ibd"), filepath.Join(from, "sparse")
	writeAt(t, large, 0, PartSize+3*PageSize+5)
	writeAt(t, sparse, 0, PageSize)
	writeAt(t, sparse, 100*PageSize, 10)
	base := full(t.Context(), t, from)
	writeAt(t, large, 7*PageSize+1, 1)
	writeAt(t, large, PartSize-1, 1) // This page is in both parts of the base.
	writeAt(t, sparse, 50*PageSize, 4096)

	if _, err := differential(t.Context(), t, from, base, 3*PageSize-1); !errors.Is(err, ErrTooDifferent) {
		t.Errorf("three changed pages above the limit: got %v", err)
	}
	d, err := differential(t.Context(), t, from, base, 3*PageSize)
	check(t, err)
	if d.size() > 3*PageSize+1024 {
		t.Errorf("three changed pages take %d bytes", d.size())
	}
	_, err = Backup{Parts: source(d.parts...), Base: source(base.parts...)}.Unpack(t.Context(), to)
	check(t, err)
	requireSame(t, to, from)
	var original, restored syscall.Stat_t
	check(t, errors.Join(syscall.Stat(sparse, &original), syscall.Stat(filepath.Join(to, "sparse"), &restored)))
	if restored.Blocks > original.Blocks {
		t.Errorf("the sparse file has %d blocks, and had %d", restored.Blocks, original.Blocks)
	}
}

func TestAnotherBaseFailsTheFileChecksum(t *testing.T) {
	dir := t.TempDir()
	writeAt(t, filepath.Join(dir, "file"), 0, 2*PageSize)
	other := full(t.Context(), t, dir)
	writeAt(t, filepath.Join(dir, "file"), PageSize, 8)
	d, err := differential(t.Context(), t, dir, full(t.Context(), t, dir), 0)
	check(t, err)
	for name, base := range map[string]Source{"other pages": source(other.parts...), "no pages": source()} {
		if _, err := (Backup{Parts: source(d.parts...), Base: base}).Check(t.Context()); protocol.CauseOf(err) != protocol.CauseChecksumMismatch {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
