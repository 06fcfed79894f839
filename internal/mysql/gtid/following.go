package gtid

import (
	"math"
	"slices"
)

// Following returns the timeline of a MariaDB replica cluster, whose transactions come from a source with an unknown
// history. final is the position at which the cluster stopped its own writes, and is empty if it never had any. local
// are the server IDs of its instances.
//
// The source continues the history of final. Beyond final, the GTIDs of all other servers are one history and are
// compared by number, so a failover of the source is no fork. A GTID of a local server is a fork. A fork within the
// source's history is not visible. The entries of t still judge everything up to final.
func (t Timeline) Following(final Set, local ...uint32) Timeline {
	if t.IsZero() {
		return t
	}
	local = slices.Clone(local)
	for _, e := range t.Entries() {
		local = append(local, e.ServerID)
	}
	slices.Sort(local)
	t = t.Append(TimelineEntry{Generation: sourceGeneration, Handoff: final})
	t.primaries.local = slices.Compact(local)
	return t
}

// sourceGeneration marks the entry that stands for the source. It is always the newest one.
const sourceGeneration = math.MaxInt64

// Follows reports whether the timeline is the result of Following.
func (t Timeline) Follows() bool { return t.isSource(len(t.entries()) - 1) }

func (t Timeline) isSource(entry int) bool {
	return entry >= 0 && t.entries()[entry].Generation == sourceGeneration
}

// wrote reports whether a server's GTIDs can belong to an entry.
func (t Timeline) wrote(entry int, server uint32) bool {
	if t.isSource(entry) {
		return !slices.Contains(t.primaries.local, server)
	}
	return t.entries()[entry].ServerID == server
}

// recorded returns the entries without the source's.
func (t Timeline) recorded() []TimelineEntry {
	if t.Follows() {
		return t.entries()[:len(t.entries())-1]
	}
	return t.entries()
}
