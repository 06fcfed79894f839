package pack

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"iter"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"cnmsql.co/operator/internal/protocol"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func source(parts ...[]byte) Source {
	return func(_ context.Context, from int) iter.Seq2[[]byte, error] {
		return func(yield func([]byte, error) bool) {
			for _, part := range parts[from:] {
				if !yield(part, nil) {
					return
				}
			}
		}
	}
}

func dropHashes(context.Context, []byte) error { return nil }

func TestADirectoryIsRestoredFromPartsInAnyOrderWithoutItsHoles(t *testing.T) {
	from, to := t.TempDir(), t.TempDir()
	large := make([]byte, 2*PartSize+12345)
	rand.Read(large)
	files := map[string][]byte{"db/large.ibd": large, "db/empty": {}, "#dir/é ..name": []byte("text"), "sparse": []byte("head"), "skipped/file": {1}}
	for name, content := range files {
		check(t, os.MkdirAll(filepath.Dir(filepath.Join(from, name)), 0o750))
		check(t, os.WriteFile(filepath.Join(from, name), content, 0o640))
	}
	check(t, os.Mkdir(filepath.Join(from, "schema"), 0o750))
	f, err := os.OpenFile(filepath.Join(from, "sparse"), os.O_WRONLY, 0)
	check(t, err)
	_, err = f.WriteAt([]byte("middle"), 2*PartSize)
	check(t, errors.Join(err, f.Truncate(4*PartSize), f.Close()))

	listing, err := List(from, func(path string) bool { return path == "skipped" })
	check(t, err)
	var mu sync.Mutex
	var covered int64
	parts := map[int][]byte{}
	check(t, listing.Pack(t.Context(), func(_ context.Context, p Part) error {
		mu.Lock()
		defer mu.Unlock()
		if len(p.Data) > PartSize {
			t.Errorf("part %d has %d bytes", p.Number, len(p.Data))
		}
		parts[p.Number], covered = bytes.Clone(p.Data), covered+p.Covers
		return nil
	}, dropHashes))
	size, err := Backup{Parts: source(parts[2], parts[1], parts[0])}.Unpack(t.Context(), to)
	check(t, err)
	if len(parts) != 3 || size != listing.Size || covered != listing.Size {
		t.Errorf("%d parts cover %d and restore %d of %d bytes", len(parts), covered, size, listing.Size)
	}
	for name := range files {
		want, _ := os.ReadFile(filepath.Join(from, name))
		got, err := os.ReadFile(filepath.Join(to, name))
		if skipped := name == "skipped/file"; skipped != (err != nil) || !skipped && !bytes.Equal(got, want) {
			t.Errorf("%s: got %d bytes (%v), the original has %d", name, len(got), err, len(want))
		}
	}
	if info, err := os.Stat(filepath.Join(to, "schema")); err != nil || !info.IsDir() {
		t.Errorf("the empty directory is missing: %v", err)
	}
}

func TestAFailedUploadStopsPacking(t *testing.T) {
	dir, failure := t.TempDir(), errors.New("the store is full")
	check(t, os.WriteFile(filepath.Join(dir, "file"), []byte("text"), 0o640))
	listing, err := List(dir, func(string) bool { return false })
	check(t, err)
	if err := listing.Pack(t.Context(), func(context.Context, Part) error { return failure }, dropHashes); !errors.Is(err, failure) {
		t.Errorf("got %v", err)
	}
}

func TestAMalformedPartIsRefusedAndWritesNothing(t *testing.T) {
	encode := func(r record) []byte { return append(r.appendHeader(nil), make([]byte, r.length)...) }
	outside := t.TempDir()
	dir := filepath.Join(outside, "data")
	check(t, os.Mkdir(dir, 0o750))
	for name, part := range map[string][]byte{
		"parent path":     encode(record{kind: kindFile, path: "../file"}),
		"absolute path":   encode(record{kind: kindFile, path: filepath.Join(outside, "file")}),
		"empty path":      encode(record{kind: kindDirectory}),
		"beyond the size": encode(record{kind: kindData, path: "file", size: 4, offset: 2, length: 3}),
		"negative size":   encode(record{kind: kindFile, path: "file", size: -1}),
		"without a base":  encode(record{kind: kindSame, path: "file", size: 4}),
		"truncated":       encode(record{kind: kindData, path: "file", size: 4, length: 4})[:headerSize+6],
	} {
		if _, err := (Backup{Parts: source(part)}).Unpack(t.Context(), dir); protocol.CauseOf(err) != protocol.CauseObjectDamaged {
			t.Errorf("%s: got %v", name, err)
		}
	}
	if _, err := (Backup{Parts: source(encode(record{kind: 'x', path: "file"}))}).Unpack(t.Context(), dir); protocol.CauseOf(err) != protocol.CauseUnknownFormat {
		t.Errorf("unknown record: got %v", err)
	}
	for _, path := range []string{filepath.Join(outside, "file"), filepath.Join(dir, "file")} {
		if _, err := os.Stat(path); err == nil {
			t.Errorf("%s was written", path)
		}
	}
}

func FuzzOnlyLocalPathsAndRangesInsideTheirFileAreDecoded(f *testing.F) {
	f.Add(append(record{kind: kindData, path: "db/file", size: 9, offset: 1, length: 2}.appendHeader(nil), 1, 2))
	f.Fuzz(func(t *testing.T, part []byte) {
		_, _ = Backup{Parts: source(part)}.run(t.Context(), func(r record, data []byte) error {
			if !filepath.IsLocal(r.path) || r.offset < 0 || r.offset+int64(len(data)) > r.size {
				t.Errorf("decoded %+v", r)
			}
			return nil
		})
	})
}
