package archiver

import (
	"errors"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// indexEvery is how often the index is written and the base backups are listed without a cause.
	indexEvery = format.IndexEvery
	// indexEveryChunks bounds the headers that a reader or a successor must request beyond the index.
	indexEveryChunks = 512
	// heartbeatEvery is the longest time without a write if View.Heartbeat is set.
	heartbeatEvery = 30 * time.Second
	// catalogTimeout bounds a takeover or a refresh, which make many requests.
	catalogTimeout = 2 * time.Minute
)

// errTermOver ends the work of a term that was dropped. The next round takes over again, if this is still the primary.
var errTermOver = errors.New("the archive must be taken over again")

// term is the state of an archiver that has taken over an archive.
type term struct {
	// catalog has only judged bases, and its index only stored chunks.
	catalog format.Catalog
	covered gtid.Set
	bases   int
	// next is the number of the next chunk. The index's lags inside a large transaction.
	next int64
	// server is the last reading of the primary while it was writable.
	server Server
	// caughtUp is when the server was last read before all that it had executed was uploaded.
	caughtUp time.Time
	// quietUntil is when the server was last read with nothing left to archive.
	quietUntil time.Time
	// unreadable are transactions in damaged files.
	unreadable gtid.Set
	// ahead are archived transactions that the primary of a replica cluster had yet to get when the term began.
	ahead gtid.Set

	// startedAt is when the term began, format that of archive.json; 0 if it must be written again.
	startedAt time.Time
	format    int

	// outranked ends the term. A former primary can outrank it if the store was emptied before the takeover.
	outranked bool

	// dirty is set when the index must be written now.
	dirty     bool
	indexedAt time.Time
	// indexedNext is Index.Next at the last attempt to write the index.
	indexedNext int64

	// refreshed is the View.Revision of the last refresh.
	refreshed   string
	refreshedAt time.Time
	refreshErr  error
	// periodAt is when the last periodic check or refresh began.
	periodAt time.Time
	// backedUp is the View.BackedUp of the last refresh that succeeded.
	backedUp time.Time

	// toAsk are the peers that have not yet been asked for the set asking.
	toAsk   []string
	asking  gtid.Set
	askedAt time.Time

	lastBinlog string
	lastUpload time.Time
	backlog    backlog
	// summary is the part of the report that derives from the catalog; nil after a change.
	summary *protocol.ArchiveState
	verdict protocol.StoreCheck
}

func (t *term) index() *format.Index { return t.catalog.Index }

func (t *term) adopt(c format.Catalog) {
	t.catalog, t.covered, t.bases, t.summary = c, c.Covered(), len(c.Usable()), nil
}

// indexDue reports whether the index must be written to show that the primary is running.
func (t *term) indexDue(heartbeat time.Duration) bool {
	age := time.Since(t.indexedAt)
	return age >= indexEvery || heartbeat != t.index().Heartbeat || heartbeat > 0 && min(age, time.Since(t.lastUpload)) >= heartbeat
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
	server := v.Server.namedBy(x.Timeline)
	executed := server.Executed
	// A takeover separates a disowned transaction from the one that now has its GTID.
	return v.Server.UUID == t.server.UUID && format.SameEpoch(x.Origins, server.Origins) &&
		len(x.Timeline.Resume(v.Server.timeline())) == len(x.Timeline) &&
		executed.Contains(t.server.Executed) && executed.Intersect(x.Disowned).IsEmpty() && t.standbyContinues(server)
}

// state returns the term's part of the report, for a reader with the keys of a repository.
func (t *term) state(r *repository.Repository) (*protocol.ArchiveState, protocol.StoreCheck) {
	if t.summary == nil {
		x, readable := t.index(), r.Opening(t.catalog, t.server.program())
		s := &protocol.ArchiveState{
			Generation: x.Writer.Generation, Term: x.Writer.Term, Covered: format.PlainPosition(t.covered), Disowned: format.PlainPosition(x.Disowned),
			Forked: t.catalog.Forked(), Missing: format.PlainPosition(x.Missing), Oldest: t.catalog.Oldest(), Bases: int32(t.bases), HistoryStartedAt: x.From,
		}
		s.Windows, _ = readable.Windows()
		if n := len(t.catalog.Bases); n > 0 {
			s.NewestBase = t.catalog.Bases[n-1].ID
		}
		t.summary, t.verdict = s, verdict(readable)
		s.Recoverable = t.verdict.Failure == nil
	}
	s, check := *t.summary, t.verdict
	s.LastBinlog, s.LastUpload, s.PendingFiles, s.PendingSince = t.lastBinlog, t.lastUpload, int32(t.backlog.closed), t.backlog.since
	check.BackedUp = t.backedUp
	return &s, check
}
