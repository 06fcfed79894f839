package restore

import (
	"context"
	"fmt"
	"strings"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/internal/isolated"
)

// Table is the schema and the name of a table.
type Table [2]string

func (t Table) String() string { return t[0] + "." + t[1] }

func (t Table) quoted() string { return flavor.Identifier(t[0]) + "." + flavor.Identifier(t[1]) }

// Tables lists the user's tables that meet a condition on information_schema.TABLES.
func Tables(ctx context.Context, s *isolated.Server, condition string) ([]Table, error) {
	rows, err := s.Rows(ctx, UserTables+" AND ("+condition+") ORDER BY 1, 2")
	if err != nil {
		return nil, fmt.Errorf("listing the tables: %w", err)
	}
	tables := make([]Table, len(rows))
	for i, row := range rows {
		tables[i] = Table{row["db"], row["name"]}
	}
	return tables, nil
}

// Names lists the first few items for a message, and counts the rest.
func Names[T any](items []T) string {
	const most = 5
	var names []string
	for _, item := range items[:min(len(items), most)] {
		names = append(names, fmt.Sprint(item))
	}
	if len(items) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names, ", "), len(items)-most)
	}
	return strings.Join(names, ", ")
}
