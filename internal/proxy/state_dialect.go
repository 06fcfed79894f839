package proxy

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/proxy/closing"
	"cnmsql.co/operator/internal/proxy/wire"
)

// serverDialect has what differs between the flavors.
type serverDialect struct {
	// timeLimit is the variable that limits a statement's time.
	timeLimit string
	// createCounter counts the creation of temporary and permanent objects alike.
	createCounter string
	// hasVariables is whether the session may have user or package variables, or NULL if it cannot tell.
	hasVariables string
	// role turns the value of CURRENT_ROLE() into the argument of SET ROLE.
	role func(string) string
}

// The dialects.
var (
	dialectMySQL = &serverDialect{
		timeLimit: "max_execution_time", createCounter: "Com_create_table", hasVariables: "NULL",
		role: func(quoted string) string { return quoted },
	}
	dialectMariaDB = &serverDialect{
		timeLimit: "max_statement_time", createCounter: "Com_create_sequence",
		hasVariables: "EXISTS (SELECT 1 FROM information_schema.user_variables) OR EXISTS (SELECT 1 FROM information_schema.routines " +
			"WHERE routine_schema = DATABASE() AND routine_type = 'PACKAGE BODY')",
		role: quoteName,
	}
)

// interfering returns the variables that would change the proxy's own queries, in the order in which they can be set.
func (d *serverDialect) interfering() []string {
	return []string{
		"character_set_client", "collation_connection", "character_set_results", "sql_mode", "sql_quote_show_create",
		"sql_select_limit", "max_join_size", "sql_big_selects", d.timeLimit,
	}
}

// neutral returns the statement that makes them harmless.
func (d *serverDialect) neutral() string {
	return "SET NAMES utf8mb4 COLLATE utf8mb4_bin, sql_mode = '', sql_quote_show_create = 1, sql_select_limit = 100000, " +
		"max_join_size = 18446744073709551615, sql_big_selects = 1, " + d.timeLimit + " = 0"
}

// counters count the statements that leave state which cannot be read, also within routines.
var counters = map[string]closing.Reason{
	"Com_lock_tables": closing.Lock, "Com_lock_instance": closing.Lock, "Com_lock_tables_for_backup": closing.Lock,
	"Com_backup": closing.Lock, "Com_backup_lock": closing.Lock, "Com_flush": closing.Lock,
	"Com_ha_open": closing.Handler, "Com_set_resource_group": closing.Setting, "Com_binlog": closing.Setting,
}

const savepoints = "Com_savepoint"

// bytesReceived reveals that the counters were cleared. On dialectMySQL, any session's FLUSH STATUS does that.
const bytesReceived = "Bytes_received"

func (d *serverDialect) showCounters() string {
	names := append(slices.Sorted(maps.Keys(counters)), d.createCounter, bytesReceived, savepoints,
		temporaryTables, alters, renames, prepares, immediates, closes)
	return "SHOW SESSION STATUS WHERE Variable_name IN ('" + strings.Join(names, "', '") + "')"
}

var number = regexp.MustCompile(`^-?[0-9]+(\.[0-9]+)?$`)

// assignment returns a part of a SET statement that means the same in every sql_mode and character set.
func assignment(name string, v wire.Value) string {
	literal := v.Text
	if v.Null {
		literal = "NULL"
	} else if !number.MatchString(v.Text) {
		literal = fmt.Sprintf("_utf8mb4 X'%x'", v.Text)
	}
	return "SESSION " + quoteName(name) + " = " + literal
}

func quoteName(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

// selectRow returns the values of expressions, whatever the session's settings are.
func selectRow(c *wire.Conn, expressions ...string) ([]wire.Value, wire.Status, error) {
	r, err := c.Query("SELECT CAST((" + strings.Join(expressions, ") AS BINARY), CAST((") + ") AS BINARY) LIMIT 1")
	if err != nil {
		return nil, 0, err
	}
	if len(r.Rows) != 1 || len(r.Rows[0]) != len(expressions) {
		return nil, 0, wire.ErrMalformed
	}
	return r.Rows[0], r.Status, nil
}

// showStatement returns the result of a SHOW statement with names and values.
func showStatement(c *wire.Conn, statement string) (map[string]string, error) {
	r, err := c.Query(statement)
	values := make(map[string]string, len(r.Rows))
	for _, row := range r.Rows {
		if len(row) != 2 {
			return nil, wire.ErrMalformed
		}
		values[row[0].Text] = row[1].Text
	}
	return values, err
}
