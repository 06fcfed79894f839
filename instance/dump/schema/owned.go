package schema

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/reserved"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// Owned is what the operator keeps on a Cluster's server. A name alone does not show that: a table must have the
// operator's columns, or the ID of a Restore in the ledger.
type Owned struct {
	tables   map[Name]bool
	restores []string
	// shared are the operator's databases in which the user has something too.
	shared map[string]bool
}

// OperatorSchemas are the databases in which the operator has tables.
var OperatorSchemas = reserved.OperatorSchemas().With(protocol.RestoreLedger)

// ReadOwned finds the operator's tables on a server.
func ReadOwned(ctx context.Context, s *session.Conn) (*Owned, error) {
	o, ledger := &Owned{tables: map[Name]bool{}, shared: map[string]bool{}}, Name{protocol.RestoreLedger, "ledger"}
	rows, err := s.Rows(ctx, "SELECT id, uid, checkpoint FROM "+ledger.String())
	if err != nil && !sqlconn.HasErrno(err, errno.UnknownDatabase, errno.NoSuchTable, errno.UnknownColumn) {
		return nil, fmt.Errorf("reading %s: %w", ledger, err)
	}
	o.tables[ledger] = err == nil
	for _, r := range rows {
		o.restores = append(o.restores, r[0])
	}
	in := " IN " + OperatorSchemas.SQL()
	rows, err = s.Rows(ctx, "SELECT TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME FROM information_schema.COLUMNS WHERE TABLE_SCHEMA"+in+" ORDER BY ORDINAL_POSITION")
	if err != nil {
		return nil, fmt.Errorf("listing the operator's tables: %w", err)
	}
	columns := map[Name][]string{}
	for _, r := range rows {
		columns[Name{r[0], r[1]}] = append(columns[Name{r[0], r[1]}], r[2])
	}
	for name, list := range columns {
		if reserved.OperatorTable(name.Schema, name.Name, list) {
			o.tables[name] = true
		} else if !o.Table(name) {
			o.shared[name.Schema] = true
		}
	}
	programs, err := ListPrograms(ctx, s, OperatorSchemas)
	for _, p := range programs {
		o.shared[p.Schema] = true
	}
	return o, err
}

// Table reports whether a table outside the staging databases is the operator's.
func (o *Owned) Table(name Name) bool {
	return o.tables[name] || name.Schema == protocol.RestoreLedger &&
		slices.ContainsFunc(o.restores, func(id string) bool { return strings.HasSuffix(name.Name, "_"+id) })
}

// Database reports whether a database is the operator's, and has nothing of the user.
func (o *Owned) Database(name string) bool {
	return OperatorSchemas.Contains(name) && !o.shared[name] || slices.ContainsFunc(o.restores, func(id string) bool {
		return strings.HasPrefix(name, (&protocol.RestoreJob{ID: id}).StagingDatabase(0))
	})
}
