package file

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
)

func TestReplaceIsAtomicForReaders(t *testing.T) {
	path := filepath.Join(t.TempDir(), "my.cnf")
	// A temporary file from a crash does not get in the way.
	left := os.WriteFile(path+".new", []byte("half of what was to be there"), 0o600)
	if err := errors.Join(left, os.WriteFile(path, []byte("former"), 0o600)); err != nil {
		t.Fatal(err)
	}
	reader, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	if err := Replace(path, []byte("new"), 0o600); err != nil {
		t.Fatal(err)
	}
	before, err := io.ReadAll(reader)
	now, nowErr := os.ReadFile(path)
	if string(before) != "former" || string(now) != "new" {
		t.Errorf("%q and %q: %v", before, now, errors.Join(err, nowErr))
	}
}
