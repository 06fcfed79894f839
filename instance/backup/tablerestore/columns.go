package tablerestore

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// findLost names the triggers and columns that a replaced table got after the restored point.
func (s *preparation) findLost(ctx context.Context, m move) error {
	if !m.replaces() {
		return nil
	}
	for _, name := range s.live.triggers.of(m.final) {
		if !slices.ContainsFunc(m.table.Triggers, func(t dump.Trigger) bool { return t.Name == name }) {
			s.lostTriggers = append(s.lostTriggers, flavor.Identifier(name)+" of "+m.final.String())
		}
	}
	var live, restored []schema.Column
	for table, columns := range map[schema.Name]*[]schema.Column{m.final: &live, m.ready: &restored} {
		err := s.patiently(ctx, "reading "+table.String(), func() (err error) {
			*columns, err = s.Columns(ctx, table)
			return err
		})
		if err != nil {
			return fmt.Errorf("reading %s: %w", table, err)
		}
	}
	for _, column := range live {
		if !slices.ContainsFunc(restored, func(c schema.Column) bool { return strings.EqualFold(c.Name, column.Name) }) {
			s.lostColumns = append(s.lostColumns, m.final.String()+"."+flavor.Identifier(column.Name))
		}
	}
	return nil
}
