package archiver

import (
	"context"
	"fmt"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// listingPage is how many objects one request lists.
	listingPage = 1000
	// checkShare is the part of the archiver's requests that checks may add, as a divisor. A check also saves
	// refreshRequests. An archive that is too large for that is still checked every maxCheckInterval.
	checkShare       = 10
	refreshRequests  = 2
	maxCheckInterval = 6 * time.Hour
	// timePerRequest spaces the checks of a large archive without archiving, and bounds the time of every check.
	timePerRequest = 10 * time.Second
	// inheritanceTimeout bounds the time that the archives of earlier Clusters add to a check.
	inheritanceTimeout = 5 * time.Minute
)

// checker verifies in the store that a recovery would work. A check runs beside the uploads, one at a time.
type checker struct {
	// inspector belongs to the running check, if there is one.
	inspector *repository.Inspector
	running   chan outcome
	cancel    context.CancelFunc
	// wanted requests a check. pending is set while what is known may be too optimistic to report.
	wanted, pending bool
	// last is the outcome of the last check, and writes counts the objects stored since then.
	last   outcome
	writes int64
}

// outcome is the result of one check.
type outcome struct {
	// view is from before the check.
	view View
	at   time.Time
	err  error
	repository.Inspection
	// catalog is set if the check has read its own.
	catalog format.Catalog
	inheritance
}

// inheritance is what a check found in the archives of earlier Clusters. Only retention changes them, so later checks
// reuse it.
type inheritance struct {
	inherited *protocol.Inherited
	// readAt is zero if they could not be read. revision is the view's at that time.
	readAt   time.Time
	revision string
}

// refreshed reads the earlier archives again if that is due. One that cannot be read is not recoverable, and does not
// affect the Cluster's own.
func (i inheritance) refreshed(ctx context.Context, own repository.Archive, view View) inheritance {
	if i.revision == view.Revision && time.Since(i.readAt) < maxCheckInterval || view.Server == nil {
		return i
	}
	ctx, cancel := context.WithTimeout(ctx, inheritanceTimeout)
	defer cancel()
	inherited, err := own.Inheritance(ctx, view.Server.program())
	if err != nil {
		return inheritance{}
	}
	return inheritance{inherited: inherited, readAt: time.Now(), revision: view.Revision}
}

// restart forgets everything, for a new term or new settings of the store.
func (c *checker) restart(r *repository.Repository) {
	if c.cancel != nil {
		c.cancel()
	}
	*c = checker{inspector: r.Inspector(), wanted: true, pending: true}
}

func (c *checker) recheck() { c.wanted, c.pending = true, true }

// cost estimates the requests of a check.
func cost(c format.Catalog) int64 { return 1 + c.Objects()/listingPage }

// checkTimeout bounds a check by the size of the archive.
func checkTimeout(c format.Catalog) time.Duration {
	requests := cost(c) + int64(len(c.Bases)+len(c.Index.AllSpans()))
	return catalogTimeout + time.Duration(requests)*timePerRequest
}

// affordable reports whether a periodic check stays within its share of the requests.
func (c *checker) affordable(catalog format.Catalog) bool {
	return cost(catalog)-refreshRequests <= c.writes/checkShare || time.Since(c.last.at) >= maxCheckInterval
}

