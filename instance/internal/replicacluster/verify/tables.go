package verify

import (
	"cmp"
	"slices"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/internal/dump"
	"cnmsql.co/operator/internal/replicacluster/comparison"
)

// managerTable reports whether instance managers write a table. Its content may differ between two Clusters.
func managerTable(n dump.Name) bool {
	return n.Schema == flavor.HeartbeatDatabase && slices.Contains([]string{"heartbeat", "ack_request", "disabled_events"}, n.Name)
}

// compareTables returns the result for each of the user's tables on either server, sorted by name.
func compareTables(source, own []dump.TableChecksum) []comparison.Table {
	unmatched := map[dump.Name]dump.TableChecksum{}
	for _, t := range own {
		if !managerTable(t.Name) {
			unmatched[t.Name] = t
		}
	}
	var tables []comparison.Table
	for _, theirs := range source {
		if ours, found := unmatched[theirs.Name]; found {
			tables = append(tables, compareTable(theirs, ours))
			delete(unmatched, theirs.Name)
		} else if !managerTable(theirs.Name) {
			tables = append(tables, comparison.Table{Name: theirs.Name.String(), Outcome: comparison.OnlyOnSource, SourceRows: theirs.Checksum.Rows})
		}
	}
	for name, ours := range unmatched {
		tables = append(tables, comparison.Table{Name: name.String(), Outcome: comparison.OnlyInCluster, Rows: ours.Checksum.Rows})
	}
	slices.SortFunc(tables, func(a, b comparison.Table) int { return cmp.Compare(a.Name, b.Name) })
	return tables
}

func compareTable(source, own dump.TableChecksum) comparison.Table {
	t := comparison.Table{Name: source.Name.String(), Outcome: comparison.Equal, SourceRows: source.Checksum.Rows, Rows: own.Checksum.Rows}
	switch {
	case source.Sequence && own.Sequence:
		t.Outcome = comparison.Sequence
	case !slices.Equal(source.Columns, own.Columns):
		t.Outcome = comparison.ColumnsDiffer
		t.SourceColumn, t.Column = firstDifference(source.Columns, own.Columns)
	case source.OtherEngine != "" || own.OtherEngine != "":
		t.Outcome, t.Engine = comparison.OtherEngine, cmp.Or(source.OtherEngine, own.OtherEngine)
	case source.Checksum != own.Checksum:
		t.Outcome = comparison.RowsDiffer
	}
	return t
}

// firstDifference returns the first elements that differ. One is empty if its list ends before.
func firstDifference(a, b []string) (inA, inB string) {
	for len(a) > 0 && len(b) > 0 && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	return cmp.Or(a...), cmp.Or(b...)
}
