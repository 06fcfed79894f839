package format

import (
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// Backlog compares a server that follows an archive with the archive's current history. Its sets are named.
type Backlog struct {
	// Executed is the server's, Head is what the archive knows to have been committed.
	Executed, Head gtid.Set
	// Dead are transactions of the server that are no part of the history.
	Dead gtid.Set
	// ReusedAt is set if some of the server's GTIDs have named two transactions. The abandoned ones were committed up to
	// this time, so the server has those unless it has got past it.
	ReusedAt time.Time
	// Want are the next transactions to apply, which are in Next. It is empty at the end, at a gap and on a dead branch.
	Want gtid.Set
	Next Span
	// Gap are the transactions that the server needs next and no chunk has.
	Gap gtid.Set
	// Until is a time up to which Head has every commit. It may be zero.
	Until time.Time
}

// Backlog returns what a server with this executed set or position has to apply next.
func (c Catalog) Backlog(position gtid.Set) Backlog {
	h := c.history()
	b := Backlog{Executed: c.Timeline().History(position), Head: h.head.Union(common(h.bases)), Until: h.until}
	b.ReusedAt, b.Dead = c.reusedAt(position), b.Executed.Intersect(h.disowned)
	lacking := b.Head.Minus(b.Executed)
	if b.Dead.IsEmpty() && !lacking.IsEmpty() {
		// A server may be ahead of the archive, but not ahead and behind. It can have applied a chunk that a former primary
		// stored too late for its successor to disown it.
		b.Dead = b.Executed.Minus(b.Head).Minus(c.Stored())
	}
	if !b.Dead.IsEmpty() || lacking.IsEmpty() {
		return b
	}
	for _, s := range h.steps {
		if b.Executed.Contains(s.from) && !b.Executed.Contains(s.to) {
			b.Next, b.Want = s.Span, s.to.Minus(b.Executed)
			return b
		}
	}
	b.Gap = lacking.Minus(c.Archived())
	if b.Gap.IsEmpty() {
		b.Gap = lacking
	}
	return b
}

// Stated returns a history of the archive as a server states it.
func (c Catalog) Stated(named gtid.Set) gtid.Set {
	stated := PlainPosition(named).Position()
	if !FromSource(stated) {
		return stated
	}
	var logged gtid.Set
	for _, m := range c.Usable() {
		if named.Contains(m.GTIDs) {
			logged = logged.Union(m.Position)
		}
	}
	for _, s := range c.index().Spans {
		if named.Contains(s.GTIDs) {
			logged = logged.Union(s.Position)
		}
	}
	if LineNumbers(logged).Equal(LineNumbers(named)) {
		return logged
	}
	return stated
}

// reusedAt is the last time at which the source abandoned transactions whose GTIDs a server has, and then used those
// GTIDs again.
func (c Catalog) reusedAt(position gtid.Set) time.Time {
	x := c.index()
	at := x.From
	for _, s := range x.Spans {
		dead := s.Dead.Union(s.GTIDs.Intersect(x.Disowned))
		if dead.IsEmpty() {
			continue
		}
		// On MariaDB, the position fits this branch if its last transaction has the same server.
		own := LineOf(s.after().Union(dead)).Select(position)
		if overlaps(own, dead) && PlainPosition(own).Position().Equal(position) {
			at = later(at, s.LastCommit)
		}
	}
	if g := x.Group; g != nil {
		for _, r := range g.Recoveries {
			if !r.Kept.Contains(position.BySource(g.Name)) {
				at = later(at, r.At)
			}
		}
	}
	return at
}
