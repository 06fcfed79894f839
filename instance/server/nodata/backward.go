package nodata

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"cnmsql.co/operator/instance/server/binlogindex"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
)

const (
	// blockSize is how many bytes are searched for the beginning of a transaction at a time.
	blockSize = 64 << 10
	// maxGTIDEvent is by how many bytes the blocks overlap.
	maxGTIDEvent = 512
)

// errDone ends a search.
var errDone = errors.New("the search is complete")

// search reads binary logs from their end, so that finding a recent transaction takes no longer in a large file.
type search struct {
	// skips reports whether a file and all later ones need not be read, given what precedes it.
	skips func(previous gtid.Set) bool
	// visit gets the newest transaction first, and returns whether to continue.
	visit func(entry) bool
}

func (s search) run(ctx context.Context, dir string) error {
	index, err := binlogindex.Read(dir)
	if err != nil {
		return fmt.Errorf("listing the binary logs: %w", err)
	}
	for name := range index.Backward(func(name string) bool { return s.skipsFile(filepath.Join(dir, name)) }) {
		if err := s.file(ctx, filepath.Join(dir, name)); errors.Is(err, errDone) {
			break
		} else if err != nil {
			return fmt.Errorf("reading %s: %w", name, err)
		}
	}
	return nil
}

// skipsFile reports whether a file is readable and need not be read.
func (s search) skipsFile(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	p, err := binlog.ReadPreamble(f)
	return err == nil && s.skips(p.Previous)
}

func (s search) file(ctx context.Context, path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	p, err := binlog.ReadPreamble(f)
	if err != nil || s.skips(p.Previous) {
		return err
	}
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	for end := size; end > p.Size; {
		start, err := boundaryBefore(ctx, f, p, end)
		if err != nil {
			return err
		}
		entries, err := readEntries(io.NewSectionReader(f, start, end-start), p.Description)
		// The server may be writing the last transaction.
		if err != nil && (end < size || !errors.Is(err, binlog.ErrTruncated)) {
			return err
		}
		for _, e := range slices.Backward(entries) {
			if !s.visit(e) {
				return errDone
			}
		}
		end = start
	}
	return nil
}

// boundaryBefore returns an offset before end at which a transaction begins, or else the end of the preamble.
func boundaryBefore(ctx context.Context, f io.ReaderAt, p binlog.Preamble, end int64) (int64, error) {
	checksummed, err := binlog.Checksummed(p.Description)
	if err != nil {
		return 0, err
	}
	block := make([]byte, blockSize+maxGTIDEvent)
	for from := end - blockSize; from > p.Size && ctx.Err() == nil; from -= blockSize {
		n, err := f.ReadAt(block, from)
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, err
		}
		if i := binlog.FindTransaction(block[:n], from, checksummed); i >= 0 && i < blockSize {
			return from + int64(i), nil
		}
	}
	return p.Size, ctx.Err()
}
