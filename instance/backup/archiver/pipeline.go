package archiver

import (
	"context"
	"errors"
	"slices"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
)

// The next chunk is sealed only while the unconfirmed ones are below both limits. At 100 ms a request, they allow
// 200 MiB/s after compression.
const (
	maxUploads     = 16
	maxUploadBytes = 20 << 20
)

// pipeline stores consecutive chunks of a term at the same time, and confirms them in order. Only a confirmed chunk
// enters the index and the covered set (TestParallelUploadsClaimOnlyWhatIsStored).
type pipeline struct {
	a    *Archiver
	term *term
	// uploads are the unconfirmed chunks, oldest first. bytes is the size of their bodies.
	uploads []upload
	bytes   int64
}

// upload is the first attempt to store a chunk.
type upload struct {
	sealed repository.Sealed
	cancel context.CancelFunc
	result chan error
}

// add starts the upload of the next chunk. The last one waits for the others and is stored before add returns. Its header
// so records that they were all stored, and a reader notices if one is lost later.
func (p *pipeline) add(ctx context.Context, c format.Chunk, events []byte, last bool) error {
	for len(p.uploads) > 0 && (last || p.full() || len(p.uploads[0].result) > 0) {
		if err := p.confirm(ctx); err != nil {
			return err
		}
	}
	sealed, err := p.seal(c, events)
	switch {
	case errors.Is(err, errTermOver): // The earlier chunks are from before the log was replaced.
		err = errors.Join(err, p.finish(ctx))
		p.abandon()
		return err
	case err != nil:
		return err
	case !last:
		p.start(ctx, sealed)
		return nil
	}
	if err := p.a.store(ctx, sealed); err != nil {
		return err
	}
	p.a.record(ctx, sealed.Chunk)
	return nil
}

func (p *pipeline) full() bool { return len(p.uploads) >= maxUploads || p.bytes >= maxUploadBytes }

// seal numbers and encodes the next chunk. It returns errTermOver if the log no longer has the chunk before.
func (p *pipeline) seal(c format.Chunk, events []byte) (repository.Sealed, error) {
	t := p.term
	c.Writer, c.Unconfirmed = t.index().Writer, int64(len(p.uploads))
	c.Number = t.next + c.Unconfirmed
	if c.Mark != nil {
		expected := format.Index{Mark: t.index().Mark}
		for _, u := range p.uploads {
			expected.Append(u.sealed.Chunk)
		}
		if err := p.a.log.seal(t.server, expected.Mark, c.Mark); err != nil {
			return repository.Sealed{}, err
		}
	}
	return p.a.destination.repository.Seal(c, events)
}

func (p *pipeline) start(ctx context.Context, sealed repository.Sealed) {
	ctx, cancel := context.WithCancel(ctx)
	u, r := upload{sealed, cancel, make(chan error, 1)}, p.a.destination.repository
	p.uploads, p.bytes = append(p.uploads, u), p.bytes+sealed.Chunk.Body.Size
	go func() {
		defer cancel()
		u.result <- r.PutChunk(ctx, sealed)
	}()
}

// confirm waits for the oldest upload and records its chunk. After a failure the chunks are stored one at a time, because
// they may have shared a slow connection.
func (p *pipeline) confirm(ctx context.Context) error {
	u := p.uploads[0]
	p.uploads, p.bytes = slices.Delete(p.uploads, 0, 1), p.bytes-u.sealed.Chunk.Body.Size
	timeout := time.AfterFunc(putTimeout, u.cancel)
	failure := <-u.result
	if timeout.Stop(); failure != nil {
		p.cancel()
		if err := p.a.store(ctx, u.sealed); err != nil {
			p.abandon()
			return err
		}
	}
	p.a.record(ctx, u.sealed.Chunk)
	return nil
}

// finish confirms all uploads. None is running when it returns.
func (p *pipeline) finish(ctx context.Context) error {
	for len(p.uploads) > 0 {
		if err := p.confirm(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (p *pipeline) cancel() {
	for _, u := range p.uploads {
		u.cancel()
	}
}

// abandon drops the uploads and ends the term. They may still arrive, so no other chunk may get their numbers.
func (p *pipeline) abandon() {
	p.cancel()
	for _, u := range p.uploads {
		<-u.result
	}
	if p.uploads, p.bytes = nil, 0; p.a.term == p.term {
		p.a.endTerm()
	}
}
