package schema

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// removedModes have no effect on a stored program in 8.0. The server lists the parts of a combination beside it.
var removedModes = []string{
	"NO_AUTO_CREATE_USER", "NO_FIELD_OPTIONS", "NO_KEY_OPTIONS", "NO_TABLE_OPTIONS", "DB2", "MAXDB", "MSSQL", "MYSQL323", "MYSQL40", "ORACLE", "POSTGRESQL",
}

var (
	// utf8mb4Clause has the start of a cast, the character set, and the start of a collation.
	utf8mb4Clause = sqltoken.MustCompile(`(?i)((?:\bAS\s|,)\s*CHAR\s*(?:\(\s*\d+\s*\)\s*)?|\bBINARY\s+)?` +
		`(\b(?:CHARSET|CHARACTER\s+SET)[\s=]+utf8mb4\b)(\s+(?:COLLATE|BINARY)\b)?`)
	// Utf8mb4Conversion matches the end of a cast or conversion to utf8mb4, and the start of a collation after it.
	Utf8mb4Conversion = sqltoken.MustCompile(`(?i)\b(?:USING|CHARSET|CHARACTER\s+SET)\s+utf8mb4\s*\)(\s*COLLATE\b)?`)
)

// WithCollation57 states the collation that utf8mb4 implies on 5.7. A cast cannot have one.
func WithCollation57(create string, mode sqltoken.Mode) string {
	return utf8mb4Clause.In(mode).Replace(create, func(m []string) string {
		if m[1] != "" || m[3] != "" {
			return m[0]
		}
		return m[0] + " COLLATE utf8mb4_general_ci"
	})
}

func (o *Object) upgrade57() {
	o.SQLMode = strings.Join(slices.DeleteFunc(strings.Split(o.SQLMode, ","), func(mode string) bool { return slices.Contains(removedModes, mode) }), ",")
	o.Create = WithCollation57(o.Create, sqltoken.ParseMode(o.SQLMode))
}

// labels57 stores the number of each label in a temporary table. The labels are empty if the account may not create one.
func (t *Table) labels57(ctx context.Context, s *session.Conn, c Column, count int) ([]string, error) {
	name, labels := Name{t.Schema, "cnmsql_labels"}.String(), make([]string, count)
	err := s.Exec(ctx, "CREATE TEMPORARY TABLE "+name+" SELECT "+c.Quoted()+" AS label FROM "+t.String()+" LIMIT 0")
	if sqlconn.HasErrno(err, errno.DatabaseDenied) {
		return labels, nil
	}
	if err != nil {
		return nil, err
	}
	for i := range labels {
		if labels[i] = fmt.Sprintf("(%d)", i+1); c.DataType == "set" {
			labels[i] = fmt.Sprintf("(1 << %d)", i)
		}
	}
	if err := s.Exec(ctx, "INSERT INTO "+name+" VALUES "+strings.Join(labels, ", ")); err != nil {
		return nil, err
	}
	rows, err := s.Rows(ctx, "SELECT label FROM "+name+" ORDER BY label")
	return slices.Concat(rows...), cmp.Or(err, s.Exec(ctx, "DROP TEMPORARY TABLE "+name))
}
