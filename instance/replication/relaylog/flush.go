package relaylog

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// flushInterval is how often a growing relay log is flushed.
const flushInterval = 100 * time.Millisecond

// flusher flushes what has changed in a relay log. It keeps no file open, so a purged file frees its space.
type flusher struct {
	dir string
	// sync is syncFile, except in tests.
	sync func(path string) error

	mu sync.Mutex
	// flushed is the files as they were before the last flush that succeeded.
	flushed []version
}

// flush returns once everything that the server wrote before the call is on disk.
func (f *flusher) flush() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	_, now, err := list(f.dir)
	if err != nil {
		return err
	}
	flushed := make(map[version]bool, len(f.flushed))
	for _, v := range f.flushed {
		flushed[v] = true
	}
	var changed []string
	for _, v := range now {
		if !flushed[v] {
			changed = append(changed, v.name)
		}
	}
	if !slices.EqualFunc(now, f.flushed, func(a, b version) bool { return a.name == b.name }) {
		changed = append(changed, indexFile, ".")
	}
	for _, name := range changed {
		// The server purges a file only after its transactions are committed.
		if err := f.sync(filepath.Join(f.dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("flushing the relay log: %w", err)
		}
	}
	f.flushed = now
	return nil
}

// syncFile also returns a writeback error from before the call, unless another process has already received it.
func syncFile(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	for {
		if err := unix.Fdatasync(int(f.Fd())); !errors.Is(err, unix.EINTR) {
			return os.NewSyscallError("fdatasync "+path, err)
		}
	}
}

// flush records a failure as a loss: the kernel may drop the pages that it could not write, and report success later.
func (g *Guard) flush() error {
	err := g.flusher.flush()
	if err == nil {
		g.flushFailed.Store(false)
		return nil
	}
	g.flushFailed.Store(true)
	return errors.Join(err, g.record.add(debt{Unknown: true, Damaged: true}))
}

// flushInBackground flushes a marked volume. Without semi-sync nothing is acknowledged, and the flush is left to the kernel.
func (g *Guard) flushInBackground() error {
	if p, known := g.o.Policy(); g.record.mark() != g.o.Cache || known && !p.SemiSync && !g.flushFailed.Load() {
		return nil
	}
	return g.flush()
}

// flushAndUnmark requires that the server flushes every event by itself, or receives none.
func (g *Guard) flushAndUnmark() error {
	if g.record.mark() != g.o.Cache {
		return nil
	}
	if err := g.flush(); err != nil {
		return err
	}
	return g.record.setMark("")
}

// AfterStop flushes the relay log and removes the mark, so that the volume can move without a reported loss. The server
// must have stopped and must not restart, and the volume must be locked.
func (g *Guard) AfterStop() error {
	if _, _, err := g.record.get(); err != nil {
		return err
	}
	return g.flushAndUnmark()
}
