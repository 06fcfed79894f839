package archiver

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/gtid"
)

const (
	// fillBudget is how long requests to peers may delay the primary's own uploads, besides the one in progress.
	fillBudget = 3 * time.Second
	// peerTimeout is how long a peer may send nothing.
	peerTimeout = 10 * time.Second
	// refillEvery is how often peers are asked again for missing transactions: one may have been down.
	refillEvery = 30 * time.Second
)

var (
	errBudget = errors.New("time to upload the primary's own transactions")
	// The first base backup of a history has all that the primary committed before that history began.
	errEarlierHistory = errors.New("its transactions precede the archive's current history, and may be others under the same GTIDs")
	errReplaced       = errors.New("the primary or a base backup has other transactions under their GTIDs")
)

// lacking is what the archive needs and the primary's files cannot supply. Without a base nothing can be recovered,
// and the first base will hold all of it.
func (t *term) lacking() gtid.Set {
	if t.bases == 0 {
		return gtid.Set{}
	}
	return t.server.Purged.Union(t.unreadable).Intersect(t.server.Executed).Minus(t.covered)
}

// fill archives lacking transactions from the other instances. What is still lacking after each was asked is missing.
// It returns when its budget is spent, and continues with the same peer at the next call.
func (a *Archiver) fill(ctx context.Context) error {
	t := a.term
	if len(t.toAsk) == 0 {
		if t.lacking().Equal(t.index().Missing) && time.Since(t.askedAt) < refillEvery {
			return nil
		}
		t.toAsk, t.asking = slices.Clone(a.view.Peers), t.lacking()
	}
	deadline := time.Now().Add(fillBudget)
	for ; len(t.toAsk) > 0 && !t.asking.Intersect(t.lacking()).IsEmpty(); t.toAsk = t.toAsk[1:] {
		if time.Now().After(deadline) {
			return nil
		}
		switch err := a.fetch(ctx, t.toAsk[0], deadline); {
		case errors.Is(err, errBudget):
			return nil
		case errors.Is(err, errTermOver), ctx.Err() != nil:
			return err
		case err != nil:
			a.o.Log.V(1).Info("a peer did not supply transactions", "peer", t.toAsk[0], "reason", err.Error())
		}
	}
	t.toAsk, t.askedAt = nil, time.Now()
	if missing := t.asking.Intersect(t.lacking()); !missing.Equal(t.index().Missing) {
		a.o.Log.Info("the set of transactions that no instance can supply has changed", "missing", format.PositionText(missing))
		t.index().Missing, t.dirty = missing, true
	}
	return nil
}

func (a *Archiver) fetch(ctx context.Context, peer string, deadline time.Time) error {
	t := a.term
	want := t.asking.Intersect(t.lacking())
	// The peer knows the Cluster's timeline, which may be shorter than the archive's and so give other names.
	want = format.LineOf(t.server.namedBy(t.server.timeline()).Executed).Select(want)
	line := format.LineOf(t.server.Executed)
	request, cancel := context.WithCancel(ctx)
	defer cancel()
	stall := time.AfterFunc(peerTimeout, cancel)
	answer, err := a.o.Manager.Fetch(request, peer, want)
	stall.Stop()
	if err != nil {
		return err
	}
	defer func() { _ = answer.Close() }()
	return receive(stallReader{answer, stall}, want, a.buffer, func(c format.Chunk, events []byte) error {
		if c.FirstCommit.Before(t.index().From) {
			return errEarlierHistory
		}
		if t.replaced(c) || format.OriginConflict(c.Origins, t.server.Origins, c.GTIDs.Union(c.Partial)) {
			return errReplaced
		}
		// Only the primary knows how far history is complete, and the peer's errant transactions are no part of it.
		c.Until, c.Before = time.Time{}, line.Select(c.Before).Intersect(t.server.Executed)
		c.GTIDs, c.Partial, c.Mark, c.Origins = line.Select(c.GTIDs), line.Select(c.Partial), nil, nil
		if err := a.put(ctx, c, events); err != nil {
			return err
		}
		if c.Partial.IsEmpty() && time.Now().After(deadline) {
			return errBudget
		}
		return nil
	})
}

// stallReader runs a timer while a Read waits.
type stallReader struct {
	io.Reader
	timer *time.Timer
}

func (r stallReader) Read(p []byte) (int, error) {
	r.timer.Reset(peerTimeout)
	defer r.timer.Stop()
	return r.Reader.Read(p)
}
