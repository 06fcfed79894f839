package format

import (
	"slices"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// anyServer is the server ID of the entry that stands for a replica cluster's source; see protocol.ArchiveTimeline.
const anyServer = 0

// Resume is Extend for the timeline of the current primary. A demotion and a promotion without a transaction between
// them lead back to an earlier entry. The entries after that one name nothing, and are dropped.
func (t LineTimeline) Resume(current LineTimeline) LineTimeline {
	all := t.Extend(current)
	if len(current) == 0 {
		return all
	}
	last := current[len(current)-1]
	at := all.index(last)
	later := all[at+1:]
	wrote := slices.ContainsFunc(later, func(e gtid.TimelineEntry) bool { return !e.Handoff.Equal(last.Handoff) })
	if wrote || !all[at:].hasSource() {
		return all
	}
	return slices.Clip(all[:at+1])
}

func (t LineTimeline) hasSource() bool {
	return slices.ContainsFunc(t, func(e gtid.TimelineEntry) bool { return e.ServerID == anyServer })
}

// FromSource reports whether a named set has a transaction of a replica cluster's source. Its name does not show which
// server wrote it.
func FromSource(named gtid.Set) bool {
	return slices.ContainsFunc(parseRuns(named.String()), func(r run) bool { return r.server == anyServer })
}
