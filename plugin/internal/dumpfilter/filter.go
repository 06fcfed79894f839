package dumpfilter

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/sqlscript"
)

const systemSchema = "mysql"

// systemTables are the tables of the mysql schema that hold accounts, plugins and the state of replication. Scripts may
// write to the others, as the output of mysql_tzinfo_to_sql does.
var systemTables = []string{
	"user", "db", "global_grants", "tables_priv", "columns_priv", "procs_priv", "proxies_priv", "default_roles",
	"role_edges", "password_history", "plugin", "component", "gtid_executed", "slave_master_info",
	"slave_relay_log_info", "slave_worker_info", "global_priv",
}

var heartbeatTables = []string{"heartbeat", "disabled_events"}

// Options configure a Filter.
type Options struct {
	// Database is the client's default database, if any.
	Database string
	// Heartbeat is whether the heartbeat tables are the Cluster's.
	Heartbeat bool
	// Skipping is called once per schema, when its first statement is skipped.
	Skipping func(schema string, line int)
}

// Refusal is a statement that ends the script. The statements before it were passed on.
type Refusal struct {
	Line   int
	Reason string
}

func (r *Refusal) Error() string {
	return fmt.Sprintf("nothing from line %d on was loaded: %s", r.Line, r.Reason)
}

// Filter reads the filtered script. A refused statement is a *Refusal error.
type Filter struct {
	o       Options
	scanner *sqlscript.Scanner
	skipped map[string]bool // by schema
	pending []byte
	err     error
}

// New returns a Filter that reads from in.
func New(in io.Reader, o Options) *Filter {
	return &Filter{o: o, scanner: sqlscript.NewScanner(in), skipped: map[string]bool{}}
}

// Read implements io.Reader.
func (f *Filter) Read(p []byte) (int, error) {
	for len(f.pending) == 0 {
		if f.err != nil {
			return 0, f.err
		}
		f.pending, f.err = f.next()
	}
	n := copy(p, f.pending)
	f.pending = f.pending[n:]
	return n, nil
}

func (f *Filter) next() ([]byte, error) {
	statement, err := f.scanner.Next()
	if err != nil {
		return nil, err
	}
	head := statement.Tokens(headTokens)
	if len(head) < 2 {
		return statement.Raw, nil
	}
	if reason := refusal(statement, head); reason != "" {
		return nil, &Refusal{Line: statement.Line, Reason: reason}
	}
	if head[0].Is("USE") {
		f.o.Database = head[1].Text
	}
	schema := f.protected(head)
	if schema == "" {
		return statement.Raw, nil
	}
	if !f.skipped[schema] {
		f.skipped[schema] = true
		f.o.Skipping(schema, statement.Line)
	}
	// The client's error messages keep the line numbers of the input.
	return bytes.Repeat([]byte("\n"), bytes.Count(statement.Raw, []byte("\n"))), nil
}

// protected returns the schema for whose sake a statement is skipped, or "".
func (f *Filter) protected(head []sqlscript.Token) string {
	schema, table, found := target(head, f.o.Database)
	schema, table = strings.ToLower(schema), strings.ToLower(table)
	switch {
	case !found:
	// Once the script is known to be a dump of the mysql schema, all its tables are skipped.
	case schema == systemSchema && (table == "" || f.skipped[schema] || slices.Contains(systemTables, table)):
		return schema
	case schema == flavor.HeartbeatDatabase && f.o.Heartbeat && slices.Contains(heartbeatTables, table):
		return schema
	}
	return ""
}

// refusal returns why a statement must not run, or "".
func refusal(statement sqlscript.Statement, head []sqlscript.Token) string {
	if name := internalAccount(statement, head); name != "" {
		return fmt.Sprintf("the statement changes %s, an account that the operator needs. Remove it from the script", name)
	}
	if !head[0].Is("SET") {
		return ""
	}
	logBin, _ := statement.Assigned("sql_log_bin")
	_, purged := statement.Assigned("gtid_purged")
	if purged || slices.Contains([]string{"0", "OFF", "FALSE"}, strings.ToUpper(logBin.Text)) {
		return "the script turns off sql_log_bin or sets gtid_purged, so replicas would not get its data and the next " +
			"failover would lose it. Create the dump with --set-gtid-purged=OFF"
	}
	return ""
}

// accountTokens bounds how much of an account statement is searched.
const accountTokens = 4096

// internalAccount returns the internal account that an account management statement names, or "".
func internalAccount(statement sqlscript.Statement, head []sqlscript.Token) string {
	manages := isAny(head[0], "GRANT", "REVOKE") || head[0].Is("SET") && head[1].Is("PASSWORD") ||
		isAny(head[0], "CREATE", "ALTER", "DROP", "RENAME") && isAny(head[1], "USER", "ROLE")
	if !manages {
		return ""
	}
	for _, t := range statement.Tokens(accountTokens) {
		if t.Text == api.AccountControl || t.Text == api.AccountReplication {
			return t.Text
		}
	}
	return ""
}
