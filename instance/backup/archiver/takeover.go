package archiver

import (
	"context"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// takeOver starts a term. The order matters: any primary whose chunks are in the catalog precedes the one that is
// confirmed afterwards, so what that one has not executed is a dead branch.
//
// It takes two terms: one to announce itself and, after a second confirmation, one to write in. No index, however late
// it arrives, is then more than one term above what a successor has listed, and the successor writes two above that.
// So the order does not depend on generations, which restart when the status is lost (TestAStaleArchiverChangesNoPlan).
func (a *Archiver) takeOver(ctx context.Context) error {
	r, listed := a.destination.repository, a.view
	reading, cancel := context.WithTimeout(ctx, catalogTimeout)
	defer cancel()
	catalog, err := r.Salvage(reading)
	if err != nil {
		return fmt.Errorf("reading the archive: %w", err)
	}
	v, err := a.o.Manager.Confirm(reading)
	if err != nil || v.Server == nil || v.CheckOnly {
		return err
	}
	a.log.seen.record(a.log.Dir, v.Server)
	// This may read whole binary log files, so it has no timeout.
	if catalog, err = a.succeed(ctx, catalog, v); err != nil {
		return err
	}
	var ahead gtid.Set
	if catalog.Standby {
		ahead = catalog.Stored().Minus(catalog.Index.Disowned).Minus(v.Server.namedBy(catalog.Timeline()).Executed)
	}
	ctx, cancel = context.WithTimeout(ctx, catalogTimeout)
	defer cancel()
	x := *catalog.Index
	if err := r.InitFormat(ctx, x.Version()); err != nil {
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
	a.term = &term{
		next: x.Next, server: v.Server.namedBy(x.Timeline), startedAt: now, format: x.Version(), ahead: ahead,
		refreshed: listed.Revision, refreshedAt: now, periodAt: now, backedUp: listed.BackedUp,
	}
	a.term.adopt(catalog)
	a.checker.restart(r)
	a.o.Log.Info("took over the archive", "term", x.Writer.Term, "generation", v.Generation, "disowned", format.PositionText(x.Disowned))
	a.see(v)
	return nil
}

// succeed returns the catalog with the first index of a primary. It starts a new history if the primary does not
// continue the archived one.
func (a *Archiver) succeed(ctx context.Context, stored format.Catalog, v View) (format.Catalog, error) {
	// The mark comes first: a reset after it is found in the next round, and one before it is found below.
	mark, timeline := a.log.markStart(*v.Server), v.Server.timeline()
	stored.Standby = v.Server.Standby != nil
	c := stored.Following(timeline)
	reason, err := a.log.departure(ctx, a.destination.repository, c, v.Server.namedBy(c.Timeline()))
	if err != nil {
		return c, err
	}
	if m := v.Server.MariaDB; m != nil && stored.Disconnected(timeline, m.Position) {
		reason = "its timeline no longer reaches back to a base backup"
	}
	if reason != "" {
		a.o.Log.Info("starting a new history, because the primary does not continue the archive", "reason", reason)
		// An idle archiver writes its index only every few minutes. The closed history lasted until its last round.
		if x := stored.Index; x != nil && x.Writer == a.ended.Writer && x.Next == a.ended.Next && a.ended.Until.After(x.Until) {
			x.Until = a.ended.Until
		}
		c = stored.Restart(time.Now()).Following(timeline)
		a.log = Log{Dir: a.log.Dir, seen: &sightings{}}
		a.log.seen.record(a.log.Dir, v.Server)
		a.backlogLog = Log{Dir: a.log.Dir}
	}
	if g := v.Server.Group; g != nil {
		c = c.WithGroup(*g, v.Server.Executed.Union(v.Server.Received))
	}
	server := v.Server.namedBy(c.Timeline())
	apart, err := a.log.foreign(c.Unproven(server.Executed), server)
	if err != nil {
		return c, err
	}
	c = c.Judge(server.ReadAt, append(apart, c.Conflicting(server.Origins, server.Executed)...))
	x := c.WithOrigins(c.Takeover(v.Generation, server.Executed, server.UUID), server.Origins, server.Executed)
	if !server.owns(x.Mark) {
		x.Mark = mark
	}
	c.Index = &x
	x.BaseEnd, err = a.log.baseEnd(c, server)
	return c, err
}

// refresh looks for new base backups and expiries when that is due. A failure does not hold up uploads.
func (a *Archiver) refresh(ctx context.Context) {
	t := a.term
	if a.view.Server == nil {
		return
	}
	due := t.refreshed != a.view.Revision || t.refreshErr != nil && time.Since(t.refreshedAt) >= maxBackoff
	// The period is independent of other refreshes, or frequent backups would postpone the check forever.
	if time.Since(t.periodAt) >= indexEvery {
		// A check's listing also shows whether anything has changed.
		check := a.checker.affordable(t.catalog)
		t.periodAt, a.checker.wanted, due = time.Now(), a.checker.wanted || check, due || !check
	}
	if !due {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, catalogTimeout)
	defer cancel()
	listed := a.view
	t.refreshed = listed.Revision
	if t.refreshErr = a.judge(ctx); t.refreshErr == nil && t.refreshed != "" {
		t.backedUp = listed.BackedUp
	}
	t.refreshedAt = time.Now()
}

// judge adopts changes to the base backups. It disowns those of a dead branch, and sets apart those of another history.
func (a *Archiver) judge(ctx context.Context) error {
	t := a.term
	known, catalog := t.catalog, t.catalog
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
	// The mark proves that a backup that began during this term belongs to this history.
	apart, err := a.log.foreign(slices.DeleteFunc(catalog.Usable(), func(m format.Manifest) bool {
		return known.Has(m.ID) || m.StartedAt.After(t.startedAt)
	}), t.server)
	if err != nil {
		return err
	}
	apart = append(apart, catalog.Conflicting(t.server.Origins, t.server.Executed)...)
	catalog = catalog.Judge(t.server.ReadAt, apart)
	catalog.Index.Drop(catalog.Expired)
	catalog.Index.Disowned = catalog.Disown(t.server.Executed, t.server.UUID)
	if len(apart) > 0 || !catalog.Unarchived().Equal(known.Unarchived()) {
		if catalog.Index.BaseEnd, err = a.log.baseEnd(catalog, t.server); err != nil {
			return err
		}
	}
	vanished := slices.ContainsFunc(known.Bases, func(m format.Manifest) bool { return !catalog.Has(m.ID) && !catalog.Expired.HasBase(m.ID) })
	// A lost expired.json brings back bases that no check has covered.
	returned := slices.ContainsFunc(catalog.Bases, func(m format.Manifest) bool { return known.Expired.HasBase(m.ID) })
	if vanished || returned || t.verdict.Failure != nil && len(known.Bases) > 0 {
		a.checker.recheck()
	}
	t.adopt(catalog)
	t.dirty = true
	return nil
}
