package config

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
)

// tmpDir is the server's tmpdir. By default it is on the data volume, so that a large ALTER TABLE cannot fill the
// node's disk. It is in the manager's own directory and outside the datadir: mysqld does not see a schema there, and
// CLONE neither copies nor deletes it.
func (p Paths) tmpDir() string { return cmp.Or(p.Tmp, filepath.Join(p.Data, "cnmsql", "tmp")) }

// resetTmpDir creates the default tmpdir and removes what a killed server left in it. The volume must be locked and the
// server stopped. The directory itself is kept, because creating it again could fail on a full volume.
func (p Paths) resetTmpDir() error {
	if p.Tmp != "" {
		return nil // it may hold files of others
	}
	dir := p.tmpDir()
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return fmt.Errorf("creating the server's tmpdir: %w", err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return fmt.Errorf("emptying the server's tmpdir: %w", err)
	}
	for _, e := range entries {
		if err := os.RemoveAll(filepath.Join(dir, e.Name())); err != nil {
			return fmt.Errorf("emptying the server's tmpdir: %w", err)
		}
	}
	return nil
}
