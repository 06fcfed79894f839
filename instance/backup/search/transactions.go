package search

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// buffered is the size up to which a transaction is copied. A larger one is streamed, which costs a goroutine.
const buffered = 1 << 20

// Transaction is an archived transaction. It is valid until its visit returns.
type Transaction struct {
	// GTID is as the server has logged it.
	GTID gtid.Set
	// Commit is the earliest time at which it may have committed.
	Commit time.Time
	// Chunk is the chunk in which it begins.
	Chunk *format.Chunk

	scanner     *binlog.Scanner
	checksummed bool
	buffer      bytes.Buffer
}

// IsDDL reports whether it defines or drops something. Call it before Walk.
func (t *Transaction) IsDDL() bool { return t.scanner.IsDDL() }

// Walk visits its events, once.
func (t *Transaction) Walk(w *binlog.Walker, visit func(*binlog.Event) error) error {
	return t.read(func(events io.Reader, checksummed bool) error { return w.WalkDecompressed(events, checksummed, visit) })
}

func (t *Transaction) read(events func(in io.Reader, checksummed bool) error) error {
	t.buffer.Reset()
	out := &inspection{buffer: &t.buffer, read: func(in io.Reader) error { return events(in, t.checksummed) }}
	_, err := t.scanner.WriteTo(out)
	return out.finish(err)
}

// Archived returns the transactions of an archive's present history that can be read.
func Archived(a repository.Archive) (all gtid.Set) {
	if a.Content.Index == nil {
		return all
	}
	for _, s := range a.Content.Index.Spans {
		all = all.Union(s.GTIDs)
	}
	return all.Minus(a.Content.Index.Disowned)
}

// Each visits a part of Archived, in the order of the commits.
func Each(ctx context.Context, a repository.Archive, want gtid.Set, visit func(*Transaction) error) error {
	if want.IsEmpty() {
		return nil
	}
	// A span that fills a gap is written later than those after it.
	inOrder := func(a, b format.Span) int { return cmp.Compare(a.Before.Count(), b.Before.Count()) }
	for _, s := range slices.SortedStableFunc(slices.Values(a.Content.Index.Spans), inOrder) {
		if err := eachOfSpan(ctx, a.Repository, s, want.Intersect(s.GTIDs), visit); err != nil {
			return err
		}
		want = want.Minus(s.GTIDs)
	}
	return nil
}

func eachOfSpan(ctx context.Context, r *repository.Repository, s format.Span, want gtid.Set, visit func(*Transaction) error) error {
	next, stop := iter.Pull2(r.Chunks(ctx, []format.Span{s}, want))
	defer stop()
	t, line := &Transaction{}, format.LineOf(s.GTIDs)
	for {
		first, err, ok := next()
		if !ok || err != nil {
			return err
		}
		t.Chunk = &first.Chunk
		err = t.scan(&chunkReader{current: first, next: next}, func() error {
			if !want.Contains(line.Last(t.GTID)) {
				return nil
			}
			return visit(t)
		})
		if err != nil {
			return fmt.Errorf("searching %s: %w", format.ChunkKey(t.Chunk.Writer, t.Chunk.Number), err)
		}
	}
}

// scan becomes each transaction that begins in its chunk, and calls visit.
func (t *Transaction) scan(events io.Reader, visit func() error) (err error) {
	if t.checksummed, err = binlog.Checksummed(t.Chunk.Description); err != nil {
		return err
	}
	if t.scanner, err = binlog.NewScanner(events, t.Chunk.Description); err != nil {
		return err
	}
	for n := 0; ; n++ {
		found, err := t.scanner.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		t.GTID, t.Commit = found.GTID, found.Commit
		// As a target, the earliest possible time stops before the transaction.
		if bounded := t.Chunk.Timed(n, format.Transaction{Commit: t.Commit}); !bounded.Earliest.IsZero() {
			t.Commit = bounded.Earliest
		}
		if err := visit(); err != nil {
			return fmt.Errorf("transaction %s: %w", t.GTID, err)
		}
	}
}

// inspection passes a transaction to read: from the buffer, or through a pipe once it outgrows that.
type inspection struct {
	buffer *bytes.Buffer
	read   func(io.Reader) error
	pipe   *io.PipeWriter
	done   chan error
}

func (n *inspection) Write(p []byte) (int, error) {
	if n.pipe == nil {
		if n.buffer.Len()+len(p) <= buffered {
			return n.buffer.Write(p)
		}
		r, w := io.Pipe()
		n.pipe, n.done = w, make(chan error, 1)
		go func() {
			err := n.read(io.MultiReader(n.buffer, r))
			r.CloseWithError(err)
			n.done <- err
		}()
	}
	return n.pipe.Write(p)
}

// finish takes the result of writing the transaction.
func (n *inspection) finish(err error) error {
	switch {
	case n.pipe != nil:
		n.pipe.CloseWithError(err)
		return cmp.Or(err, <-n.done)
	case err != nil:
		return err
	}
	return n.read(n.buffer)
}

// chunkReader reads one chunk and, if its transaction continues, the following ones.
type chunkReader struct {
	current repository.Events
	next    func() (repository.Events, error, bool)
}

func (c *chunkReader) Read(p []byte) (int, error) {
	for len(c.current.Data) == 0 {
		if c.current.Chunk.Partial.IsEmpty() {
			return 0, io.EOF
		}
		c.current.Data = nil
		following, err, ok := c.next()
		if err != nil {
			return 0, err
		}
		if !ok {
			return 0, io.EOF
		}
		c.current = following
	}
	n := copy(p, c.current.Data)
	c.current.Data = c.current.Data[n:]
	return n, nil
}
