package archiver

import (
	"context"
	"database/sql"

	"cnmsql.co/operator/instance/backup/format"
)

// ReadDefaults returns the server's defaults, or none if it does not answer. They only serve a warning, so they never
// hold up archiving.
func ReadDefaults(ctx context.Context, ask Asker) (d format.TableDefaults) {
	if ask == nil {
		return d
	}
	_ = ask(ctx, format.ReadTableDefaults, func(_ []string, row []sql.RawBytes) {
		if len(row) == 2 {
			d = format.TableDefaults{Engine: string(row[0]), RowFormat: string(row[1])}
		}
	})
	return d
}
