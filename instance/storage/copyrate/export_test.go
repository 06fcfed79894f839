package copyrate

import (
	"context"
	"database/sql"
)

func (d Donor) Load(ctx context.Context, db *sql.DB) (commits, redoBytes float64, writable bool) {
	l, writable := d.read(ctx, db)
	return l.commits, l.redoBytes, writable
}
