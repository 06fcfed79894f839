package helm

import (
	"io/fs"
	"path/filepath"
	"testing"
)

// Flux drops symbolic links from a Git source, and the chart would then install no CRDs and no RBAC.
func TestTheChartHasNoSymbolicLinks(t *testing.T) {
	err := filepath.WalkDir("cnmsql", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type()&fs.ModeSymlink != 0 {
			t.Errorf("%s is a symbolic link: add its target to copy-files.sh instead", path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
