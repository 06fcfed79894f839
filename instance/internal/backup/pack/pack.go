package pack

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"
)

// Listing is the content of a directory that no longer changes.
type Listing struct {
	// Size is the sum of the file sizes, holes included.
	Size int64

	dir     string
	entries []record
}

// List lists a directory, without the files and directories for whose relative path skip is true.
func List(dir string, skip func(path string) bool) (Listing, error) {
	l := Listing{dir: dir}
	err := fs.WalkDir(os.DirFS(dir), ".", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil || path == ".":
			return err
		case skip(path) && d.IsDir():
			return fs.SkipDir
		case skip(path):
			return nil
		case d.IsDir():
			l.entries = append(l.entries, record{kind: kindDirectory, path: path})
			return nil
		case !d.Type().IsRegular():
			return fmt.Errorf("%s is not a regular file", path)
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		l.entries = append(l.entries, record{kind: kindFile, path: path, size: info.Size()})
		l.Size += info.Size()
		return nil
	})
	if err != nil {
		return Listing{}, fmt.Errorf("listing %s: %w", dir, err)
	}
	return l, nil
}

// Part is one piece of a Listing.
type Part struct {
	// Number counts from 0 without holes.
	Number int
	// Data is valid only during the call that receives it.
	Data []byte
	// Covers is this part's share of Listing.Size.
	Covers int64
}

// Pack calls put for every part, from several goroutines. The first error stops it.
func (l Listing) Pack(ctx context.Context, put func(context.Context, Part) error) error {
	group, ctx := errgroup.WithContext(ctx)
	layouts := make(chan layout)
	group.Go(func() error {
		defer close(layouts)
		return l.cut(func(next layout) error {
			select {
			case layouts <- next:
				return nil
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		})
	})
	for range workers {
		group.Go(func() error {
			buffer := make([]byte, 0, PartSize)
			for next := range layouts {
				data, err := l.read(buffer, next.records)
				if err != nil {
					return err
				}
				if err := put(ctx, Part{Number: next.number, Data: data, Covers: next.covers}); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return group.Wait()
}

// layout is a part without its data.
type layout struct {
	number       int
	records      []record
	size, covers int64
}

// cutter fills one layout after the other.
type cutter struct {
	layout
	emit func(layout) error
}

func (l Listing) cut(emit func(layout) error) error {
	c := cutter{emit: emit}
	for _, e := range l.entries {
		if err := c.add(e); err != nil {
			return err
		}
		if e.kind == kindFile {
			if err := c.addData(l.dir, e); err != nil {
				return err
			}
		}
	}
	return emit(c.layout)
}

// add appends a record, and splits its range where a part is full.
func (c *cutter) add(r record) error {
	for {
		piece := r
		if free := PartSize - c.size - headerSize - int64(len(r.path)); free > 0 {
			piece.length = min(r.length, free)
			c.records = append(c.records, piece)
			c.size, c.covers = c.size+piece.encodedSize(), c.covers+piece.length
			if r.offset, r.length = r.offset+piece.length, r.length-piece.length; r.length == 0 {
				return nil
			}
		}
		if err := c.emit(c.layout); err != nil {
			return err
		}
		c.layout = layout{number: c.number + 1}
	}
}

// addData appends the ranges of a file that are not holes.
func (c *cutter) addData(dir string, file record) error {
	f, err := os.Open(filepath.Join(dir, file.path))
	if err != nil {
		return err
	}
	defer f.Close()
	for at := int64(0); at < file.size; {
		start, end, err := nextData(f, at, file.size)
		if err != nil {
			return err
		}
		c.covers += start - at
		if end > start {
			if err := c.add(record{kind: kindData, path: file.path, size: file.size, offset: start, length: end - start}); err != nil {
				return err
			}
		}
		at = end
	}
	return nil
}

// nextData finds the first range of data from an offset on. It is empty if only a hole follows.
func nextData(f *os.File, from, size int64) (start, end int64, err error) {
	start, err = f.Seek(from, unix.SEEK_DATA)
	switch {
	case errors.Is(err, unix.ENXIO):
		return size, size, nil
	case errors.Is(err, unix.EINVAL): // the file system does not report holes
		return from, size, nil
	case err != nil:
		return 0, 0, err
	}
	end, err = f.Seek(start, unix.SEEK_HOLE)
	return min(start, size), min(end, size), err
}

// read encodes records into a buffer of PartSize.
func (l Listing) read(buffer []byte, records []record) ([]byte, error) {
	for _, r := range records {
		buffer = r.appendHeader(buffer)
		if r.kind != kindData {
			continue
		}
		f, err := os.Open(filepath.Join(l.dir, r.path))
		if err != nil {
			return nil, err
		}
		start := len(buffer)
		buffer = buffer[:start+int(r.length)]
		_, err = f.ReadAt(buffer[start:], r.offset)
		_ = f.Close()
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", r.path, err)
		}
	}
	return buffer, nil
}
