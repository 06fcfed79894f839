package format

import (
	"slices"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// logged returns what the chunks have, build on or are known to lack, and its origins.
func (c Catalog) logged() (gtid.Set, *protocol.Origins) {
	x := c.index()
	if x.Origins == nil {
		return gtid.Set{}, nil
	}
	set := x.Missing
	for _, s := range x.Spans {
		set = set.Union(s.after())
	}
	set = set.Minus(x.Disowned)
	return set, OriginAt(x.Origins, set)
}

// Conflicts reports whether the origins of a server's transactions prove that it does not continue the chunks.
func (c Catalog) Conflicts(o *protocol.Origins, executed gtid.Set) bool {
	logged, origins := c.logged()
	return OriginConflict(origins, o, logged.Intersect(executed))
}

// Conflicting returns the IDs of the history's base backups whose origins prove that a server does not continue them.
func (c Catalog) Conflicting(o *protocol.Origins, executed gtid.Set) (ids []string) {
	for _, m := range c.members() {
		if OriginConflict(m.Origins, o, m.GTIDs.Intersect(executed)) {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// replaces reports whether a base backup's origins prove that it is from after a reset, or after the loss of stored
// transactions. A lagging replica's backup does not replace what the primary has kept.
func (h history) replaces(base Manifest) bool {
	o := base.Origins
	if o == nil {
		return false
	}
	complete := LineNumbers(base.GTIDs).Contains(o.Start)
	replaced := func(set gtid.Set, other *protocol.Origins) bool {
		return other != nil && other.Open < o.Open &&
			(OriginConflict(o, other, set.Intersect(base.GTIDs)) || complete && LostGTIDs(o, InheritOrigins(other, set)))
	}
	return replaced(h.catalog.logged()) ||
		slices.ContainsFunc(slices.Concat(h.bases, h.faulty), func(m Manifest) bool { return replaced(m.GTIDs, m.Origins) })
}

// outdatedBy reports whether a base backup is from a later epoch than the index, or from after the writer's own server
// had committed disowned GTIDs again.
func (x *Index) outdatedBy(m Manifest) bool {
	if m.Origins == nil || x.Origins == nil {
		return false
	}
	return m.Origins.Open > x.Origins.Open || slices.ContainsFunc(m.Origins.Epochs, func(e protocol.Epoch) bool {
		return e.ID == x.Origins.Open && e.GTIDs.Contains(m.GTIDs.Intersect(x.Disowned))
	})
}

// WithOrigins returns the catalog's next index with the origins of its writer. They show the revival of a branch that was
// never stored, and so never disowned.
func (c Catalog) WithOrigins(next Index, o *protocol.Origins, executed gtid.Set) Index {
	if next.Origins = o; LostGTIDs(c.index().Origins, o) {
		next.Spans = slices.Clone(next.Spans)
		next.reopen(c.Archived().Intersect(executed))
	}
	return next
}
