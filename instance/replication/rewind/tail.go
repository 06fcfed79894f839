package rewind

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"

	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// logFile is the open last binary log.
type logFile struct {
	*os.File
	binlog.Preamble

	size int64
}

// tail is the end of a log, from the first transaction to remove.
type tail struct {
	// [from, to) are its complete transactions.
	from, to int64
	// removed is without heartbeat writes. It is empty if there is nothing to remove.
	removed gtid.Set
}

// located is a transaction and its offset in the file.
type located struct {
	binlog.Transaction

	offset int64
}

func (t located) end() int64 { return t.offset + t.Length }

// each visits the complete transactions in [from, to) after verifying their checksums. It returns where the last of
// them ends, and binlog.ErrTruncated if an incomplete one follows.
func (f logFile) each(ctx context.Context, from, to int64, visit func(located) error) (end int64, err error) {
	s, err := binlog.NewScanner(io.NewSectionReader(f, from, to-from), f.Description)
	for end = from; err == nil; {
		var t binlog.Transaction
		if t, err = s.Next(); errors.Is(err, io.EOF) {
			return end, nil
		}
		if err == nil {
			_, err = s.WriteTo(io.Discard)
		}
		if err == nil {
			found := located{t, from + s.Offset()}
			end, err = found.end(), errors.Join(visit(found), ctx.Err())
		}
	}
	return end, err
}

// findTail finds the transactions that keep lacks, and refuses unless they are the last.
func (f logFile) findTail(ctx context.Context, keep gtid.Set) (tail, error) {
	if earlier := f.Previous.WithoutSource(flavor.HeartbeatSource).Minus(keep); !earlier.IsEmpty() {
		return tail{}, refuse(Committed, "transactions %s are in an earlier binary log file, so they are committed", earlier)
	}
	var found tail
	end, err := f.each(ctx, f.Size, f.size, func(t located) error {
		switch own := t.GTID.WithoutSource(flavor.HeartbeatSource); {
		case !keep.Contains(own):
			if found.removed.IsEmpty() {
				found.from = t.offset
			}
			found.removed = found.removed.Union(own)
		case !own.IsEmpty() && !found.removed.IsEmpty():
			return refuse(Interleaved, "the new primary has transaction %s, but not the earlier %s", own, found.removed)
		}
		return nil
	})
	found.to = end
	if _, refused := errors.AsType[*Refusal](err); refused || ctx.Err() != nil {
		return tail{}, errors.Join(err, ctx.Err())
	}
	switch {
	case err == nil && end < f.size && !found.removed.IsEmpty():
		return tail{}, refuse(Committed, "transactions %s precede a rotation of the binary log, so they are committed", found.removed)
	case err == nil, errors.Is(err, binlog.ErrTruncated), f.endsInZeros(ctx, end):
		return found, nil
	}
	return tail{}, err
}

// endsInZeros reports whether at most an incomplete transaction and then only zeros follow an offset. After a power
// loss, a file can have its new size without its new content.
func (f logFile) endsInZeros(ctx context.Context, offset int64) bool {
	block, written := make([]byte, 64<<10), f.size
	for written > offset {
		b := block[:min(int64(len(block)), written-offset)]
		if _, err := f.ReadAt(b, written-int64(len(b))); err != nil {
			return false
		}
		rest := len(bytes.TrimRight(b, "\x00"))
		if written -= int64(len(b) - rest); rest > 0 {
			break
		}
	}
	_, err := f.each(ctx, offset, written, func(located) error { return nil })
	return written == offset || errors.Is(err, binlog.ErrTruncated)
}
