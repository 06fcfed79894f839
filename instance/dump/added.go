package dump

import (
	"context"
	"fmt"
	"slices"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/replicacluster/hosted"
)

// reportAdded reports the tables and programs in the source's schema mysql that the target will not have.
func (c *copier) reportAdded(ctx context.Context) error {
	for _, query := range []string{hosted.ListAddedTables(), hosted.ListAddedPrograms} {
		rows, err := c.snapshot.control.Rows(ctx, query)
		if err != nil {
			return fmt.Errorf("listing the source's schema mysql: %w", err)
		}
		for _, r := range rows {
			if name := (schema.Name{Schema: hosted.Schema, Name: r[0]}); !slices.ContainsFunc(c.catalog.tables, func(t *schema.Table) bool { return t.Name == name }) {
				c.skip(schema.Skipped{Kind: schema.SkippedObject, Name: name.String(), Reason: "the schema mysql is not migrated"})
			}
		}
	}
	return nil
}

// reportConversions57 names the definitions whose result has the new default collation. An added COLLATE would override
// that of the other operand.
func (c *copier) reportConversions57() {
	report := func(name, create, sqlMode string) {
		if slices.ContainsFunc(schema.Utf8mb4Conversion.In(sqltoken.ParseMode(sqlMode)).FindAll(create), func(m []string) bool { return m[1] == "" }) {
			c.skip(schema.Skipped{Kind: schema.SkippedDetail, Name: name, Reason: "it converts text to utf8mb4, which has the collation utf8mb4_0900_ai_ci here; add COLLATE utf8mb4_general_ci"})
		}
	}
	for _, t := range c.catalog.tables {
		report(t.String(), t.Exact, "")
	}
	for _, o := range c.catalog.objects {
		report(o.String(), o.Create, o.SQLMode)
	}
}
