package format

import (
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// choose returns the history of the archive that a request means.
func (c Catalog) choose(backupID string, t protocol.Target) (Catalog, error) {
	all := c.Histories()
	switch {
	case backupID != "":
		return c.holding(all, backupID, t)
	case t.Kind == protocol.TargetTime:
		for _, one := range all {
			from := one.index().From
			if t.Time.Before(from) {
				continue
			}
			if bases := one.Usable(); !from.IsZero() && (len(bases) == 0 || t.Time.Before(bases[0].ConsistentAt.Truncate(time.Microsecond))) {
				return c, c.history().refuse(protocol.CauseTargetInGap,
					"targetTime %s is after the archive started a new history at %s, and before that history's first base backup", stamp(t.Time), stamp(from))
			}
			return one, nil
		}
	case !t.GTIDs.IsEmpty() && len(all) > 1:
		all = slices.DeleteFunc(all, func(one Catalog) bool { return !one.Knows(t) })
		if len(all) > 1 {
			return c, reusedTarget(all, t)
		}
		if len(all) == 1 {
			return all[0], nil
		}
	}
	return c, nil
}

// holding returns the history of a base backup. One that belongs to none can only be restored as it is.
func (c Catalog) holding(all []Catalog, backupID string, t protocol.Target) (Catalog, error) {
	named := func(m Manifest) bool { return m.ID == backupID }
	for _, one := range all {
		if !slices.ContainsFunc(one.members(), named) {
			continue
		}
		// The data of a lagging replica's backup can be older than its history.
		if from := one.index().From; t.Kind == protocol.TargetTime && t.Time.Before(from) {
			return c, c.history().refuse(protocol.CauseTargetBeforeBackup,
				"targetTime %s is before the history of backup %s, which starts at %s: remove backupID", stamp(t.Time), backupID, stamp(from))
		}
		return one, nil
	}
	i := slices.IndexFunc(c.Bases, named)
	switch {
	case i < 0:
		return c, nil
	case t.Kind != protocol.TargetImmediate:
		return c, c.history().refuse(protocol.CauseTargetDisowned,
			"the archived binary log does not continue backup %s, so it restores only with targetImmediate", backupID)
	}
	return Catalog{Info: c.Info, Bases: c.Bases[i : i+1]}.Named(), nil
}

// Knows reports whether the current history has the transactions that a target names, recoverable or not.
func (c Catalog) Knows(t protocol.Target) bool {
	known := c.history().head
	for _, m := range c.Usable() {
		known = known.Union(m.GTIDs)
	}
	return LineNumbers(known).Contains(LineNumbers(t.GTIDs))
}

func reusedTarget(all []Catalog, t protocol.Target) error {
	var choices []string
	for _, one := range all {
		if bases := one.Usable(); len(bases) > 0 {
			choices = append(choices, bases[0].ID+" ("+one.commits()+")")
		}
	}
	return protocol.Failf(protocol.CauseAmbiguousArchive,
		"%s names a transaction in %d histories of archive %s, because GTIDs were reused: use targetTime, or set bootstrap.recovery.backupID (--backup-id) to one of %s",
		t.GTIDs, len(all), all[0].Info.ID, strings.Join(choices, ", "))
}
