package querylog

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// rotatingSuffix marks a file that the server may still write, and previousSuffix one that is complete.
	rotatingSuffix = ".rotating"
	previousSuffix = ".1"
	reopenTimeout  = 2 * time.Second
)

// logFile is one of the server's logs.
type logFile struct {
	path string
	// reopen is the statement that makes the server open path again.
	reopen string
	// shipper is nil for the general log.
	shipper *shipper
	// size is from the previous pass, if measured is true.
	size     int64
	measured bool
}

func sizeOf(path string) (size int64, exists bool) {
	info, err := os.Lstat(path)
	if err != nil {
		return 0, false
	}
	return info.Size(), true
}

func (f *logFile) ship(path string, closed bool) error {
	if f.shipper == nil {
		return nil
	}
	if err := f.shipper.ship(path, closed); err != nil {
		return fmt.Errorf("reading the slow query log: %w", err)
	}
	return nil
}

// keep ships a file's entries and rotates it if it is full. A file that does not grow is never rotated, so what a log
// has recorded stays while it is off.
func (k *Keeper) keep(ctx context.Context, f *logFile, stopped bool) error {
	if _, interrupted := sizeOf(f.path + rotatingSuffix); interrupted {
		return k.finishRotation(ctx, f, stopped)
	}
	size, exists := sizeOf(f.path)
	if !exists && f.size > 0 && !stopped {
		// Someone removed the file. The server would keep filling it, unseen. The new one may get the same inode, so the
		// shipper must find it missing first.
		if err := errors.Join(f.ship(f.path, true), k.reopenFile(ctx, f)); err != nil {
			return err
		}
	}
	grew := f.measured && size > f.size
	f.size, f.measured = size, true
	if !grew || size < k.maxSize || stopped {
		return f.ship(f.path, stopped)
	}
	if err := os.Rename(f.path, f.path+rotatingSuffix); err != nil {
		return errors.Join(err, f.shipAndFree(f.path, 2*k.maxSize))
	}
	return k.finishRotation(ctx, f, stopped)
}

func (k *Keeper) reopenFile(ctx context.Context, f *logFile) error {
	ctx, cancel := context.WithTimeout(ctx, reopenTimeout)
	defer cancel()
	if err := k.o.Execute(ctx, f.reopen); err != nil {
		return fmt.Errorf("reopening %s: %w", f.path, err)
	}
	return nil
}

func (k *Keeper) finishRotation(ctx context.Context, f *logFile, stopped bool) error {
	old := f.path + rotatingSuffix
	if !stopped {
		if err := k.reopenFile(ctx, f); err != nil {
			return errors.Join(err, f.shipAndFree(old, 2*k.maxSize))
		}
	}
	f.size = 0
	readErr := f.ship(old, true)
	err := os.Rename(old, f.path+previousSuffix)
	if size, _ := sizeOf(f.path + previousSuffix); err == nil && size > oversize*k.maxSize {
		err = os.Remove(f.path + previousSuffix)
	}
	return errors.Join(readErr, err)
}

// shipAndFree bounds the disk space of a file that cannot be rotated. Once more than above bytes have been read, it
// deallocates them. That does not disturb the server's appends.
func (f *logFile) shipAndFree(path string, above int64) error {
	if err := f.ship(path, false); err != nil {
		return err
	}
	done, _ := sizeOf(path)
	if f.shipper != nil {
		done = f.shipper.at.Offset
	}
	if done <= above {
		return nil
	}
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := unix.Fallocate(int(file.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, 0, done); err != nil {
		return fmt.Errorf("freeing the space of %s: %w", path, err)
	}
	return nil
}
