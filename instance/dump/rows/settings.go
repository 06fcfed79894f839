package rows

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/mysql/timezone"
)

var convertibleTypes = []string{"date", "time", "datetime", "timestamp", "year", "decimal"}

// candidates returns the settings that may have computed a table's values, and the expressions that can show which did.
func candidates(t *schema.Table, own schema.RowSettings, d session.Dialect) (candidates []schema.RowSettings, evidence []schema.Expression) {
	types := []string{"timestamp"}
	if len(t.Using(types...)) == 0 {
		own.Zone = ""
	}
	for mode := range strings.SplitSeq(own.Modes, ",") {
		types = append(types, schema.ModeTypes[mode]...)
	}
	for _, zone := range slices.Compact([]string{own.Zone, ""}) {
		candidates = append(candidates, schema.RowSettings{Zone: zone}, schema.RowSettings{Zone: zone, Modes: own.Modes})
	}
	evidence = t.Using(types...)
	for _, e := range t.Expressions() {
		// MySQL parses the stored text with the NO_BACKSLASH_ESCAPES of the session that opens the table.
		if !d.IsMariaDB() && strings.Contains(e.Text, `\`) && !slices.Contains(evidence, e) {
			evidence = append(evidence, e)
		}
	}
	return slices.Compact(candidates), slices.DeleteFunc(evidence, func(e schema.Expression) bool {
		if e.Column.Stored { // MySQL 8.0 does not convert a value to each type in differenceQuery.
			return !e.Column.Integer() && !e.Column.Text() && !slices.Contains(convertibleTypes, e.Column.DataType)
		}
		return e.Index == "" && (e.Column.Virtual || d.SkipsChecks)
	})
}

// chooseSettings sets t.settings to the first candidate that fits the table's values, or else sets t.inexact.
func chooseSettings(ctx context.Context, t *schema.Table, reader *session.Conn, d session.Dialect) (err error) {
	if t.Settings.Modes, err = subtractionMode(ctx, t, reader); err != nil {
		return err
	}
	own, err := schema.ServerSettings(ctx, reader)
	candidates, evidence := candidates(t, own, d)
	if err != nil || len(evidence) == 0 {
		return err
	}
	if !d.IsMariaDB() && !t.MySQL57 {
		if err := reader.Exec(ctx, "SET SESSION optimizer_switch = 'use_invisible_indexes=on'"); err != nil {
			return err
		}
	}
	defer func() { err = cmp.Or(err, reader.Exec(ctx, "SET SESSION time_zone = '+00:00', sql_mode = ''")) }()
	why := "has a generated column, index or check that was computed with another time zone or sql_mode than the server's"
	for _, c := range candidates {
		c.Modes = strings.Trim(c.Modes+","+t.Settings.Modes, ",")
		if err := reader.Exec(ctx, c.Set()); err != nil {
			return err
		}
		differs, err := differs(ctx, t, reader, evidence)
		ambiguous := false
		if err == nil && !differs && timezone.Canonical(c.Zone) != "" {
			ambiguous, err = hasAmbiguousTime(ctx, t, reader)
		}
		switch {
		case err != nil:
			return fmt.Errorf("checking its generated values: %w", err)
		case ambiguous:
			why = "has a generated column, index or check that needs the time zone " + c.Zone + ", and a TIMESTAMP in an hour that occurs twice there"
		case !differs:
			t.Settings = c
			return nil
		}
	}
	t.Inexact = why
	return nil
}

var (
	subtraction  = sqltoken.MustCompile(` - `)
	unsignedType = sqltoken.MustCompile(` unsigned\b| bit\(| year\b`)
)

const signedSubtraction = "NO_UNSIGNED_SUBTRACTION"

// subtractsUnsigned reports whether an expression has a subtraction and an unsigned column.
func subtractsUnsigned(t *schema.Table, e schema.Expression) bool {
	names := schema.ListItems(schema.OneName, strings.ToLower(e.Text))
	return subtraction.Matches(e.Text) && slices.ContainsFunc(schema.ColumnLine.FindAll(t.Create), func(m []string) bool {
		return slices.Contains(names, strings.ToLower(m[2])) && unsignedType.Matches(" "+m[3])
	})
}

// subtractionMode returns signedSubtraction if an expression fails for a row without it. The mode also decides the hidden
// type of a functional index when that is created, so such an index sets t.inexact.
func subtractionMode(ctx context.Context, t *schema.Table, s *session.Conn) (mode string, err error) {
	for _, e := range t.Expressions() {
		if !subtractsUnsigned(t, e) {
			continue
		}
		global, err := s.Value(ctx, "SELECT @@global.sql_mode, SUM(CRC32("+e.Text+")) FROM "+t.String()+" USE INDEX ()")
		needed := sqlconn.HasErrno(err, errno.OutOfRange)
		if err := session.UnlessRejected(err); err != nil {
			return "", err
		}
		if needed {
			mode = signedSubtraction
		}
		if e.Functional() && (needed || strings.Contains(global, signedSubtraction)) {
			t.Inexact = "has the functional index " + e.Index + ", whose type depends on " + signedSubtraction + " (index a generated column instead)"
		}
	}
	return mode, nil
}

// hasAmbiguousTime reports whether the local time of a TIMESTAMP would be loaded as another instant.
func hasAmbiguousTime(ctx context.Context, t *schema.Table, s *session.Conn) (bool, error) {
	conditions := []string{"FALSE"}
	for _, c := range t.Columns {
		if c.Timestamp() && !c.Virtual && !c.Stored {
			conditions = append(conditions, fmt.Sprintf("UNIX_TIMESTAMP(%s) <> UNIX_TIMESTAMP(CONCAT(%[1]s))", c.Quoted()))
		}
	}
	rows, err := s.Rows(ctx, "SELECT 1 FROM "+t.String()+" WHERE "+strings.Join(conditions, " OR ")+" LIMIT 1")
	return len(rows) > 0, err
}

// differs reports whether the session computes other values than the table has. It skips an expression that the
// server does not accept in a query. A stored column is compared after the load too.
func differs(ctx context.Context, t *schema.Table, s *session.Conn, expressions []schema.Expression) (bool, error) {
	for _, e := range expressions {
		var rows [][]string
		query, err := differenceQuery(ctx, t, s, e)
		if err == nil {
			rows, err = s.Rows(ctx, query)
		}
		differs := len(rows) > 0
		if sqlconn.HasErrno(err, errno.NoSuchIndex) {
			differs, err = ignoredIndexDiffers(ctx, t, s, e)
		}
		if sqlconn.HasErrno(err, errno.NotSupported, errno.CollationMix) || e.Column.Stored && sqlconn.Errno(err) != 0 {
			continue
		}
		if differs || err != nil {
			return true, err
		}
	}
	return false, nil
}

// differenceQuery returns a query that has a row if an expression differs. It is one statement, so that concurrent
// writes do not look like a difference.
func differenceQuery(ctx context.Context, t *schema.Table, s *session.Conn, e schema.Expression) (string, error) {
	name, scan, index := e.Column.Quoted(), " FROM "+t.String()+" USE INDEX ()", " FROM "+t.String()+" FORCE INDEX ("+e.Index+")"
	switch {
	case e.Column.Stored && t.MySQL57:
		return "SELECT 1" + scan + " WHERE " + storedDifference57(e) + " LIMIT 1", nil
	case e.Column.Stored:
		exactly := ""
		if e.Column.Text() {
			exactly = "BINARY " // Most collations ignore trailing spaces.
		}
		// The recursive query converts the result to the column's type. The checksum after the load covers the rows
		// beyond the limit.
		return fmt.Sprintf("WITH RECURSIVE r (a, b, n) AS (SELECT t.%[1]s, t.%[1]s, 0%[2]s UNION ALL SELECT d.a, d.b, 1 FROM r,"+
			" (SELECT %[1]s AS a, %[3]s AS b%[4]s WHERE NOT %[5]s%[1]s <=> %[3]s LIMIT 10000) AS d WHERE n = 0) SELECT 1 FROM r WHERE NOT %[5]sa <=> b LIMIT 1",
			name, t.TypedRow(), e.Text, scan, exactly), nil
	case e.Column.Virtual:
		return fmt.Sprintf("SELECT 1 FROM DUAL WHERE NOT (SELECT SUM(CRC32(%[1]s))%[2]s) <=> (SELECT SUM(CRC32(%[1]s))%[3]s)", name, scan, index), nil
	case e.Index == "":
		return "SELECT 1" + scan + " WHERE " + e.Text + " IS FALSE LIMIT 1", nil
	}
	return lookupQuery(ctx, t, s, e)
}
