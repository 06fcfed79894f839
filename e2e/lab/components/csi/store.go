package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// errInUse means that a volume is attached, or is being copied.
var errInUse = status.Error(codes.FailedPrecondition, "the volume is in use")

// store is the directory of all volumes and snapshots. A file gets its name only when it is complete.
type store string

func (s store) volume(id string) string   { return s.path("volumes", id) }
func (s store) snapshot(id string) string { return s.path("snapshots", id) }

// path keeps any ID inside the folder: that of a static PersistentVolume or VolumeSnapshotContent is user text.
func (s store) path(folder, id string) string {
	return filepath.Join(string(s), folder, filepath.Base(id)+".img")
}

// prepare creates the folders, and removes the remains of interrupted calls.
func (s store) prepare() error {
	errs := []error{os.RemoveAll(filepath.Join(string(s), "partial"))}
	for _, folder := range []string{"volumes", "snapshots", "partial"} {
		errs = append(errs, os.MkdirAll(filepath.Join(string(s), folder), 0o700))
	}
	return errors.Join(errs...)
}

// create calls fill with an empty file, and moves it to path if fill succeeds.
func (s store) create(path string, fill func(*os.File) error) error {
	f, err := os.CreateTemp(filepath.Join(string(s), "partial"), "")
	if err != nil {
		return err
	}
	if err := errors.Join(fill(f), f.Close()); err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return os.Rename(f.Name(), path)
}

// thawAll thaws every attached volume, and returns their files.
func (s store) thawAll() (attached []string, err error) {
	paths, err := filepath.Glob(s.volume("*"))
	for _, path := range paths {
		device, failed := findDevice(path)
		if device != nil {
			attached = append(attached, path)
			failed = errors.Join(withRoot(path, device, thaw), device.Close())
		}
		err = errors.Join(err, failed)
	}
	return attached, err
}

// open opens a volume or snapshot. A missing one is NotFound.
func open(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if errors.Is(err, os.ErrNotExist) {
		return nil, status.Errorf(codes.NotFound, "%s does not exist", path)
	}
	return f, err
}

// lock opens a volume that is not in use, and reserves it until the file is closed.
func lock(path string) (*os.File, error) {
	f, err := open(path)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		f.Close()
		if errors.Is(err, unix.EWOULDBLOCK) {
			return nil, errInUse
		}
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}
	return f, nil
}

// copySparse copies a file and keeps its holes.
func copySparse(to *os.File, path string) error {
	from, err := open(path)
	if err != nil {
		return err
	}
	defer from.Close()
	size, err := from.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	buffer := make([]byte, mebibyte)
	for end := int64(0); end < size; {
		start, err := from.Seek(end, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) {
			break // the rest is a hole
		}
		if err != nil {
			return err
		}
		if end, err = from.Seek(start, unix.SEEK_HOLE); err != nil {
			return err
		}
		if _, err := io.CopyBuffer(io.NewOffsetWriter(to, start), io.NewSectionReader(from, start, end-start), buffer); err != nil {
			return err
		}
	}
	return to.Truncate(size)
}
