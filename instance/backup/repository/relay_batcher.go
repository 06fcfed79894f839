package repository

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"slices"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// The code in relay*.go writes archived transactions into files that a server's applier or mysqlbinlog can read.

// batchSize is the size at which a batch ends. Two exist at a time: one is applied while the next is written.
const batchSize = 128 << 20

// RelayBatch is one relay log file. Its transactions come from one source file in their order, so that their logical clock
// only increases. A hole in the clock, where a heartbeat write was dropped, makes the applier wait for its workers once.
type RelayBatch struct {
	Path   string
	source string
	// description is the source file's format description event.
	description []byte
	Content     RelayContent
	// GTIDs are named as in the archive, Logged as the server knows them.
	GTIDs, Logged gtid.Set
	// Size is that of the transactions, End that of the file.
	End      int64
	Size     int64
	sequence int64
	// First and Last are commit times.
	First, Last time.Time
}

// RelayContent is what a batch is known to hold.
type RelayContent int

// The contents.
const (
	Mixed RelayContent = iota
	NoDDL
	OneDDL
)

// Split emits some of the batch's transactions again, with each DDL statement in a batch of its own.
func (b RelayBatch) Split(ctx context.Context, left gtid.Set, emit func(context.Context, RelayBatch) error) error {
	file, err := os.Open(b.Path)
	if err != nil {
		return err
	}
	defer file.Close()
	pieces := RelayBatcher{Prefix: b.Path, Left: left, Emit: emit, splitAtDDL: true}
	defer pieces.discard()
	chunk := format.Chunk{GTIDs: b.GTIDs, Source: b.source, Description: b.description}
	if err := pieces.copy(ctx, chunk, gtid.Set{}, io.NewSectionReader(file, b.End-b.Size, b.Size)); err != nil {
		return err
	}
	return pieces.flush(ctx)
}

// RelayBatcher writes archived transactions into batches.
type RelayBatcher struct {
	// Prefix begins the paths of the files.
	Prefix string
	// splitAtDDL gives each DDL statement a batch of its own.
	splitAtDDL bool
	// Left is what no emitted batch holds.
	Left gtid.Set
	Emit func(context.Context, RelayBatch) error
	// check may refuse a transaction. It can be nil.
	check func(binlog.Transaction) error

	count   int
	current RelayBatch
	file    *os.File
	out     *bufio.Writer
}

// Run emits batches until the chunks end. After an error it can run again, with the chunks that hold Left.
func (b *RelayBatcher) Run(ctx context.Context, chunks iter.Seq2[Events, error]) error {
	defer b.discard()
	next, stop := iter.Pull2(chunks)
	defer stop()
	for {
		e, err, more := next()
		switch {
		case !more:
			return b.flush(ctx)
		case err != nil:
			return b.interrupted(ctx, err)
		}
		body := &bodyReader{events: e, next: next}
		if err := b.copy(ctx, e.Chunk, e.Skip, body); err != nil {
			if body.err != nil {
				return b.interrupted(ctx, body.err)
			}
			return fmt.Errorf("chunk %s: %w", format.ChunkKey(e.Chunk.Writer, e.Chunk.Number), err)
		}
	}
}

func (b *RelayBatcher) copy(ctx context.Context, c format.Chunk, skip gtid.Set, body io.Reader) error {
	scanner, err := binlog.NewScanner(body, c.Description)
	if err != nil {
		return err
	}
	line := format.LineOf(c.GTIDs.Union(c.Partial))
	for {
		t, err := scanner.Next()
		one := line.Last(t.GTID)
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case !b.Left.Contains(one) || skip.Contains(one) || b.current.GTIDs.Contains(one):
			continue
		}
		if b.check != nil {
			if err := b.check(t); err != nil {
				return err
			}
		}
		if err := b.prepare(ctx, c, t, b.classify(scanner)); err != nil {
			return err
		}
		size, err := scanner.WriteTo(b.out)
		if err != nil {
			return err
		}
		b.current.GTIDs, b.current.Logged = b.current.GTIDs.Union(one), b.current.Logged.Union(t.GTID)
		b.current.Size, b.current.End = b.current.Size+size, b.current.End+size
		b.current.sequence, b.current.Last = t.SequenceNumber, t.Commit
	}
}

