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

// CheckFiles records what the replication files may have lost since the server last ran, and repairs them. It must be
// called before every start of a server on the volume.
func (g *Guard) CheckFiles() error {
	d, _, err := g.record.get()
	if err != nil {
		return err
	}
	_, versions, err := list(g.o.LogDir)
	if err != nil {
		return err
	}
	mark, keeps := g.record.mark(), g.Dialect().KeepsRelayLog
	forgot := mark != "" && mark != g.o.Cache
	switch {
	case forgot:
		g.lose(debt{Unknown: true}, "the node crashed, or the Pod was replaced, before the relay log was flushed")
		d.Damaged = true
	case keeps && slices.ContainsFunc(versions, func(v version) bool { return v.size <= 0 }):
		g.lose(debt{Unknown: true}, "relay log files are missing or empty")
		d.Damaged = true
	}
	if d.Damaged {
		if err := g.repairFiles(); err != nil {
			return fmt.Errorf("repairing the relay log: %w", err)
		}
	}
	if !keeps {
		if _, err := g.checkChannel(); err != nil {
			return fmt.Errorf("checking the replication files: %w", err)
		}
	}
	g.last.Store(nil)
	g.checked.Store(true)
	return nil
}

// repairFiles removes a foreign mark last, so that an interrupted repair is repeated.
func (g *Guard) repairFiles() error {
	if err := g.record.add(debt{Unknown: true}); err != nil {
		return err
	}
	cut, err := repair(g.o.LogDir)
	if err != nil {
		return err
	}
	if cut != "" {
		g.o.Log.Info("removed the torn end of the relay log", "cut", cut)
	}
	// MariaDB's applier position may be in a file that is gone. The scan finds the position by GTID.
	if name := g.Dialect().RelayLog.ApplierFile; name != "" {
		if err := os.Remove(filepath.Join(g.o.DataDir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if g.record.mark() == g.o.Cache {
		return nil
	}
	return g.record.setMark("")
}

// checkChannel reports whether the stopped server was a replica, and records missing files: the server would start
// with an empty relay log, or without replication, and report nothing.
func (g *Guard) checkChannel() (replica bool, err error) {
	sql := g.Dialect().RelayLog
	if _, err := keepUnlessEmpty(filepath.Join(g.o.DataDir, sql.ApplierFile)); err != nil {
		return false, err
	}
	if err := removeStalePosition(filepath.Join(g.o.DataDir, sql.ApplierFile), g.o.LogDir); err != nil {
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
