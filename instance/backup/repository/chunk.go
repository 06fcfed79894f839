package repository

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// A chunk's object is its header, one line of JSON, followed by its encoded events.
const (
	usualHeader = 16 << 10
	maxHeader   = 4 << 20
	// parallelReads is how many small objects are read at once.
	parallelReads = 16
	// chunksAhead is how many chunks are in memory at a time, as stored. The archiver writes none above 4 MiB.
	chunksAhead = 16
)

// Sealed is a chunk that is ready to be stored. A retry must store the same one: an attempt that timed out may still arrive.
type Sealed struct {
	Chunk  format.Chunk
	object []byte
}

// encodings recycles the buffer in which a chunk is encoded. A Sealed has a copy without spare capacity, because the
// archiver holds many at a time.
var encodings = sync.Pool{New: func() any { return new([]byte) }}

// Seal compresses and encrypts a chunk's events and completes its header.
func (r *Repository) Seal(c format.Chunk, events []byte) (Sealed, error) {
	if len(events) > format.MaxChunk {
		return Sealed{}, fmt.Errorf("a chunk holds at most %d bytes, not %d", format.MaxChunk, len(events))
	}
	buffer, _ := encodings.Get().(*[]byte)
	defer encodings.Put(buffer)
	body, err := r.codec.EncodeFast(*buffer, events)
	if err != nil {
		return Sealed{}, fmt.Errorf("encoding a chunk: %w", err)
	}
	*buffer = body
	c.Format, c.DataSize, c.Body, c.Recipient = format.Format, int64(len(events)), describe(body), r.recipient()
	header, err := marshal(r, format.ChunkKey(c.Writer, c.Number), c)
	if err != nil {
		return Sealed{}, fmt.Errorf("encoding a chunk's header: %w", err)
	}
	return Sealed{Chunk: c, object: slices.Concat(header, body)}, nil
}

// PutChunk stores a chunk.
func (r *Repository) PutChunk(ctx context.Context, s Sealed) error {
	key := format.ChunkKey(s.Chunk.Writer, s.Chunk.Number)
	if err := r.store.Put(ctx, r.key(key), s.object, store.PutOptions{Immutable: true}); err != nil {
		return fmt.Errorf("writing %s: %w", key, err)
	}
	return nil
}

// PutIndex stores a writer's index. The first one must not exist yet: protocol.CauseObjectExists means that another
// archiver has taken the same term.
func (r *Repository) PutIndex(ctx context.Context, x format.Index, first bool) error {
	x.Format = x.Version()
	_, err := put(ctx, r, format.IndexKey(x.Writer), x, store.PutOptions{Immutable: first})
	if err == nil && first {
		// Fencing and recovery find the index by listing.
		err = store.CheckListed(ctx, r.store, r.key(format.IndexKey(x.Writer)))
	}
	return err
}

// header reads a chunk's header without its events.
func (r *Repository) header(ctx context.Context, w format.Writer, n int64) (format.Chunk, error) {
	c, _, err := r.head(ctx, w, n)
	return c, err
}

// head is header that also returns where the body begins.
func (r *Repository) head(ctx context.Context, w format.Writer, n int64) (c format.Chunk, body int64, err error) {
	key := format.ChunkKey(w, n)
	for _, limit := range []int64{usualHeader, maxHeader} {
		start, err := r.read(ctx, nil, key, store.Range{Length: limit}, limit)
		if err != nil {
			return c, 0, err
		}
		if line, _, whole := bytes.Cut(start, []byte{'\n'}); whole {
			c, err = r.parseHeader(ctx, key, line)
			return c, int64(len(line)) + 1, err
		}
	}
	return c, 0, damaged(key, "it has no header")
}

func (r *Repository) parseHeader(ctx context.Context, key string, line []byte) (format.Chunk, error) {
	c, _, err := unmarshal[format.Chunk](ctx, r, key, line)
	switch {
	case err != nil:
		return c, err
	case format.ChunkKey(c.Writer, c.Number) != key:
		return c, damaged(key, "it has the header of "+format.ChunkKey(c.Writer, c.Number))
	case c.Body.Size <= 0 || c.Body.Size > maxStoredPart:
		return c, damaged(key, "its header gives an impossible size")
	}
	return c, nil
}

