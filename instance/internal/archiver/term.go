package archiver

import (
	"context"
	"errors"
	"fmt"
	"time"

	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/internal/archive"
	"cnmsql.co/operator/instance/internal/branch"
	"cnmsql.co/operator/instance/protocol"
)

const (
	// indexEvery is how often the index is written and the base backups are listed without a cause.
	indexEvery = 5 * time.Minute
	// catalogTimeout bounds a takeover or a refresh, which make many requests.
	catalogTimeout = 2 * time.Minute
)

// errTermOver ends the work of a term that was dropped. The next round takes over again, if this is still the primary.
var errTermOver = errors.New("the archive must be taken over again")

// term is the state of an archiver that has taken over an archive.
type term struct {
	// catalog has only judged bases, and its index only stored chunks.
	catalog archive.Catalog
	covered gtid.Set
	bases   int
	// next is the number of the next chunk. The index's lags inside a large transaction.
	next int64
	// server is the last reading of the primary while it was writable.
	server Server
	// caughtUp is when the server was last read before all that it had executed was uploaded.
	caughtUp time.Time
	// unreadable are transactions in damaged files.
	unreadable gtid.Set

	// dirty is set when the index must be written now.
	dirty     bool
	indexedAt time.Time

	// refreshed is the View.Revision of the last refresh.
	refreshed   string
	refreshedAt time.Time
	refreshErr  error

	// toAsk are the peers that have not yet been asked for the set asking.
	toAsk   []string
	asking  gtid.Set
	askedAt time.Time

	lastBinlog string
	lastUpload time.Time
	backlog    backlog
	// summary is the part of the report that derives from the catalog; nil after a change.
	summary *protocol.ArchiveState
}

func (t *term) index() *archive.Index { return t.catalog.Index }

func (t *term) adopt(c archive.Catalog) {
	t.catalog, t.covered, t.bases, t.summary = c, c.Covered(), len(c.Usable()), nil
}

// wanted is what the primary's own files should supply.
func (t *term) wanted() gtid.Set {
	return t.server.Executed.Minus(t.covered).Minus(t.server.Purged).Minus(t.unreadable)
}

// continuesWith reports whether a view is of the same primary with the same history.
func (t *term) continuesWith(v View) bool {
	x := t.index()
	if v.Generation != x.Writer.Generation || v.Server == nil {
		return v.Generation == x.Writer.Generation
	}
	return v.Server.UUID == t.server.UUID && len(x.Timeline.Extend(v.Server.timeline())) == len(x.Timeline) &&
		v.Server.namedBy(x.Timeline).Executed.Contains(t.server.Executed)
}

func (t *term) state() *protocol.ArchiveState {
	if t.summary == nil {
		x := t.index()
		s := &protocol.ArchiveState{
			Generation: x.Writer.Generation, Term: x.Writer.Term, Covered: branch.Plain(t.covered), Disowned: branch.Plain(x.Disowned),
			Forked: t.catalog.Forked(), Missing: branch.Plain(x.Missing), Oldest: t.catalog.Oldest(), Bases: int32(t.bases),
		}
		s.Windows, s.Recoverable = t.catalog.Windows()
		if n := len(t.catalog.Bases); n > 0 {
			s.NewestBase = t.catalog.Bases[n-1].ID
		}
		t.summary = s
	}
	s := *t.summary
	s.LastBinlog, s.LastUpload, s.PendingFiles, s.PendingSince = t.lastBinlog, t.lastUpload, int32(t.backlog.closed), t.backlog.since
	return &s
}

// takeOver starts a term. The order matters: any primary whose chunks are in the catalog precedes the one that is
// confirmed afterwards, so what that one has not executed is a dead branch.
//
// It takes two terms: one to announce itself and, after a second confirmation, one to write in. No index, however late
// it arrives, is then more than one term above what a successor has listed, and the successor writes two above that.
// So the order does not depend on generations, which restart when the status is lost (TestAStaleArchiverChangesNoPlan).
func (a *Archiver) takeOver(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, catalogTimeout)
	defer cancel()
	r, revision := a.destination.repository, a.view.Revision
	catalog, err := r.Catalog(ctx)
	if err != nil {
		return fmt.Errorf("reading the archive: %w", err)
	}
	v, err := a.o.Manager.Confirm(ctx)
	if err != nil || v.Server == nil {
		return err
	}
	catalog = catalog.Following(v.Server.timeline())
	if g := v.Server.Group; g != nil {
		catalog = catalog.WithGroup(*g, v.Server.Executed.Union(v.Server.Received))
	}
	x := catalog.Takeover(v.Generation, v.Server.namedBy(catalog.Timeline()).Executed, v.Server.UUID)
	if err := r.Init(ctx); err != nil {
		return fmt.Errorf("creating the archive: %w", err)
	}
	if err := r.PutIndex(ctx, x, true); err != nil {
		return fmt.Errorf("announcing the takeover of the archive: %w", err)
	}
	if v, err = a.o.Manager.Confirm(ctx); err != nil || v.Server == nil || v.Generation != x.Writer.Generation {
		return err
	}
	x.Writer.Term++
	if err := r.PutIndex(ctx, x, true); err != nil {
		return fmt.Errorf("taking over the archive: %w", err)
	}
	now := time.Now()
	catalog.Index = &x
	a.view, a.term = v, &term{next: x.Next, server: v.Server.namedBy(x.Timeline), refreshed: revision, refreshedAt: now}
	a.term.adopt(catalog)
	a.o.Log.Info("took over the archive", "term", x.Writer.Term, "generation", v.Generation, "disowned", branch.Text(x.Disowned))
	return nil
}

// refresh looks for new base backups and expiries when that is due. A failure does not hold up uploads.
func (a *Archiver) refresh(ctx context.Context) {
	t := a.term
	age := time.Since(t.refreshedAt)
	if a.view.Server == nil || age < indexEvery && t.refreshed == a.view.Revision && (t.refreshErr == nil || age < maxBackoff) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, catalogTimeout)
	defer cancel()
	t.refreshed = a.view.Revision
	t.refreshErr = a.judge(ctx)
	t.refreshedAt = time.Now()
}

// judge adopts changes to the base backups, and disowns those of a dead branch.
func (a *Archiver) judge(ctx context.Context) error {
	t := a.term
	catalog := t.catalog
	changed, err := a.destination.repository.Refresh(ctx, &catalog)
	if err != nil {
		return fmt.Errorf("listing the base backups: %w", err)
	}
	if !changed {
		return nil
	}
	v, err := a.o.Manager.Confirm(ctx)
	if err != nil {
		return err
	}
	if a.see(v); a.term != t || v.Server == nil {
		t.refreshed = "" // Try again once the server is writable.
		return nil
	}
	x := *t.index()
	x.Drop(catalog.Expired)
	catalog.Index = &x
	x.Disowned = catalog.Disown(t.server.Executed, t.server.UUID)
	t.adopt(catalog)
	t.dirty = true
	return nil
}
