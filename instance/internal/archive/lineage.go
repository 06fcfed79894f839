package archive

import (
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/protocol"
)

// Lineage orders the archives that were written under one Cluster name, last descendant first. Empty archives only
// link their parents and children. Archives that do not form one line are refused, since a guess could recover
// another Cluster's data.
func Lineage(all []Catalog) ([]Catalog, error) {
	parents := map[string]string{}
	for _, c := range all {
		parents[c.Info.ID] = c.Info.Parent
	}
	ancestors := func(c Catalog) (ids []string) {
		for id := c.Info.Parent; id != "" && !slices.Contains(ids, id); id = parents[id] {
			ids = append(ids, id)
		}
		return ids
	}
	line := slices.DeleteFunc(slices.Clone(all), func(c Catalog) bool {
		return len(c.Bases) == 0 && len(c.Unreadable) == 0 && len(c.index().Spans) == 0
	})
	slices.SortStableFunc(line, func(a, b Catalog) int { return len(ancestors(b)) - len(ancestors(a)) })
	for n := 1; n < len(line); n++ {
		if !slices.Contains(ancestors(line[n-1]), line[n].Info.ID) {
			return nil, Ambiguous(line, "several unrelated Clusters of this name wrote to the store")
		}
	}
	return line, nil
}

// Ambiguous asks the user to choose among archives.
func Ambiguous(all []Catalog, fact string) error {
	choices := make([]string, len(all))
	for i, c := range all {
		newest := "no backup"
		if n := len(c.Bases); n > 0 {
			newest = "newest backup " + stamp(c.Bases[n-1].ConsistentAt)
		}
		choices[i] = fmt.Sprintf("%s (namespace %s, %s)", c.Info.ID, c.Info.Namespace, newest)
	}
	return protocol.Failf(protocol.CauseAmbiguousArchive, "%s: set bootstrap.recovery.archiveID to one of %s", fact, strings.Join(choices, ", "))
}
