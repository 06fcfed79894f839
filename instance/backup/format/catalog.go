package format

import (
	"slices"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Catalog is the content of one archive.
type Catalog struct {
	Info Info
	// Bases are the unexpired base backups, oldest first, without their Parts.
	Bases []Manifest
	// Index is the highest writer's, with its later chunks and without expired spans; nil if nothing was ever archived.
	Index   *Index
	Expired Expired
	// LongTerm may name expired backups, which are not in Bases.
	LongTerm LongTerm
	// LastWriter is the highest one that has stored a chunk. If it is above the index's, its index was lost.
	LastWriter Writer
	// Truncated is set if a chunk after the index is lost, so that the end of the archive is not known.
	Truncated *protocol.Failure
	// LastStored is when the newest chunk was stored. It is set only if the index or a chunk after it is lost.
	LastStored time.Time
	// Unreadable are the manifests that are damaged or of an unknown format. They are reported and never deleted.
	Unreadable []Unreadable
	// Standby is set by the archiver of a replica cluster. It is not stored.
	Standby bool
}

// Unreadable is a base backup whose manifest cannot be used.
type Unreadable struct {
	ID string
	protocol.Failure
	// Modified is when a damaged manifest was last written. The backup is no later than that.
	Modified time.Time
}

// Has reports whether a base backup has a manifest, readable or not.
func (c Catalog) Has(id string) bool {
	return slices.ContainsFunc(c.Bases, func(m Manifest) bool { return m.ID == id }) ||
		slices.ContainsFunc(c.Unreadable, func(u Unreadable) bool { return u.ID == id })
}

func (c Catalog) index() Index {
	if c.Index == nil {
		return Index{}
	}
	return *c.Index
}

// Usable are the base backups of the current history that hold no disowned transaction and none that a group has
// lost, oldest first. It includes those with a Fault.
func (c Catalog) Usable() []Manifest {
	x := c.index()
	return slices.DeleteFunc(c.members(), func(m Manifest) bool { return x.disowns(m) || x.Group.lost(m) })
}

// disowns reports whether a base backup is from a dead branch. One that began well after the last archiver stopped, or
// that outdates the index, is not: its donor followed the primary, so that branch has been revived.
func (x *Index) disowns(m Manifest) bool {
	seen := later(x.Judged, x.Until)
	if !x.outdatedBy(m) {
		seen = seen.Add(maxDonorLag)
	}
	revived := !x.Judged.IsZero() && m.StartedAt.After(seen)
	return !revived && overlaps(m.GTIDs, x.Disowned)
}

// Covered is what the archive needs from no server any more: the stored chunks, and what every usable base holds.
// What retention has expired counts only without a base: one that lacks it may be from before its GTIDs were reused.
func (c Catalog) Covered() gtid.Set {
	x, bases := c.index(), c.Usable()
	covered := common(bases)
	if len(bases) == 0 {
		expired := c.expiredGTIDs()
		covered = expired.Minus(x.Group.reusable(expired))
	}
	for _, s := range x.Spans {
		covered = covered.Union(s.GTIDs)
	}
	return covered.Minus(x.Disowned)
}

// common is what all of the bases hold.
func common(bases []Manifest) gtid.Set {
	if len(bases) == 0 {
		return gtid.Set{}
	}
	set := bases[0].GTIDs
	for _, b := range bases[1:] {
		set = set.Intersect(b.GTIDs)
	}
	return set
}

// Stored is every transaction in a chunk or a base backup.
func (c Catalog) Stored() gtid.Set {
	var set gtid.Set
	for _, s := range c.index().Spans {
		set = set.Union(s.GTIDs)
	}
	for _, b := range c.members() {
		set = set.Union(b.GTIDs)
	}
	return set
}

// Forked reports whether the store still holds a dead branch.
func (c Catalog) Forked() bool { return overlaps(c.Stored(), c.index().Disowned) }

// Disown returns the dead branches as the current primary sees them. executed must have been read after the catalog.
//
// The primary's own transactions are never newly disowned: a replica, and so a backup, can hold one that still waits
// for a semi-sync acknowledgement and is not in the primary's gtid_executed yet. Nor are a group's: a secondary may
// commit first, and WithGroup deals with those that a group has lost. Nor is anything while the primary of a replica
// cluster is only behind: its source still has those transactions.
func (c Catalog) Disown(executed gtid.Set, serverUUID string) gtid.Set {
	known := c.Stored()
	for _, s := range c.index().Spans {
		known = known.Union(s.Before)
	}
	if c.Standby && known.Contains(executed) {
		return c.index().Disowned.Minus(executed)
	}
	if g := c.index().Group; g != nil {
		known = known.WithoutSource(g.Name)
	}
	return known.WithoutSource(serverUUID).Union(c.index().Disowned).Minus(executed)
}

// Takeover returns the first index of a new archiver, which adopts exactly the chunks in this catalog.
func (c Catalog) Takeover(generation int64, executed gtid.Set, serverUUID string) Index {
	x := c.index()
	next := Index{
		Format: Format, Writer: Writer{Term: max(x.Writer.Term, c.LastWriter.Term) + 1, Generation: generation}, Next: 1,
		Spans: slices.Clone(x.Spans), Disowned: c.Disown(executed, serverUUID), Missing: x.Missing.Intersect(executed), Until: x.Until,
	}
	next.Timeline, next.Group, next.Mark, next.BaseEnd, next.HadBase = x.Timeline, x.Group, x.Mark, x.BaseEnd, x.HadBase
	next.From, next.Earlier, next.Judged, next.Apart, next.Reused = x.From, x.Earlier, x.Judged, x.Apart, x.Reused
	if reused := x.Disowned.Minus(next.Disowned); !reused.IsEmpty() {
		next.bury(reused, x.Disowned, c.Bases)
		next.reopen(c.Archived().Intersect(executed))
		// Until does not cover transactions that have yet to be archived.
		next.Missing = next.Missing.Union(reused.Minus(Catalog{Bases: c.Bases, Index: &next, Expired: c.Expired}.Covered()))
	}
	return next
}
