package rows

import (
	"cmp"
	"context"
	"fmt"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// PrepareAll prepares tables, and describes those that cannot be copied exactly.
func PrepareAll(ctx context.Context, s *session.Conn, d session.Dialect, tables []*schema.Table) (inexact []string, err error) {
	for _, t := range tables {
		if err := Prepare(ctx, t, s, d); err != nil {
			return nil, err
		}
		if t.Inexact != "" {
			inexact = append(inexact, "table "+t.String()+" "+t.Inexact)
		}
	}
	return inexact, nil
}

// Prepare reads what a copy of the table needs besides the definition that the server shows.
func Prepare(ctx context.Context, t *schema.Table, s *session.Conn, d session.Dialect) error {
	if t.Exact = t.Create; t.Kind != schema.KindTable {
		return nil
	}
	err := t.CorrectDefinition(ctx, s)
	switch {
	case err != nil:
	case d.IsMariaDB():
		err = cmp.Or(t.CheckConstantDefaults(ctx, s), t.CheckConvertedStrings(ctx, s))
	case t.MySQL57:
		t.Exact, err = schema.WithCollation57(t.Exact, sqltoken.Mode{}), checkJSON57(ctx, t, s)
	}
	if err == nil && t.Transactional() {
		err = t.CheckStopwords(ctx, s)
	}
	if err == nil && t.Transactional() && len(t.Expressions()) > 0 {
		err = chooseSettings(ctx, t, s, d)
	}
	if err != nil {
		return fmt.Errorf("reading table %s: %w", t, schema.AsSchemaChange(err))
	}
	return nil
}
