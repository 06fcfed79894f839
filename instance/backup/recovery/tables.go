package recovery

import (
	"context"
	"fmt"

	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/reserved"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

// Table is the schema and the name of a table.
type Table [2]string

func (t Table) String() string { return t[0] + "." + t[1] }

func (t Table) quoted() string { return flavor.Identifier(t[0]) + "." + flavor.Identifier(t[1]) }

const fromTables = " FROM information_schema.TABLES WHERE TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED') AND TABLE_SCHEMA NOT IN "

// AllTables selects all tables but the server's, with the columns db, name and engine.
var AllTables = "SELECT TABLE_SCHEMA AS db, TABLE_NAME AS name, ENGINE AS engine" + fromTables + reserved.ServerSchemas().SQL()

// Tables lists the user's tables that meet a condition on information_schema.TABLES.
func Tables(ctx context.Context, s *scratch.Server, condition string) ([]Table, error) {
	rows, err := s.Rows(ctx, AllTables+" AND ("+condition+") ORDER BY 1, 2")
	if err != nil {
		return nil, fmt.Errorf("listing the tables: %w", err)
	}
	tables := make([]Table, len(rows))
	for i, row := range rows {
		tables[i] = Table{row["db"], row["name"]}
	}
	return tables, nil
}

// CheckKeys fails if the server cannot decrypt its tables.
func CheckKeys(ctx context.Context, s *scratch.Server, f *flavor.Replay) error {
	if f.AnyEncrypted == "" {
		return nil
	}
	unreadable, err := Tables(ctx, s, "ENGINE IS NULL OR TABLE_ROWS IS NULL")
	if err != nil || len(unreadable) == 0 {
		return err
	}
	encrypted, err := s.Rows(ctx, f.AnyEncrypted)
	if err != nil || len(encrypted) == 0 {
		return err
	}
	return protocol.Failf(protocol.CauseKeyringNotCopied,
		"the data is encrypted, and the server cannot open %s; a backup holds no keys: declare the source's key management plugin "+
			"in spec.mysql.plugins, and mount its key file from a Secret", shortlist.Of(unreadable))
}
