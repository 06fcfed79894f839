package pack

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
)

// Get fetches part n. It may use the buffer.
type Get func(ctx context.Context, buffer []byte, n int) ([]byte, error)

// Unpack writes the parts 0 to count-1 into an empty directory and returns the sum of the file sizes. It does not sync.
func Unpack(ctx context.Context, dir string, count int, get Get) (int64, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return 0, fmt.Errorf("opening the data directory: %w", err)
	}
	defer func() { _ = root.Close() }()
	return each(ctx, count, get, func(r record, data []byte) error { return write(root, r, data) })
}

// Check is Unpack without writing anything.
func Check(ctx context.Context, count int, get Get) (int64, error) {
	return each(ctx, count, get, func(record, []byte) error { return nil })
}

func each(ctx context.Context, count int, get Get, visit func(record, []byte) error) (int64, error) {
	group, ctx := errgroup.WithContext(ctx)
	var next, size atomic.Int64
	for range min(workers, count) {
		group.Go(func() error {
			buffer := make([]byte, 0, PartSize)
			for n := int(next.Add(1) - 1); n < count; n = int(next.Add(1) - 1) {
				if ctx.Err() != nil {
					return context.Cause(ctx)
				}
				part, err := get(ctx, buffer[:0], n)
				if err != nil {
					return err
				}
				files, err := visitRecords(part, visit)
				if err != nil {
					return fmt.Errorf("unpacking part %d: %w", n, err)
				}
				size.Add(files)
				buffer = part
			}
			return nil
		})
	}
	err := group.Wait()
	return size.Load(), err
}

// visitRecords returns the sum of the sizes of the files that begin in this part.
func visitRecords(part []byte, visit func(record, []byte) error) (int64, error) {
	var size int64
	for len(part) > 0 {
		r, data, rest, err := cutRecord(part)
		if err != nil {
			return 0, err
		}
		if err := visit(r, data); err != nil {
			return 0, err
		}
		if r.kind == kindFile {
			size += r.size
		}
		part = rest
	}
	return size, nil
}

func write(root *os.Root, r record, data []byte) error {
	if r.kind == kindDirectory {
		return root.MkdirAll(r.path, 0o750)
	}
	// The part that names the directory may not have arrived yet.
	if err := root.MkdirAll(filepath.Dir(r.path), 0o750); err != nil {
		return err
	}
	f, err := root.OpenFile(r.path, os.O_WRONLY|os.O_CREATE, 0o640)
	if err != nil {
		return err
	}
	if r.kind == kindFile {
		err = f.Truncate(r.size)
	} else {
		_, err = f.WriteAt(data, r.offset)
	}
	return errors.Join(err, f.Close())
}
