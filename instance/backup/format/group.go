package format

import (
	"slices"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// WithGroup returns the catalog as the primary of a replication group takes it over; held is all that it has.
//
// A group that restarts without some transactions reuses their GTIDs, so they cannot be disowned by name. Instead, the
// spans that reach beyond a new recovery leave the index. What the group kept of them is Missing until it is archived
// again. The same happens to spans that the primary lacks, in case the status was lost with the record of a recovery.
// That helps only until the GTIDs are reused.
func (c Catalog) WithGroup(g Group, held gtid.Set) Catalog {
	x := c.index()
	next, kept := Group{Name: g.Name}, held
	if x.Group != nil {
		next.Recoveries = slices.Clip(x.Group.Recoveries)
	}
	for _, r := range g.Recoveries {
		if !slices.ContainsFunc(next.Recoveries, func(known GroupRecovery) bool { return known.At.Equal(r.At) && known.Kept.Equal(r.Kept) }) {
			next.Recoveries, kept = append(next.Recoveries, r), kept.Intersect(r.Kept)
		}
	}
	var dropped gtid.Set
	x.Spans = slices.DeleteFunc(slices.Clone(x.Spans), func(s Span) bool {
		lost := next.beyond(s.after(), kept)
		if lost {
			dropped = dropped.Union(s.GTIDs)
		}
		return lost
	})
	x.Group, c.Index = &next, &x
	if !dropped.IsEmpty() {
		// Until claims that the dropped spans are archived, so all that the group has under their GTIDs is missing now.
		x.Missing = x.Missing.Union(dropped.Minus(c.Covered()))
	}
	return c
}

// lost reports whether a base backup holds transactions that a later recovery of the group has lost. g may be nil.
func (g *Group) lost(m Manifest) bool {
	return g != nil && slices.ContainsFunc(g.Recoveries, func(r GroupRecovery) bool {
		return !m.DonorChosenAt.After(r.At) && g.beyond(m.GTIDs, r.Kept)
	})
}

// reusable returns the part of a set whose GTIDs a recovery may have given to other transactions. That they expired
// earlier says nothing about those. g may be nil.
func (g *Group) reusable(set gtid.Set) (part gtid.Set) {
	if g == nil {
		return part
	}
	for _, r := range g.Recoveries {
		part = part.Union(set.Minus(r.Kept))
	}
	return part.Minus(part.WithoutSource(g.Name))
}

// beyond reports whether a set has transactions of the group that kept lacks.
func (g *Group) beyond(set, kept gtid.Set) bool {
	extra := set.Minus(kept)
	return !extra.Equal(extra.WithoutSource(g.Name))
}

// walkGroup is history.walk for a group. Its members log concurrent transactions in different orders, so a base backup
// or a former primary's last span need not end at a point of the next span's order. The union is consistent
// nevertheless: the group has one history, and concurrent transactions do not conflict.
func (h history) walkGroup(from gtid.Set) (steps []step, reached gtid.Set) {
	reached = from
	for progress := true; progress; {
		progress = false
		for _, s := range h.steps {
			if reached.Contains(s.from) && !reached.Contains(s.to) {
				steps, reached, progress = append(steps, s), reached.Union(s.to), true
			}
		}
	}
	return steps, reached
}
