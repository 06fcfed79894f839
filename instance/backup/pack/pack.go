package pack

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"

	"cnmsql.co/operator/instance/backup/store"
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

// Put stores a part. It is called from several goroutines.
type Put func(context.Context, Part) error

// Pack calls put for every part, and putHashes for each piece of the list of page hashes, in order. The last piece
// follows all parts. The first error stops it.
func (l Listing) Pack(ctx context.Context, put Put, putHashes func(context.Context, []byte) error) error {
	var piece []byte
	whole := func(c *cutter, f *os.File, file record) error { return c.addData(f, file, 0, file.size) }
	for hashes, err := range l.pack(ctx, whole, true, put) {
		if err == nil && len(piece) >= hashPieceSize {
			piece, err = piece[:0], putHashes(ctx, piece)
		}
		if err != nil {
			return err
		}
		piece = append(piece, hashes...)
	}
	return putHashes(ctx, piece)
}

// content adds the records that follow a file's own.
type content func(c *cutter, f *os.File, file record) error

var errStopped = errors.New("packing was stopped")

// pack puts the parts and yields, in their order, the hashes of their pages if hashed is set.
func (l Listing) pack(ctx context.Context, add content, hashed bool, put Put) iter.Seq2[[]byte, error] {
	// lead is how many parts may pass one whose upload is slow.
	const lead = 64
	layouts := func(context.Context) iter.Seq2[layout, error] {
		return func(yield func(layout, error) bool) {
			err := l.cut(add, func(next layout) error {
				if !yield(next, nil) {
					return errStopped
				}
				return nil
			})
			if err != nil && !errors.Is(err, errStopped) {
				yield(layout{}, err)
			}
		}
	}
	buffers := make(chan []byte, workers)
	for range workers {
		buffers <- nil
	}
	return store.FetchAhead(ctx, lead, layouts, func(ctx context.Context, next layout) ([]byte, error) {
		buffer := slices.Grow(<-buffers, PartSize)
		defer func() { buffers <- buffer }()
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		data, hashes, err := l.read(buffer, next.records, hashed)
		if err != nil {
			return nil, err
		}
		return hashes, put(ctx, Part{Number: next.number, Data: data, Covers: next.covers})
	})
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

func (l Listing) cut(add content, emit func(layout) error) error {
	c := cutter{emit: emit}
	for _, e := range l.entries {
		if err := c.add(e); err != nil {
			return err
		}
		if e.kind == kindFile {
			if err := l.with(e.path, func(f *os.File) error { return add(&c, f, e) }); err != nil {
				return err
			}
		}
	}
	return emit(c.layout)
}

// with opens a file for reading.
func (l Listing) with(path string, read func(*os.File) error) error {
	f, err := os.Open(filepath.Join(l.dir, path))
	if err != nil {
		return err
	}
	defer f.Close()
	return read(f)
}

// add appends a record, and splits its data where a part is full.
func (c *cutter) add(r record) error {
	for {
		piece, free := r, PartSize-c.size-headerSize-int64(len(r.path))
		if r.kind == kindData {
			piece.length = min(r.length, free)
		}
		if free > 0 && piece.dataSize() <= free {
			c.records, c.size = append(c.records, piece), c.size+piece.encodedSize()
			if r.kind != kindSum {
				c.covers += piece.length
			}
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

// addData appends the ranges of a file between two offsets that are not holes.
func (c *cutter) addData(f *os.File, file record, from, to int64) error {
	for at := from; at < to; {
		start, end, err := nextData(f, at, to)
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

// read encodes records into a buffer of PartSize.
func (l Listing) read(buffer []byte, records []record, hashed bool) (data, hashes []byte, err error) {
	for _, r := range records {
		if buffer = append(r.appendHeader(buffer), r.sum...); r.kind != kindData {
			continue
		}
		start := len(buffer)
		buffer = buffer[:start+int(r.length)]
		err := l.with(r.path, func(f *os.File) (err error) {
			if _, err = f.ReadAt(buffer[start:], r.offset); err == nil && hashed {
				hashes, err = appendHashes(hashes, f, r, buffer[start:])
			}
			return err
		})
		if err != nil {
			return nil, nil, fmt.Errorf("reading %s: %w", r.path, err)
		}
	}
	return buffer, hashes, nil
}