// check adopts a finished check and starts one that is due. Without a term, a check reads the catalog itself.
func (a *Archiver) check(ctx context.Context) {
	c := &a.checker
	select {
	case o := <-c.running:
		c.cancel()
		c.running, c.last, c.pending = nil, o, c.pending && c.wanted
		if t := a.term; t != nil && o.err == nil {
			t.adoptInspection(o.Inspection)
		}
	default:
	}
	if c.running != nil || c.inspector == nil || a.view.Final || !a.checkDue() {
		return
	}
	o, r, inspector, own := outcome{view: a.view, inheritance: c.last.inheritance}, a.destination.repository, c.inspector, a.term == nil
	catalog := c.last.catalog
	if !own {
		catalog = a.term.catalog
		catalog.Index = new(*catalog.Index) // Uploads replace its fields.
	}
	ctx, c.cancel = context.WithCancel(ctx)
	done := make(chan outcome, 1)
	c.running, c.wanted, c.writes = done, false, 0
	go func() {
		if own {
			reading, cancel := context.WithTimeout(ctx, checkTimeout(catalog))
			catalog, o.err = r.Catalog(reading)
			cancel()
		}
		if o.err == nil {
			o.inheritance = o.refreshed(ctx, r.With(catalog), o.view)
		}
		ctx, cancel := context.WithTimeout(ctx, checkTimeout(catalog))
		defer cancel()
		if own && o.err == nil {
			catalog, o.err = r.WithEnd(ctx, catalog)
		}
		if o.err == nil {
			o.Inspection, o.err = inspector.Inspect(ctx, catalog)
		}
		if o.at = time.Now(); own {
			o.catalog = catalog.With(o.Findings)
		}
		done <- o
	}()
}

func (a *Archiver) checkDue() bool {
	c := &a.checker
	age := time.Since(c.last.at)
	switch {
	case a.term == nil && (a.view.Server == nil || !a.view.CheckOnly && a.failure == nil):
		return false // A takeover is about to read the catalog.
	case c.wanted:
		return true
	case c.last.err != nil:
		return age >= maxBackoff
	case c.last.inherited != nil && c.last.revision != a.view.Revision && a.view.Server != nil:
		return true // Retention may have shortened the earlier archives.
	case a.term != nil:
		return false // refresh decides.
	}
	requests := cost(c.last.catalog) + int64(len(c.last.catalog.Bases))
	return c.last.view.Revision != a.view.Revision || age >= min(max(indexEvery, time.Duration(requests)*timePerRequest), maxCheckInterval)
}

func (t *term) adoptInspection(found repository.Inspection) {
	t.adopt(t.catalog.With(found.Findings))
	t.outranked = found.Outranked
	if found.Stale {
		t.refreshed = ""
	}
	if found.Incomplete {
		t.format, t.dirty = 0, true
	}
}

// program is what decides whether the server can open a backup.
func (s Server) program() format.Server { return format.Server{Flavor: s.Flavor, Version: s.Version} }

// verdict plans a recovery to the latest point, as a recovery would.
func verdict(c format.Catalog) protocol.StoreCheck {
	_, err := c.Latest()
	check := protocol.StoreCheck{Done: true, Failure: protocol.FailureOf(err), NeedsBackup: err != nil, OldestBase: c.OldestBase()}
	if n := len(c.Bases); n > 0 {
		newest := c.Bases[n-1]
		check.NewestBaseAt, check.OtherVersion = newest.ConsistentAt, newest.Fault != nil && newest.Fault.Cause == protocol.CauseIncompatibleServer
	}
	return check
}

// assess returns the state of the archive, nil without a term, and whether it can be recovered.
func (a *Archiver) assess() (state *protocol.ArchiveState, check protocol.StoreCheck) {
	c, r := &a.checker, a.destination.repository
	if a.term != nil {
		state, check = a.term.state(r)
	} else if last := c.last; last.view.Server != nil {
		check = verdict(r.Opening(last.catalog, last.view.Server.program()))
		check.BackedUp = last.view.BackedUp
	}
	err := a.destination.unusable
	if err == nil && c.last.err != nil && !c.pending {
		err = fmt.Errorf("checking the store: %w", c.last.err)
	}
	switch {
	case err != nil:
		check = protocol.StoreCheck{Done: true, Failure: protocol.FailureOf(err)}
		if state != nil {
			state.Recoverable, state.Windows = false, nil
		}
	case c.pending && (check.Failure == nil || state == nil):
		check = protocol.StoreCheck{}
	}
	if check.Done && err == nil {
		check.Inherited = c.last.inherited
	}
	check.Generation = a.view.Generation
	return state, check
}
