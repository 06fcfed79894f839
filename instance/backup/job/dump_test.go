package job_test

import (
	"database/sql"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// rowsOf returns the result of a query. NULL is \N.
func rowsOf(t testing.TB, db *sql.DB, query string) (all [][]string) {
	t.Helper()
	rows, err := db.Query(query)
	if err != nil {
		t.Fatalf("%s: %v", query, err)
	}
	defer rows.Close()
	columns, err := rows.Columns()
	check(t, err)
	for rows.Next() {
		values, into := make([]sql.NullString, len(columns)), make([]any, len(columns))
		for i := range values {
			into[i] = &values[i]
		}
		check(t, rows.Scan(into...))
		row := make([]string, len(values))
		for i, v := range values {
			if row[i] = v.String; !v.Valid {
				row[i] = `\N`
			}
		}
		all = append(all, row)
	}
	check(t, rows.Err())
	return all
}

func sortedRows(t testing.TB, db *sql.DB, query string) string {
	t.Helper()
	var lines []string
	for _, row := range rowsOf(t, db, query) {
		lines = append(lines, fmt.Sprintf("%q", row))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// dump is what a user can see of a server's data, by object.
type dump map[string]string

// A rolled back insert advances the counter without being logged.
var autoIncrement = regexp.MustCompile(` AUTO_INCREMENT=\d+`)

// dumpOf has no rows of the engines that a backup does not copy. It reports whether there is such a table.
func dumpOf(t testing.TB, db *sql.DB) (d dump, partial bool) {
	t.Helper()
	const ofUser = " NOT IN ('mysql', 'sys', 'performance_schema', 'information_schema', 'heartbeat')"
	d = dump{
		"views":    sortedRows(t, db, "SELECT TABLE_SCHEMA, TABLE_NAME, VIEW_DEFINITION FROM information_schema.VIEWS WHERE TABLE_SCHEMA"+ofUser),
		"routines": sortedRows(t, db, "SELECT ROUTINE_NAME, ROUTINE_DEFINITION, SQL_MODE FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA"+ofUser),
		"triggers": sortedRows(t, db, "SELECT TRIGGER_NAME, EVENT_OBJECT_TABLE, ACTION_STATEMENT FROM information_schema.TRIGGERS WHERE TRIGGER_SCHEMA"+ofUser),
		"grants":   sortedRows(t, db, "SELECT GRANTEE, TABLE_SCHEMA, PRIVILEGE_TYPE FROM information_schema.SCHEMA_PRIVILEGES WHERE TABLE_SCHEMA"+ofUser),
	}
	for _, row := range rowsOf(t, db, "SELECT TABLE_SCHEMA, TABLE_NAME, ENGINE, ROW_FORMAT FROM information_schema.TABLES"+
		" WHERE TABLE_TYPE <> 'VIEW' AND TABLE_SCHEMA"+ofUser) {
		name, quoted, engine := row[0]+"."+row[1], flavor.Identifier(row[0])+"."+flavor.Identifier(row[1]), row[2]
		d["table "+name] = autoIncrement.ReplaceAllString(rowsOf(t, db, "SHOW CREATE TABLE "+quoted)[0][1], "") + " " + row[3]
		if engine == "MEMORY" || engine != "InnoDB" && mysqltest.IsMySQL(t) {
			partial = true
		} else {
			d["rows of "+name] = sortedRows(t, db, "SELECT * FROM "+quoted)
		}
	}
	return d, partial
}

func requireDump(t testing.TB, db *sql.DB, want dump) {
	t.Helper()
	got, _ := dumpOf(t, db)
	all := maps.Clone(got)
	maps.Copy(all, want)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if got[name] != want[name] {
			t.Errorf("%s:\n got %.1000s\nwant %.1000s", name, got[name], want[name])
		}
	}
}

// requireWarning checks which objects the warning of a recovery names.
func requireWarning(t testing.TB, outcome protocol.Recovered, named, unnamed []string) {
	t.Helper()
	for _, name := range slices.Concat(named, unnamed) {
		if want := slices.Contains(named, name); strings.Contains(outcome.Warning, name) != want {
			t.Errorf("%s should be named: %t; the warning is %q", name, want, outcome.Warning)
		}
	}
}
