package format

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// Lineage orders the archives that were written under one Cluster name, last descendant first. Empty archives only
// link their parents and children. Unless each archive certainly replaced the one before it, the choice is refused: a
// guess could recover a rehearsal or another Cluster's data.
func Lineage(all []Catalog) ([]Catalog, error) {
	ancestors := ancestry(all)
	line := slices.DeleteFunc(slices.Clone(all), func(c Catalog) bool {
		return len(c.Bases) == 0 && len(c.Unreadable) == 0 && len(c.Index.AllSpans()) == 0
	})
	slices.SortStableFunc(line, func(a, b Catalog) int { return len(ancestors(b)) - len(ancestors(a)) })
	// A rehearsal must not stand in for a source that has lost its backups.
	for _, source := range all {
		if len(line) == 1 && slices.Contains(ancestors(line[0]), source.Info.ID) && source.Info.Namespace != "" && source.Info.Namespace != line[0].Info.Namespace {
			return nil, Ambiguous([]Catalog{line[0], source}, "Clusters of this name in different namespaces wrote to the store")
		}
	}
	for n := 1; n < len(line); n++ {
		child, parent := line[n-1], line[n]
		switch {
		case !slices.Contains(ancestors(child), parent.Info.ID):
			return nil, Ambiguous(line, "several unrelated Clusters of this name wrote to the store")
		case child.Info.Namespace != parent.Info.Namespace:
			return nil, Ambiguous(line, "Clusters of this name in different namespaces wrote to the store")
		case parent.lastActive().After(child.began()):
			return nil, Ambiguous(line, "a Cluster of this name kept running after another was recovered from it")
		}
	}
	return line, nil
}

// firstActive is the earliest time at which the archive's Cluster is known to have run.
func (c Catalog) firstActive() time.Time {
	times := []time.Time{c.Info.CreatedAt, c.index().Until}
	for _, m := range c.Bases {
		times = append(times, m.StartedAt, m.ConsistentAt)
	}
	for _, s := range c.Index.AllSpans() {
		// On MariaDB, FirstCommit is only a lower bound, and may precede the Cluster.
		if times = append(times, s.LastCommit); len(c.index().Timeline) == 0 {
			times = append(times, s.FirstCommit)
		}
	}
	if times = slices.DeleteFunc(times, time.Time.IsZero); len(times) == 0 {
		return time.Time{}
	}
	return slices.MinFunc(times, time.Time.Compare)
}

// lastActive is the latest time at which it is known to have run.
func (c Catalog) lastActive() time.Time {
	last := later(c.index().Until, c.index().From)
	for _, m := range c.Bases {
		last = later(last, m.ConsistentAt)
	}
	for _, s := range c.Index.AllSpans() {
		last = later(last, s.LastCommit)
	}
	return last
}

// ReusedInLineage reports whether a GTID target names different transactions in the archives of a lineage. A recovered
// MariaDB Cluster numbers on from its recovery point, with the server IDs of its parent.
func ReusedInLineage(line []Catalog, t protocol.Target) bool {
	for n, child := range line {
		timeline := child.Timeline()
		if !t.IsPosition() || len(timeline) == 0 || LineNumbers(timeline[0].Handoff).Contains(LineNumbers(t.GTIDs)) {
			continue
		}
		if child.Knows(t) && slices.ContainsFunc(line[n+1:], func(parent Catalog) bool { return parent.Knows(t) }) {
			return true
		}
	}
	return false
}

// commits describes the time range of the current history.
func (c Catalog) commits() string {
	spans := c.index().Spans
	if len(spans) == 0 {
		return "no archived commit"
	}
	first := slices.MinFunc(spans, func(a, b Span) int { return a.FirstCommit.Compare(b.FirstCommit) })
	last := slices.MaxFunc(spans, func(a, b Span) int { return a.LastCommit.Compare(b.LastCommit) })
	return fmt.Sprintf("first commit %s, last commit %s", stamp(first.FirstCommit), stamp(last.LastCommit))
}

// Ambiguous asks the user to choose among archives.
func Ambiguous(all []Catalog, fact string) error {
	return protocol.Failf(protocol.CauseAmbiguousArchive, "%s: set bootstrap.recovery.archiveID to one of %s", fact, Describe(all))
}

// Describe lists archives for a user who must choose, the last active first.
func Describe(all []Catalog) string {
	choices := make([]string, len(all))
	for i, c := range slices.SortedStableFunc(slices.Values(all), func(a, b Catalog) int { return b.lastActive().Compare(a.lastActive()) }) {
		newest := "no backup"
		if n := len(c.Bases); n > 0 {
			newest = "newest backup " + stamp(c.Bases[n-1].ConsistentAt)
		}
		choices[i] = fmt.Sprintf("%s (namespace %s, %s, %s)", c.Info.ID, c.Info.Namespace, c.commits(), newest)
	}
	return strings.Join(choices, ", ")
}
