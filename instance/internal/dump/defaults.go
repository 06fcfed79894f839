package dump

import (
	"context"
	"fmt"
	"strings"
)

// repairDefaults restores the four-byte characters in the defaults of a new table. SHOW CREATE TABLE can show them as
// question marks.
func (c *copier) repairDefaults(ctx context.Context, t *table) error {
	return copyDefaults(ctx, c.snapshot.control, c.target, t, t.Name)
}

// copyDefaults is repairDefaults for a copy of the table under any name.
func copyDefaults(ctx context.Context, source, target *session, t *table, to Name) error {
	for _, col := range t.columns {
		if !col.lossyDefault {
			continue
		}
		want, err := source.value(ctx, defaultQuery(t, col))
		if err != nil {
			return fmt.Errorf("reading the default of column %s: %w", col.quoted(), asSchemaChange(err))
		}
		if !strings.ContainsFunc(want, func(r rune) bool { return r > 0xffff }) {
			continue
		}
		if err := target.exec(ctx, "ALTER TABLE "+to.String()+" ALTER COLUMN "+col.quoted()+" SET DEFAULT "+textLiteral(want)); err != nil {
			return fmt.Errorf("setting the default of column %s: %w", col.quoted(), err)
		}
	}
	return nil
}

// defaultQuery reads a column's default. The join provides a row if the table has none. Without the derived table,
// MariaDB returns NULL for a NOT NULL column.
func defaultQuery(t *table, col column) string {
	return "SELECT CONVERT(DEFAULT(t." + col.quoted() + ") USING utf8mb4) FROM (SELECT 1) AS one LEFT JOIN" +
		" (SELECT " + col.quoted() + " FROM " + t.String() + " LIMIT 1) AS t ON TRUE"
}
