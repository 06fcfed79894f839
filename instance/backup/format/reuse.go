package format

import (
	"slices"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// One GTID can name two transactions. This file keeps them apart: a reset or restored server starts a new history, and
// a disowned transaction stays dead when its GTID is used again.

// Restart closes the current history and starts an empty one. No existing base backup belongs to the new one, even if
// the clock that dated it was ahead.
func (c Catalog) Restart(now time.Time) Catalog {
	old := c.index()
	next := Index{Format: Format, Writer: old.Writer, From: now, Reused: old.Reused}
	for _, m := range c.Bases {
		next.From = later(next.From, m.StartedAt.Add(time.Nanosecond))
	}
	next.Earlier, old.Earlier, old.Mark = old.Earlier, nil, nil
	old.Judged = later(old.Judged, old.Until)
	next.Earlier = slices.DeleteFunc(append([]Index{old}, next.Earlier...), func(x Index) bool {
		x.closed = true
		return len(x.Spans) == 0 && !slices.ContainsFunc(c.Bases, x.has)
	})
	c.Index = &next
	return c
}

// Histories returns a catalog for each history of the archive, newest first. The first is c.
func (c Catalog) Histories() []Catalog {
	all := []Catalog{c}
	for _, x := range c.index().Earlier {
		x.closed = true
		all = append(all, Catalog{Info: c.Info, Bases: c.Bases, Index: &x, Expired: c.Expired}.Named())
	}
	return all
}

// has reports whether a base backup was taken from this history, as far as is known.
func (x *Index) has(m Manifest) bool {
	if x.closed && m.ConsistentAt.After(x.Judged) {
		return false
	}
	return !m.StartedAt.Before(x.From) && !slices.Contains(x.Apart, m.ID)
}

// members are the base backups of the current history, oldest first.
func (c Catalog) members() []Manifest {
	x := c.index()
	return slices.DeleteFunc(slices.Clone(c.Bases), func(m Manifest) bool { return !x.has(m) })
}

// Unproven are the base backups that a new archiver must compare with its server's binary log: those that no archiver
// has judged, and those with transactions beyond the chunks that it shares, for which their continuity proves nothing.
func (c Catalog) Unproven(executed gtid.Set) []Manifest {
	x := c.index()
	last, shared := c.LastShared(executed)
	archived := last.Before.Union(shared)
	return slices.DeleteFunc(c.members(), func(m Manifest) bool {
		return !m.ConsistentAt.After(later(x.Judged, x.Until)) && !shared.IsEmpty() && archived.Contains(m.GTIDs)
	})
}

// Judge records that the base backups were compared with the history at a time, and which of them are not part of it.
func (c Catalog) Judge(at time.Time, apart []string) Catalog {
	x := c.index()
	x.Judged, x.HadBase = later(x.Judged, at), x.HadBase || len(c.Bases) > 0
	for _, m := range c.Bases {
		if x.Judged = later(x.Judged, m.ConsistentAt); slices.Contains(apart, m.ID) {
			x.Reused = x.Reused.Union(m.GTIDs)
		}
	}
	x.Apart = append(slices.Clip(x.Apart), slices.Compact(slices.Sorted(slices.Values(apart)))...)
	c.Index = &x
	return c
}

// bury removes from the history what was disowned under GTIDs that the primary has now executed. Those may be the same
// transactions in another order, or empty ones, so the primary's own are archived in their place.
func (x *Index) bury(reused, disowned gtid.Set, bases []Manifest) {
	var spans []Span
	for _, s := range x.Spans {
		if overlaps(s.GTIDs, reused) {
			s.GTIDs, s.Dead = s.GTIDs.Minus(disowned), s.Dead.Union(s.GTIDs.Intersect(disowned))
		}
		if !s.GTIDs.IsEmpty() && !overlaps(s.Before, reused) {
			spans = append(spans, s)
		}
	}
	x.Spans, x.Reused = spans, x.Reused.Union(reused)
	for _, m := range bases {
		if x.has(m) && overlaps(m.GTIDs, reused) {
			x.Apart = append(slices.Clip(x.Apart), m.ID)
		}
	}
}

// reopen clears Until in the spans that reach the fork of a revived branch. A primary without that branch may have set
// it, and the branch has earlier commits.
func (x *Index) reopen(fork gtid.Set) {
	for i, s := range x.Spans {
		if s.after().Contains(fork) {
			x.Spans[i].Until = time.Time{}
		}
	}
}

// LastShared returns the last span with transactions that a server has executed, and those transactions.
func (c Catalog) LastShared(executed gtid.Set) (Span, gtid.Set) {
	x := c.index()
	var last Span
	var shared gtid.Set
	for _, s := range x.Spans {
		if kept := s.GTIDs.Minus(x.Disowned).Intersect(executed); !kept.IsEmpty() && s.Before.Count() >= last.Before.Count() {
			last, shared = s, kept
		}
	}
	return last, shared
}

// Archived are the transactions in the chunks of the current history, without the disowned ones.
func (c Catalog) Archived() gtid.Set {
	var set gtid.Set
	for _, s := range c.index().Spans {
		set = set.Union(s.GTIDs)
	}
	return set.Minus(c.index().Disowned)
}

// expiredGTIDs are those of the current history.
func (c Catalog) expiredGTIDs() gtid.Set {
	if !c.Expired.History.Equal(c.index().From) {
		return gtid.Set{}
	}
	return c.Expired.GTIDs
}