// headers reads those of a span.
func (r *Repository) headers(ctx context.Context, s format.Span) ([]format.Chunk, error) {
	chunks := make([]format.Chunk, max(0, s.Last-s.First+1))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallelReads)
	for i := range chunks {
		group.Go(func() (err error) {
			chunks[i], err = r.header(ctx, s.Writer, s.First+int64(i))
			if err == nil && s.Recipient != "" && r.opens(s.Recipient) {
				err = r.requireKey(format.ChunkKey(s.Writer, chunks[i].Number), chunks[i].Recipient)
			}
			return err
		})
	}
	return chunks, group.Wait()
}

// Events are the verified content of a chunk.
type Events struct {
	Chunk format.Chunk
	Data  []byte
	// Skip are transactions in Data that are no part of the history. Other chunks may have others under their GTIDs.
	Skip gtid.Set
}

// events reads a whole chunk.
func (r *Repository) events(ctx context.Context, w format.Writer, n int64) (Events, error) {
	stored, err := r.storedEvents(ctx, w, n)
	if err != nil {
		return Events{}, err
	}
	return r.decodeEvents(stored)
}

func (r *Repository) decodeEvents(e Events) (_ Events, err error) {
	e.Data, err = r.decode(nil, format.ChunkKey(e.Chunk.Writer, e.Chunk.Number), e.Data, e.Chunk.Body, format.MaxChunk)
	return e, err
}

// storedEvents reads a chunk, and leaves its Data encoded and unverified.
func (r *Repository) storedEvents(ctx context.Context, w format.Writer, n int64) (Events, error) {
	key := format.ChunkKey(w, n)
	object, err := r.store.Get(ctx, r.key(key), store.Range{})
	if err != nil {
		return Events{}, fmt.Errorf("reading %s: %w", key, err)
	}
	defer func() { _ = object.Close() }()
	in := bufio.NewReader(io.LimitReader(object, maxHeader+maxStoredPart))
	line, err := in.ReadBytes('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return Events{}, fmt.Errorf("reading %s: %w", key, err)
	}
	c, err := r.parseHeader(ctx, key, line)
	if err == nil {
		err = r.requireKey(key, c.Recipient)
	}
	if err != nil {
		return Events{}, err
	}
	body := bytes.NewBuffer(make([]byte, 0, c.Body.Size+bytes.MinRead))
	if _, err := body.ReadFrom(in); err != nil {
		return Events{}, fmt.Errorf("reading %s: %w", key, err)
	}
	return Events{Chunk: c, Data: body.Bytes()}, nil
}

// Chunks yields, in order, the chunks of the spans that hold any of the wanted transactions. A transaction that two
// spans hold may come twice. It reads ahead. The caller owns each Data.
func (r *Repository) Chunks(ctx context.Context, spans []format.Span, want gtid.Set) iter.Seq2[Events, error] {
	wanted := func(ctx context.Context) iter.Seq2[chunkOf, error] { return wantedChunks(ctx, r, spans, want) }
	stored := store.FetchAhead(ctx, chunksAhead, wanted, func(ctx context.Context, c chunkOf) (Events, error) {
		e, err := r.storedEvents(ctx, c.span.Writer, c.number)
		e.Skip = c.span.Dead
		return e, err
	})
	return func(yield func(Events, error) bool) {
		for e, err := range stored {
			if err == nil {
				e, err = r.decodeEvents(e)
			}
			if !yield(e, err) || err != nil {
				return
			}
		}
	}
}

// chunkOf is one chunk of a span.
type chunkOf struct {
	span   *format.Span
	number int64
}

func wantedChunks(ctx context.Context, r *Repository, spans []format.Span, want gtid.Set) iter.Seq2[chunkOf, error] {
	return func(yield func(chunkOf, error) bool) {
		for i, s := range spans {
			numbers, err := r.wanted(ctx, s, want)
			if err != nil {
				yield(chunkOf{}, err)
				return
			}
			for _, n := range numbers {
				if !yield(chunkOf{span: &spans[i], number: n}, nil) {
					return
				}
			}
		}
	}
}

// wanted are the numbers of a span's chunks that hold any of a set. Headers are read only if some do not.
func (r *Repository) wanted(ctx context.Context, s format.Span, want gtid.Set) (numbers []int64, err error) {
	switch {
	case want.Contains(s.GTIDs) && s.Dead.IsEmpty():
		for n := s.First; n <= s.Last; n++ {
			numbers = append(numbers, n)
		}
		return numbers, nil
	case want.Intersect(s.GTIDs).IsEmpty():
		return nil, nil
	}
	chunks, err := r.headers(ctx, s)
	for _, c := range chunks {
		if !want.Intersect(c.GTIDs.Union(c.Partial).Minus(s.Dead)).IsEmpty() {
			numbers = append(numbers, c.Number)
		}
	}
	return numbers, err
}
