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
	"cnmsql.co/operator/internal/protocol"
)

// buffered is the size up to which a transaction is copied. A larger one is streamed, which costs a goroutine.
const buffered = 1 << 20

// Find returns the newest transactions that match, including those that the Cluster inherited from earlier Clusters of
// the same name.
func Find(ctx context.Context, own repository.Archive, q protocol.FindQuery) (*protocol.FindAnswer, error) {
	if q.Limit < 1 || q.Limit > protocol.MaxFindLimit {
		return nil, fmt.Errorf("limit: %d is not between 1 and %d", q.Limit, protocol.MaxFindLimit)
	}
	found, err := find(ctx, own, q)
	if err != nil || own.Content.Index != nil && (found.More || own.ExistedAt(q.Since)) {
		return found, err
	}
	archived := own.Content.Index != nil
	for a, err := range own.Ancestors(ctx) {
		if err != nil {
			return nil, err
		}
		older, err := find(ctx, a, q)
		if err != nil {
			return nil, fmt.Errorf("the earlier archive %s: %w", a.ID(), err)
		}
		// Adopted volumes bring their binary logs, so both archives can have a transaction. The earlier one has its backup.
		found.Matches = slices.DeleteFunc(found.Matches, func(m protocol.Match) bool {
			return slices.ContainsFunc(older.Matches, func(o protocol.Match) bool { return o.GTID.Equal(m.GTID) && o.Statement == m.Statement })
		})
		for n := range older.Matches {
			older.Matches[n].ArchiveID = a.ID()
		}
		all := slices.Concat(older.Matches, found.Matches)
		found.Matches, found.More = all[max(0, len(all)-q.Limit):], older.More || len(all) > q.Limit
		found.Missing, archived = found.Missing.Union(older.Missing), archived || a.Content.Index != nil
		if archived && (found.More || a.ExistedAt(q.Since)) {
			break
		}
	}
	if !archived {
		return nil, protocol.Failf(protocol.CauseObjectMissing, "no binary log has been archived; set spec.backup.continuousArchiving.enabled")
	}
	return found, nil
}

// find searches the histories of one archive, from the newest back.
func find(ctx context.Context, a repository.Archive, q protocol.FindQuery) (found *protocol.FindAnswer, err error) {
	histories := a.Content.Histories()
	if a.Inherited != nil {
		histories = histories[:1] // A GTID set does not show which history it is from.
	}
	for _, c := range histories {
		older, err := findIn(ctx, a, c, q)
		if err != nil {
			return nil, err
		}
		for n := range older.Matches {
			if len(histories) > 1 {
				older.Matches[n].BackupID = backupBefore(c, older.Matches[n].GTID)
			}
		}
		if found == nil {
			found = older
		} else {
			all := slices.Concat(older.Matches, found.Matches)
			found.Matches, found.More = all[max(0, len(all)-q.Limit):], older.More || len(all) > q.Limit
		}
		if found.More {
			break
		}
	}
	return found, nil
}

// relevant returns the part of a set that belongs to the Cluster's history.
func relevant(a repository.Archive, set gtid.Set) gtid.Set {
	if a.Inherited == nil {
		return set
	}
	return set.Intersect(*a.Inherited)
}

// backupBefore is the newest base backup of a history that lacks a transaction, else its oldest; empty without any.
func backupBefore(c format.Catalog, transaction gtid.Set) (id string) {
	for _, m := range c.Usable() {
		if id == "" || !format.LineNumbers(m.GTIDs).Contains(format.LineNumbers(transaction)) {
			id = m.ID
		}
	}
	return id
}

