package provision

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/clock"
)

// lockPoll is how often a lock that another manager holds is retried.
const lockPoll = 250 * time.Millisecond

const lockFile = "lock"

// lostAndFound belongs to the file system.
const lostAndFound = "lost+found"

// Volume is a locked volume.
type Volume struct{ lock *os.File }

// Lock returns the open file that holds the lock.
func (v *Volume) Lock() *os.File { return v.lock }

// LockedVolume returns the Volume whose Lock stayed open across an exec.
func LockedVolume(lock *os.File) *Volume { return &Volume{lock: lock} }

// Release unlocks the volume. It is also unlocked when the process exits.
func (v *Volume) Release() { _ = v.lock.Close() }

// lockVolume waits until no other manager holds the volume. It calls held once if it has to wait.
func lockVolume(ctx context.Context, dir string, held func()) (*Volume, error) {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, fmt.Errorf("locking the volume: %w", err)
	}
	f, err := os.OpenFile(filepath.Join(dir, lockFile), os.O_RDWR|os.O_CREATE, 0o640)
	if err != nil {
		return nil, fmt.Errorf("locking the volume: %w", err)
	}
	for first := true; ; first = false {
		err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		if err == nil {
			return &Volume{lock: f}, nil
		}
		if !errors.Is(err, unix.EWOULDBLOCK) && !errors.Is(err, unix.EINTR) {
			_ = f.Close()
			return nil, fmt.Errorf("locking the volume: %w", err)
		}
		if first {
			held()
		}
		if !clock.Sleep(ctx, lockPoll) {
			_ = f.Close()
			return nil, fmt.Errorf("waiting for another instance manager to unlock the volume: %w", ctx.Err())
		}
	}
}

// directories returns the server's directories.
func directories(l volume.Layout) []string {
	if l.Binlog == "" {
		return []string{l.Data}
	}
	return []string{l.Data, l.Binlog}
}

// firstEntry returns the path of an entry in the server's directories, or "" if they are empty.
func firstEntry(l volume.Layout) (string, error) {
	for _, dir := range directories(l) {
		entries, err := os.ReadDir(dir)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return "", fmt.Errorf("reading the data directory: %w", err)
		}
		for _, e := range entries {
			if e.Name() != lostAndFound {
				return filepath.Join(dir, e.Name()), nil
			}
		}
	}
	return "", nil
}

// wipe empties the server's directories, and creates those that are missing.
func wipe(l volume.Layout) error {
	for _, dir := range directories(l) {
		if err := os.MkdirAll(dir, 0o750); err != nil {
			return fmt.Errorf("creating the data directory: %w", err)
		}
		entries, err := os.ReadDir(dir)
		if err != nil {
			return fmt.Errorf("emptying the data directory: %w", err)
		}
		for _, e := range entries {
			if e.Name() == lostAndFound {
				continue
			}
			if err := os.RemoveAll(filepath.Join(dir, e.Name())); err != nil {
				return fmt.Errorf("emptying the data directory: %w", err)
			}
		}
	}
	return nil
}

// flush returns once all writes to the directory's file system are durable.
func flush(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return fmt.Errorf("flushing the volume: %w", err)
	}
	defer d.Close()
	if err := unix.Syncfs(int(d.Fd())); err != nil {
		return fmt.Errorf("flushing the volume: %w", err)
	}
	return nil
}
