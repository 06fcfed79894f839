package relaylog

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// syncChannel flushes the replication configuration. The server does not, and ignores its relay log if a power loss
// takes that configuration away.
func (g *Guard) syncChannel() error {
	sql := g.Dialect().RelayLog
	for _, name := range []string{sql.SourceFile, sql.ApplierFile, "."} {
		f, err := os.Open(filepath.Join(g.o.DataDir, name))
		if err == nil {
			err = errors.Join(f.Sync(), f.Close())
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("flushing the replication configuration: %w", err)
		}
	}
	return nil
}

// RecordMissingFiles records a loss if replication files are missing. The server must not be running.
func (g *Guard) RecordMissingFiles() error {
	if _, err := g.checkChannel(); err != nil {
		return fmt.Errorf("checking the replication files: %w", err)
	}
	return nil
}

// checkChannel reports whether the stopped server was a replica, and records missing files: the server would start
// with an empty relay log, or without replication, and report nothing.
func (g *Guard) checkChannel() (replica bool, err error) {
	sql := g.Dialect().RelayLog
	if _, err := keepUnlessEmpty(filepath.Join(g.o.DataDir, sql.ApplierFile)); err != nil {
		return false, err
	}
	configured, err := keepUnlessEmpty(filepath.Join(g.o.DataDir, sql.SourceFile))
	if err != nil {
		return false, err
	}
	_, versions, err := list(g.o.LogDir)
	switch {
	case err != nil:
		return false, err
	case !configured && len(versions) == 0:
		return false, nil
	case !configured:
		g.lose(debt{Unknown: true}, sql.SourceFile+" is missing")
	case len(versions) == 0 || slices.ContainsFunc(versions, func(v version) bool { return v.size < 0 }):
		g.lose(debt{Unknown: true}, "relay log files are missing")
	}
	return true, g.record.add(debt{})
}

// keepUnlessEmpty removes a file that a power loss left empty: with it, the server refuses every CHANGE MASTER.
func keepUnlessEmpty(path string) (exists bool, err error) {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, err
	case info.Size() == 0:
		return false, os.Remove(path)
	}
	return true, nil
}