// findIn searches one history. It reads spans from the newest back, and stops once no older one can change the answer.
func findIn(ctx context.Context, a repository.Archive, c format.Catalog, q protocol.FindQuery) (*protocol.FindAnswer, error) {
	r := a.Repository
	if c.Index == nil {
		return &protocol.FindAnswer{Matches: []protocol.Match{}}, nil
	}
	f := &finder{query: q, reader: eventReader{filter: newFilter(q)}}
	defer f.reader.close()
	f.answer = protocol.FindAnswer{Matches: []protocol.Match{}, ArchivedUntil: c.Index.Until, Missing: format.PlainPosition(relevant(a, c.Index.Missing))}
	spans := slices.Clone(c.Index.Spans)
	slices.Reverse(spans) // Of two with the same time, the later one was written last.
	slices.SortStableFunc(spans, func(a, b format.Span) int { return b.LastCommit.Compare(a.LastCommit) })
	skip := c.Index.Disowned
	for _, s := range spans {
		if f.answer.More && s.LastCommit.Before(f.answer.Matches[0].Commit) {
			break
		}
		want := relevant(a, s.GTIDs.Minus(skip))
		if want.IsEmpty() || !f.overlaps(s.FirstCommit, s.LastCommit) {
			continue
		}
		// MariaDB's commit times are whole seconds, so the order of the spans must break ties.
		newer := f.answer.Matches
		f.answer.Matches, f.line = []protocol.Match{}, format.LineOf(s.GTIDs)
		if err := f.span(r.Chunks(ctx, []format.Span{s}, want), want); err != nil {
			return nil, err
		}
		f.answer.Matches, skip = append(f.answer.Matches, newer...), skip.Union(s.GTIDs)
		f.trim()
	}
	return &f.answer, nil
}

type finder struct {
	query  protocol.FindQuery
	reader eventReader
	buffer bytes.Buffer
	// line names the transactions of the current span.
	line   format.Line
	answer protocol.FindAnswer
}

func (f *finder) overlaps(first, last time.Time) bool {
	return !last.Before(f.query.Since) && (f.query.Until.IsZero() || !first.After(f.query.Until))
}

// trim keeps the newest matches.
func (f *finder) trim() {
	slices.SortStableFunc(f.answer.Matches, func(a, b protocol.Match) int { return a.Commit.Compare(b.Commit) })
	if extra := len(f.answer.Matches) - f.query.Limit; extra > 0 {
		f.answer.Matches, f.answer.More = slices.Delete(f.answer.Matches, 0, extra), true
	}
}

func (f *finder) span(chunks iter.Seq2[repository.Events, error], want gtid.Set) error {
	next, stop := iter.Pull2(chunks)
	defer stop()
	for {
		first, err, ok := next()
		if !ok || err != nil {
			return err
		}
		chunk := first.Chunk
		if err := f.scan(&chunkReader{current: first, next: next}, chunk, want); err != nil {
			return fmt.Errorf("searching %s: %w", format.ChunkKey(chunk.Writer, chunk.Number), err)
		}
	}
}

func (f *finder) scan(events io.Reader, chunk format.Chunk, want gtid.Set) error {
	checksummed, err := binlog.Checksummed(chunk.Description)
	if err != nil {
		return err
	}
	scanner, err := binlog.NewScanner(events, chunk.Description)
	if err != nil {
		return err
	}
	for n := 0; ; n++ {
		t, err := scanner.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		// As a target, the earliest possible time stops before the transaction.
		if bounded := chunk.Timed(n, format.Transaction{Commit: t.Commit}); !bounded.Earliest.IsZero() {
			t.Commit = bounded.Earliest
		}
		if !want.Contains(f.line.Last(t.GTID)) || !f.overlaps(t.Commit, t.Commit) {
			continue
		}
		if err := f.inspect(scanner, checksummed); err != nil {
			return fmt.Errorf("transaction %s: %w", t.GTID, err)
		}
		if m, ok := f.reader.match(); ok {
			m.GTID, m.Commit = t.GTID, t.Commit.UTC()
			if f.answer.Matches = append(f.answer.Matches, m); len(f.answer.Matches) >= 2*f.query.Limit {
				f.trim()
			}
		}
	}
}

func (f *finder) inspect(scanner *binlog.Scanner, checksummed bool) error {
	f.buffer.Reset()
	out := &inspection{buffer: &f.buffer, read: func(events io.Reader) error { return f.reader.transaction(events, checksummed) }}
	_, err := scanner.WriteTo(out)
	return out.finish(err)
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
