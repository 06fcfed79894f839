package file

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func TestNamesSearchesAWholeDirectory(t *testing.T) {
	dir := t.TempDir()
	for n := range 600 {
		if err := os.WriteFile(filepath.Join(dir, strconv.Itoa(n)), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for path, want := range map[string][]string{dir: {"100", "200", "300", "400", "500"}, filepath.Join(dir, "missing"): nil} {
		got, err := Names(path, func(e fs.DirEntry) bool { return strings.HasSuffix(e.Name(), "00") })
		if slices.Sort(got); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %v and %v, want %v", path, got, err, want)
		}
	}
}
