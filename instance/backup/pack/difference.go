package pack

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
)

const (
	// hashPieceSize is the size at which a piece of a list of hashes ends. It covers half a GiB of data.
	hashPieceSize = 1 << 20
	// blockSize is how much of a file is read at once.
	blockSize = 64 * PageSize
	// maxSame bounds the range of one kindSame record, whose length has 32 bits.
	maxSame = 1 << 30
)

// The verdicts on a page, as Difference records them.
const (
	pageSame byte = iota
	pageChanged
)

var zeros [blockSize]byte

// ErrTooDifferent means that more data has changed than Comparison.Limit allows.
var ErrTooDifferent = errors.New("too many pages differ")

var emptyPageHash = sha256.Sum256(zeros[:PageSize])

// hashPage is a page's SHA-256. Tablespaces and logs are allocated in advance, so many pages are empty.
func hashPage(page []byte) [sha256.Size]byte {
	if bytes.Equal(page, zeros[:PageSize]) {
		return emptyPageHash
	}
	return sha256.Sum256(page)
}

// appendHashes appends a record with the hash of each page that a range of data touches. A page that several ranges
// touch is listed for each, and one that is all hole for none.
func appendHashes(list []byte, f *os.File, r record, data []byte) ([]byte, error) {
	first := r.offset / PageSize * PageSize
	pages := (r.end() - first + PageSize - 1) / PageSize
	list = record{kind: kindHashes, path: r.path, size: r.size, offset: first, length: pages * sha256.Size}.appendHeader(list)
	var partial []byte
	for start := first; start < r.end(); start += PageSize {
		var page []byte
		if end := min(start+PageSize, r.size); start >= r.offset && end <= r.end() {
			page = data[start-r.offset : end-r.offset]
		} else {
			partial = append(partial[:0], zeros[:end-start]...)
			if _, err := f.ReadAt(partial, start); err != nil {
				return nil, err
			}
			page = partial
		}
		sum := hashPage(page)
		list = append(list, sum[:]...)
	}
	return list, nil
}

// Comparison is what Compare needs.
type Comparison struct {
	// Hashes are the pieces that Pack made of the base.
	Hashes iter.Seq2[[]byte, error]
	// Limit is the most that may differ, in bytes. Pages of zeros do not count.
	Limit int64
	// Spool is an empty file. It takes one byte for each page, and must stay open while the Difference is used.
	Spool io.ReadWriteSeeker
	// Compared is called with each number of bytes that was read.
	Compared func(int64)
}

// Difference is a Listing that was compared with a base.
type Difference struct {
	listing Listing
	spool   io.ReadSeeker
	// sums has the SHA-256 of each file.
	sums [][]byte
}

// comparer is a running Compare.
type comparer struct {
	Comparison
	hashes   *stream
	verdicts *bufio.Writer
	block    []byte
}

// Compare reads every file and finds the pages that differ from the base. It stores nothing, so that ErrTooDifferent
// costs no upload.
func (l Listing) Compare(ctx context.Context, with Comparison) (Difference, error) {
	c := comparer{Comparison: with, hashes: newStream(kindHashes, with.Hashes, 0), verdicts: bufio.NewWriter(with.Spool), block: make([]byte, blockSize)}
	defer c.hashes.stop()
	d := Difference{listing: l, spool: with.Spool}
	for _, e := range l.entries {
		if e.kind != kindFile {
			continue
		}
		err := l.with(e.path, func(f *os.File) error {
			sum, err := c.file(ctx, f, e)
			d.sums = append(d.sums, sum)
			return err
		})
		if err != nil {
			return d, err
		}
	}
	return d, c.verdicts.Flush()
}

// file records a verdict on each page, and returns the file's SHA-256.
func (c *comparer) file(ctx context.Context, f *os.File, file record) ([]byte, error) {
	sum := sha256.New()
	for at := int64(0); at < file.size; at += blockSize {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		block := c.block[:min(blockSize, file.size-at)]
		if _, err := f.ReadAt(block, at); err != nil {
			return nil, fmt.Errorf("reading %s: %w", file.path, err)
		}
		sum.Write(block)
		for start := 0; start < len(block); start += PageSize {
			verdict, err := c.page(file.path, at+int64(start), block[start:min(start+PageSize, len(block))])
			if err == nil {
				err = c.verdicts.WriteByte(verdict)
			}
			if err != nil {
				return nil, err
			}
		}
		c.Compared(int64(len(block)))
	}
	return sum.Sum(nil), nil
}

func (c *comparer) page(path string, offset int64, page []byte) (verdict byte, err error) {
	found, err := c.hashes.seek(path, offset)
	if err != nil {
		return 0, err
	}
	empty := bytes.Equal(page, zeros[:len(page)])
	same := empty // A page without a hash is a hole in the base, or beyond its end.
	if r := c.hashes.current; found && r.offset <= offset {
		sum := hashPage(page)
		same = bytes.HasPrefix(c.hashes.data[(offset-r.offset)/PageSize*sha256.Size:], sum[:])
	}
	if same {
		return pageSame, nil
	}
	if !empty {
		c.Limit -= int64(len(page))
	}
	if c.Limit < 0 {
		return 0, ErrTooDifferent
	}
	return pageChanged, nil
}

// Pack calls put for every part of the differential backup. The first error stops it.
func (d Difference) Pack(ctx context.Context, put Put) error {
	if _, err := d.spool.Seek(0, io.SeekStart); err != nil {
		return fmt.Errorf("reading the list of changed pages: %w", err)
	}
	verdicts, sums := bufio.NewReader(d.spool), d.sums
	changes := func(c *cutter, f *os.File, file record) error {
		if err := c.addChanges(f, file, verdicts); err != nil {
			return err
		}
		sum := sums[0]
		sums = sums[1:]
		return c.add(record{kind: kindSum, path: file.path, size: file.size, length: sha256.Size, sum: sum})
	}
	for _, err := range d.listing.pack(ctx, changes, false, put) {
		if err != nil {
			return err
		}
	}
	return nil
}

// addChanges appends a file's runs of pages with the same verdict.
func (c *cutter) addChanges(f *os.File, file record, verdicts io.ByteReader) error {
	start, run := int64(0), pageSame
	flush := func(end int64) error {
		switch {
		case run == pageChanged:
			return c.addData(f, file, start, end)
		case end > start:
			return c.add(record{kind: kindSame, path: file.path, size: file.size, offset: start, length: end - start})
		}
		return nil
	}
	for at := int64(0); at < file.size; at += PageSize {
		verdict, err := verdicts.ReadByte()
		if err != nil {
			return fmt.Errorf("reading the list of changed pages: %w", err)
		}
		if verdict == run && at-start < maxSame {
			continue
		}
		if err := flush(at); err != nil {
			return err
		}
		start, run = at, verdict
	}
	return flush(file.size)
}
