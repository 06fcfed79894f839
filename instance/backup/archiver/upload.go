package archiver

import (
	"cmp"
	"context"
	"path"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/protocol"
)

// putTimeout bounds one attempt to store a chunk or the index.
const putTimeout = 30 * time.Second

// uploadDue reports whether the primary's own transactions must be uploaded in this round.
func (a *Archiver) uploadDue() bool {
	t := a.term
	if t.wanted().IsEmpty() {
		if t.caughtUp = t.server.ReadAt; t.covered.Contains(t.server.Executed) {
			t.quietUntil = t.server.completeAt(t.server.ReadAt)
		}
		return false
	}
	// Every wanted transaction was committed after caughtUp. The next round would be too late for the oldest.
	return a.view.Server == nil || time.Since(t.caughtUp)+a.view.poll() > a.view.RPO ||
		t.backlog.closed > 0 || t.backlog.size >= int64(cap(a.buffer))
}

// upload archives all that the primary's files can supply, and returns the time up to which that was everything.
func (a *Archiver) upload(ctx context.Context) (time.Time, error) {
	t := a.term
	server, want := t.server, t.wanted()
	uploads, uncut := &pipeline{a: a, term: t}, want
	w, err := a.log.cut(server, want, a.buffer, func(c format.Chunk, events []byte) error {
		uncut = uncut.Minus(c.GTIDs)
		return uploads.add(ctx, t.placeLast(c, events), events, uncut.IsEmpty())
	})
	if err = cmp.Or(uploads.finish(ctx), err); err != nil {
		return time.Time{}, err
	}
	left := want.Minus(t.covered)
	if !w.waiting.IsZero() {
		left = left.Minus(w.want) // These follow the waiting transaction.
	}
	if t.caughtUp = server.ReadAt; !left.IsEmpty() {
		t.unreadable = t.unreadable.Union(left)
		if w.damage != nil {
			return time.Time{}, w.damage
		}
		return time.Time{}, protocol.Failf(protocol.CauseBinlogUnreadable, "transactions %s are executed but not in the binary log", format.PositionText(left))
	}
	if !t.covered.Union(t.index().Missing).Contains(server.Executed) {
		return time.Time{}, nil
	}
	return w.until(), nil
}

// put stores the term's next chunk alone.
func (a *Archiver) put(ctx context.Context, c format.Chunk, events []byte) error {
	return (&pipeline{a: a, term: a.term}).add(ctx, c, events, true)
}

// store uploads a chunk. It retries with the same bytes for as long as the term lasts, because an attempt that failed may
// still arrive.
func (a *Archiver) store(ctx context.Context, sealed repository.Sealed) error {
	t := a.term
	for {
		attempt, cancel := context.WithTimeout(ctx, putTimeout)
		err := a.destination.repository.PutChunk(attempt, sealed)
		cancel()
		if err == nil {
			return nil
		}
		if protocol.CauseOf(err) == protocol.CauseObjectExists || a.view.Final {
			a.endTerm()
			return errTermOver
		}
		if !a.pause(ctx, err) {
			return ctx.Err()
		}
		// Look for new credentials, and for the end of this primary. Their errors matter less than the store's.
		if _ = a.observe(ctx); a.term != t {
			return errTermOver
		}
	}
}

// record adds the term's next chunk, which is stored, to the index and the covered set.
func (a *Archiver) record(ctx context.Context, c format.Chunk) {
	t := a.term
	t.dirty = t.dirty || !t.index().Missing.Intersect(c.GTIDs).IsEmpty()
	t.index().Append(c)
	t.next, t.covered, t.summary = t.next+1, t.covered.Union(c.GTIDs), nil
	// Where it is known, the time up to which the upload was complete: that one is a valid target.
	t.lastBinlog, t.lastUpload = path.Base(c.Source), cmp.Or(c.Until, time.Now())
	a.log.seen.look(a.log.Dir)
	if a.checker.writes++; c.Mark != nil {
		a.log.seen.forget(path.Base(c.Source), c.Mark.Offset)
	}
	if a.failure != nil || time.Since(a.reportedAt) >= time.Second {
		// A long backlog keeps the report current, so that uploaded files can be purged.
		a.resetBackoff()
		a.measure()
		a.report(ctx, t.refreshErr)
	}
	if t.index().Next-t.indexedNext >= indexEveryChunks && !a.view.Final {
		// After a failure, the next round writes the index again and reports the error.
		t.dirty = a.putIndex(ctx, time.Time{}) != nil
	}
}

func (a *Archiver) putIndex(ctx context.Context, until time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, putTimeout)
	defer cancel()
	t := a.term
	x := *t.index()
	t.indexedNext = x.Next
	x.Heartbeat, x.Stopped = a.view.heartbeat(), a.view.Final
	x.Final = a.view.Final && a.view.Server != nil && !until.IsZero()
	if until.After(x.Until) {
		x.Until = until
	}
	if t.format < x.Version() {
		if err := a.destination.repository.InitFormat(ctx, x.Version()); err != nil {
			return err
		}
		t.format = x.Version()
	}
	if err := a.destination.repository.PutIndex(ctx, x, false); err != nil {
		return err
	}
	a.checker.writes++
	t.catalog.Index, t.dirty, t.indexedAt, t.summary = &x, false, time.Now(), nil
	return nil
}

// measure updates the backlog. It keeps the last one if the files cannot be read; the upload reports that.
func (a *Archiver) measure() {
	if t := a.term; t != nil {
		if b, err := a.backlogLog.backlog(t.server, t.wanted()); err == nil {
			// A replica cluster logs a transaction later than its commit time, and only then can it be archived.
			if t.server.Standby != nil && !b.since.IsZero() && b.since.Before(t.caughtUp) {
				b.since = t.caughtUp
			}
			t.backlog = b
		}
	}
}
