package format

import (
	"cmp"
	"slices"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// latest is the end of the history, whichever base the plan may use.
func (p planner) latest() (gtid.Set, error) {
	var end gtid.Set
	var newest *Manifest
	for _, base := range slices.Backward(p.bases) {
		// An older base can be ahead of a newer one that came from a lagging replica. Beyond that lag, the server was reset.
		if newest != nil && (p.departs(*newest) || p.lone(base) && base.ConsistentAt.Before(newest.StartedAt.Add(-maxDonorLag))) {
			continue
		}
		if _, reached := p.walk(base); p.current(base, reached) && reached.Contains(end) {
			end, newest = reached, cmp.Or(newest, &base)
		}
	}
	if newest == nil {
		_, reached := p.walk(p.bases[len(p.bases)-1])
		return end, p.refuse(protocol.CauseTargetInGap, "the archive has a gap after the newest backup, so %s cannot be recovered", p.head.Minus(reached))
	}
	return end, nil
}

// atTime is everything before the first transaction that was committed after t.
func (p planner) atTime(t time.Time) (gtid.Set, error) {
	tried := false
	for _, base := range p.candidates {
		if base.ConsistentAt.After(t) {
			continue
		}
		tried = true
		// A base from a lagging replica can lack what only an older base has, until an archiver has seen it.
		end, found, err := p.walkUntil(base, t)
		behind := slices.ContainsFunc(slices.Concat(p.bases, p.faulty), func(m Manifest) bool {
			return m.ConsistentAt.Before(base.ConsistentAt) && !end.Union(p.head).Contains(m.GTIDs)
		})
		if found && !behind || err != nil {
			return end, err
		}
	}
	if end, found, err := p.atPrintedTime(t); found || err != nil {
		return end, err
	}
	switch {
	case !tried:
		return gtid.Set{}, p.refuse(protocol.CauseTargetBeforeBackup, "targetTime %s is before the base backup", stamp(t))
	case p.until.IsZero():
		return gtid.Set{}, p.refuse(protocol.CauseTargetBeyondArchive, "targetTime needs continuous archiving, and no binary log is archived")
	case t.After(p.until):
		return gtid.Set{}, p.refuse(protocol.CauseTargetBeyondArchive, "targetTime %s is after the archive's end at %s", stamp(t), stamp(p.until))
	}
	return gtid.Set{}, p.refuse(protocol.CauseTargetInGap, "targetTime %s is in a gap of the archive", stamp(t))
}

// walkUntil follows the chunks from a base up to a time. It finds nothing if they end earlier.
func (p planner) walkUntil(base Manifest, t time.Time) (end gtid.Set, found bool, err error) {
	steps, reached := p.walk(base)
	// A transaction in the target's own second may be later than the target, unless the base has it.
	safe := t
	if p.wholeSeconds {
		safe = t.Truncate(time.Second).Add(-time.Nanosecond)
	}
	for _, s := range p.steps {
		// Spans within the base count too: the clock that dated the backup may be behind the primary's.
		onPath := base.GTIDs.Contains(s.to) || slices.ContainsFunc(steps, func(o step) bool { return o.Writer == s.Writer && o.First == s.First })
		if !onPath || !s.LastCommit.After(safe) {
			continue
		}
		at, found, err := p.find(s.Span,
			func(c Chunk) bool { return c.LastCommit.After(safe) },
			func(at position) bool {
				if !at.Earliest.IsZero() {
					return at.Commit.After(t) && !base.GTIDs.Contains(at.GTID)
				}
				return at.Commit.After(t) || at.Commit.After(safe) && !base.GTIDs.Contains(at.GTID)
			})
		if found && !at.Earliest.IsZero() && t.Sub(at.Earliest) > maxUncertainty {
			return end, false, p.refuse(protocol.CauseTargetInGap,
				"MariaDB logs no commit times and no archiver observed the primary from %s to %s; use targetBeforeGTID there", stamp(at.Earliest), stamp(at.Commit))
		}
		if err != nil || found {
			return at.before, found && at.before.Contains(base.GTIDs), err
		}
	}
	return reached, !t.After(p.completeUntil(reached)), nil
}

// through is the shortest prefix of the history that contains a set.
func (p planner) through(want gtid.Set) (gtid.Set, error) {
	for _, s := range p.steps {
		if s.to.Contains(want) && !s.from.Contains(want) && !overlaps(want, p.disowned) {
			at, err := p.completing(s.Span, want)
			return at.before.Union(at.GTID), err
		}
	}
	// MariaDB's names from before the timeline have only numbers, so the server IDs must agree too.
	if slices.ContainsFunc(p.bases, func(m Manifest) bool { return m.GTIDs.Equal(want) && m.Plain().Equal(p.target.GTIDs) }) {
		return want, nil
	}
	return gtid.Set{}, p.notArchived("targetGTID", want)
}

// before is everything that precedes one transaction.
func (p planner) before(one gtid.Set) (gtid.Set, error) {
	for _, s := range p.steps {
		if s.GTIDs.Contains(one) && !overlaps(one, p.disowned) {
			at, err := p.completing(s.Span, one)
			return at.before, err
		}
	}
	return gtid.Set{}, p.notArchived("targetBeforeGTID", one)
}

// notArchived explains why no chunk has the last transaction of a set.
func (p planner) notArchived(field string, want gtid.Set) error {
	known := p.head
	for _, base := range p.bases {
		known = known.Union(base.GTIDs)
	}
	switch {
	case overlaps(want, p.disowned):
		return p.refuse(protocol.CauseTargetDisowned, "%s names %s, which a failover disowned", field, want.Intersect(p.disowned))
	case common(p.bases).Contains(want):
		return p.refuse(protocol.CauseTargetBeforeBackup, "%s %s is before the oldest base backup", field, want)
	case !known.Contains(want):
		return p.refuse(protocol.CauseTargetBeyondArchive, "%s names %s, which is not in the archive", field, want.Minus(known))
	}
	return p.refuse(protocol.CauseTargetInGap, "%s %s is in a gap of the archive", field, want)
}

// position is a transaction with the history before it.
type position struct {
	Transaction
	before gtid.Set
}

// completing finds the transaction of a span with which the history first contains a set.
func (p planner) completing(s Span, want gtid.Set) (position, error) {
	at, found, err := p.find(s,
		func(c Chunk) bool { return c.Before.Union(c.GTIDs).Contains(want) },
		func(at position) bool { return at.before.Union(at.GTID).Contains(want) })
	if err == nil && !found {
		err = protocol.Failf(protocol.CauseObjectDamaged, "the chunks from %s on do not hold what the index lists for them", ChunkKey(s.Writer, s.First))
	}
	return at, err
}

// find returns the first transaction of a span that matches and is not disowned. Only chunks that mayMatch are opened.
func (p planner) find(s Span, mayMatch func(Chunk) bool, match func(position) bool) (position, bool, error) {
	chunks, err := p.reader.Headers(s)
	if err != nil {
		return position{}, false, err
	}
	dead := p.disowned.Union(s.Dead)
	for _, c := range chunks {
		if dead.Contains(c.GTIDs) || !mayMatch(c) {
			continue
		}
		transactions, err := p.reader.Transactions(c)
		if err != nil {
			return position{}, false, err
		}
		at := position{before: c.Before}
		for _, at.Transaction = range transactions {
			if dead.Contains(at.GTID) {
				continue
			}
			if match(at) {
				return at, true, nil
			}
			at.before = at.before.Union(at.GTID)
		}
	}
	return position{}, false, nil
}
