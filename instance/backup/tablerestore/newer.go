package tablerestore

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/protocol"
)

// unrestored returns the live tables that no restored one replaces, of the databases that are restored in place.
func (y *layout) unrestored() []schema.Name {
	all := slices.SortedFunc(maps.Keys(y.live.tables), func(a, b schema.Name) int { return strings.Compare(a.String(), b.String()) })
	return slices.DeleteFunc(all, func(name schema.Name) bool {
		return !y.inPlace(name.Schema) || y.live.tables[name] == kindView || y.byFinal[name].replaces()
	})
}

// inPlace reports whether a whole database is restored under its own name.
func (y *layout) inPlace(database string) bool {
	return slices.Contains(y.job.Databases, database) && (y.job.Into == "" || y.job.Into == database)
}

// addNewer plans that the tables which the recovered data lacks move aside.
func (y *layout) addNewer() error {
	for i, name := range y.unrestored() {
		m := y.withAside(move{final: name}, fmt.Sprint("n", i))
		y.newer, y.byFinal[name] = append(y.newer, m), m
	}
	for _, m := range y.leaving() {
		if m.kept == y.undoTable() {
			return protocol.Failf(protocol.CauseTableExists, "%s has the name of the table for the undo script; rename it", m.final)
		}
	}
	return nil
}

// leaving returns the moves of all live tables that move aside.
func (y *layout) leaving() []move {
	return slices.DeleteFunc(slices.Concat(y.moves, y.newer), func(m move) bool { return !m.replaces() })
}

// findStaying lists the newer tables that a replace leaves beside the restored ones.
func (s *preparation) findStaying(ctx context.Context) error {
	if !s.layout.job.Replace {
		return nil
	}
	names := s.unrestored()
	own, err := s.OperatorTables(ctx, names)
	for _, name := range names {
		if !slices.Contains(own, name) && !slices.Contains(s.selected.leftOut, name) {
			s.staying = append(s.staying, name.String())
		}
	}
	return err
}
