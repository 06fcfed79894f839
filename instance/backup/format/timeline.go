package format

import (
	"slices"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Timeline is the index's, else what the base backups have recorded. It is empty for MySQL.
func (c Catalog) Timeline() LineTimeline {
	t := c.index().Timeline
	if len(t) == 0 {
		for _, m := range c.members() {
			t = t.Extend(m.Timeline)
		}
	}
	return t
}

// Named returns the catalog with MariaDB's base backups named by its timeline. Call it after Bases or Index have changed.
func (c Catalog) Named() Catalog {
	t := c.Timeline()
	c.Bases = slices.Clone(c.Bases)
	for i := range c.Bases {
		m := &c.Bases[i]
		if IsPosition(m.GTIDs) {
			m.Position = m.GTIDs
		}
		if !m.Position.IsEmpty() {
			m.GTIDs = t.Backup(m.Position, m.Timeline)
		}
	}
	return c
}

// Following returns the catalog as a primary with this timeline takes it over.
func (c Catalog) Following(t LineTimeline) Catalog {
	if len(t) == 0 {
		return c
	}
	x := c.index()
	x.Timeline = c.Timeline().Resume(t)
	c.Index = &x
	return c.Named()
}

// Plain is what the backup holds, as its server states it.
func (m Manifest) Plain() gtid.Set {
	if m.Position.IsEmpty() {
		return m.GTIDs
	}
	return m.Position
}

// Oldest is the MariaDB position from which the archive needs the Cluster's timeline; empty for MySQL.
func (c Catalog) Oldest() gtid.Set {
	var oldest gtid.Set
	if len(c.index().Timeline) == 0 {
		return oldest
	}
	h := c.history()
	if len(h.bases) > 0 {
		oldest = h.bases[0].GTIDs
	}
	if steps := h.steps; len(steps) > 0 {
		oldest = steps[0].from
		if oldest.IsEmpty() {
			// The archive begins with the first transaction of all, which is the lowest position that can be stated.
			oldest = LineOf(steps[0].to).Parse("0-0-1")
		}
	}
	return PlainPosition(oldest).Position()
}

// OldestBase is the MariaDB position of the oldest base backup; empty for MySQL.
func (c Catalog) OldestBase() gtid.Set {
	if bases := c.Usable(); len(bases) > 0 {
		return bases[0].Position
	}
	return gtid.Set{}
}

// Disconnected reports whether a primary's timeline has lost the entries that relate it to the base backups. Its
// history would then seem to disown them all.
func (c Catalog) Disconnected(t LineTimeline, position gtid.Set) bool {
	known := c.Timeline()
	if len(known) == 0 || len(t) == 0 || len(known.Extend(t)) < len(known)+len(t) {
		return false
	}
	following := c.Following(t)
	executed, bases := following.Timeline().Primary(position), following.Usable()
	return len(bases) > 0 && !slices.ContainsFunc(bases, func(m Manifest) bool { return executed.Contains(m.GTIDs) })
}

// named returns a target with its position named. It refuses a GTID of the other flavor.
func (c Catalog) named(t protocol.Target) (protocol.Target, error) {
	timeline := c.Timeline()
	switch {
	case t.GTIDs.IsEmpty(), !t.IsPosition() && len(timeline) == 0:
		return t, nil
	case !t.IsPosition() || len(timeline) == 0:
		return t, protocol.Failf(protocol.CauseIncompatibleServer,
			"archive %s is from %s, and the target %s is a GTID of the other flavor: check spec.flavor and the recovery's source",
			c.Info.ID, c.Bases[0].Server.Flavor, t.GTIDs)
	}
	position := t.GTIDs
	if t.GTIDs = timeline.History(position); t.Kind == protocol.TargetBeforeGTID {
		t.GTIDs = LineOf(t.GTIDs).Last(position)
	}
	if t.GTIDs.IsEmpty() {
		return t, protocol.Failf(protocol.CauseTargetBeyondArchive, "the target %s is not in the archive", position)
	}
	return t, nil
}
