package format

import (
	"slices"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// atPrintedTime resolves the times that a status or a plan shows and that lie outside the recoverable windows: a
// backup's own time, and the time of a transaction that was replayed onto a later backup of a lagging replica.
func (p planner) atPrintedTime(t time.Time) (end gtid.Set, found bool, err error) {
	for _, base := range p.candidates {
		steps, reached := p.walk(base)
		own := base.printedAs(t)
		// MariaDB's times do not follow the order of commits, so they prove nothing about the base.
		overtaken := !p.wholeSeconds && t.Before(base.ConsistentAt) && slices.ContainsFunc(steps, func(s step) bool { return !s.FirstCommit.After(t) })
		if !own && !overtaken {
			continue
		}
		if end, found, err = p.walkUntil(base, t); err != nil {
			return end, false, err
		}
		switch {
		case found && (own || !end.Equal(base.GTIDs)):
			// If a transaction after the base is not later than t, then none in the base is.
			return end, true, nil
		case own && end.Equal(reached) && (reached.Contains(p.head) || p.departs(base)):
			// The archive has not passed the backup, or there is none. The store knows of no other transaction.
			return end, true, nil
		}
	}
	return gtid.Set{}, false, nil
}

// printedAs reports whether a time is the backup's own. A status has microseconds. No commit time is finer, so the
// backup has nothing after the truncated time.
func (m Manifest) printedAs(t time.Time) bool {
	return t.Equal(m.ConsistentAt) || t.Equal(m.ConsistentAt.Truncate(time.Microsecond))
}