func (b *RelayBatcher) classify(s *binlog.Scanner) RelayContent {
	switch {
	case !b.splitAtDDL:
		return Mixed
	case s.IsDDL():
		return OneDDL
	}
	return NoDDL
}

// prepare opens a batch that the transaction fits into.
func (b *RelayBatcher) prepare(ctx context.Context, c format.Chunk, t binlog.Transaction, kind RelayContent) error {
	restarted := t.SequenceNumber != 0 && t.SequenceNumber <= b.current.sequence
	joins := kind != OneDDL && kind == b.current.Content
	if b.file != nil && joins && b.current.source == c.Source && b.current.Size < batchSize && !restarted {
		return nil
	}
	if err := b.flush(ctx); err != nil {
		return err
	}
	header, err := binlog.NewPreamble(c.Description)
	if err != nil {
		return err
	}
	b.count++
	b.current = RelayBatch{
		Path: fmt.Sprintf("%s.%d", b.Prefix, b.count), source: c.Source, description: slices.Clone(c.Description), Content: kind,
		First: t.Commit, End: int64(len(header)),
	}
	if b.file, err = os.OpenFile(b.current.Path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o640); err != nil {
		return err
	}
	b.out = bufio.NewWriterSize(b.file, 256<<10)
	_, err = b.out.Write(header)
	return err
}

func (b *RelayBatcher) flush(ctx context.Context) error {
	if b.file == nil {
		return nil
	}
	if err := errors.Join(b.out.Flush(), b.file.Close()); err != nil {
		return fmt.Errorf("writing a relay log: %w", err)
	}
	full := b.current
	b.file, b.current, b.Left = nil, RelayBatch{}, b.Left.Minus(full.GTIDs)
	return b.Emit(ctx, full)
}

// interrupted returns why a chunk could not be read. After an outage it first emits the batch's whole transactions, so
// that a replay advances over an unreliable connection.
func (b *RelayBatcher) interrupted(ctx context.Context, cause error) error {
	if protocol.CauseOf(cause) != protocol.CauseStoreUnreachable || b.current.GTIDs.IsEmpty() {
		return cause
	}
	var err error
	if b.out.Buffered() > 0 { // An empty writer may hold the reader's error.
		err = b.out.Flush()
	}
	if err = errors.Join(err, b.file.Truncate(b.current.End)); err != nil {
		return fmt.Errorf("writing a relay log: %w", err)
	}
	b.out.Reset(b.file)
	return cmp.Or(b.flush(ctx), cause)
}

func (b *RelayBatcher) discard() {
	if b.file != nil {
		_ = b.file.Close()
		_ = os.Remove(b.current.Path)
	}
	b.file, b.current = nil, RelayBatch{}
}

// bodyReader reads a chunk's events, and the following chunks' while a transaction continues.
type bodyReader struct {
	events Events
	next   func() (Events, error, bool)
	// err is why the next chunk could not be read.
	err error
}

func (r *bodyReader) Read(p []byte) (int, error) {
	for len(r.events.Data) == 0 {
		before := r.events.Chunk
		if before.Partial.IsEmpty() {
			return 0, io.EOF
		}
		e, err, more := r.next()
		if err == nil && (!more || !e.Chunk.Continued || e.Chunk.Writer != before.Writer || e.Chunk.Number != before.Number+1) {
			err = protocol.Failf(protocol.CauseObjectDamaged, "the transaction %s does not continue after chunk %s",
				before.Partial, format.ChunkKey(before.Writer, before.Number))
		}
		if err != nil {
			r.err = err
			return 0, err
		}
		r.events = e
	}
	n := copy(p, r.events.Data)
	r.events.Data = r.events.Data[n:]
	return n, nil
}
