package dumpfilter

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/reserved"
	"cnmsql.co/operator/internal/mysql/sqlscript"
	"cnmsql.co/operator/internal/text/savedtext"
)

const systemSchema = "mysql"

// Position is what Options.Skipping gets in place of a schema for statements that set the replication position.
const Position = "replication position"

// Options configure a Filter.
type Options struct {
	// Dialect is that of the Cluster's flavor; nil means flavor.Default.
	Dialect *flavor.Dialect
	// Database is the client's default database, if any.
	Database string
	// Heartbeat is whether the heartbeat tables are the Cluster's.
	Heartbeat bool
	// CaseSensitive is whether the server tells a database MySQL from mysql.
	CaseSensitive bool
	// MaxStatement is the size in bytes of the largest statement that may fit into the server's container; 0 for any.
	MaxStatement int64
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
	rules   *flavor.Scripts
	scanner *sqlscript.Scanner
	skipped map[string]bool // by schema
	// begun is set after the first statement, and inDump between the first and the last line of a dump.
	begun, inDump bool
	transaction   transaction
	pending       []byte
	err           error
}

// New returns a Filter that reads from in.
func New(in io.Reader, o Options) *Filter {
	o.Dialect = o.Dialect.OrDefault()
	f := &Filter{o: o, rules: o.Dialect.Scripts(), scanner: sqlscript.NewScanner(savedtext.Reader(in)), skipped: map[string]bool{}}
	f.scanner.MariaDBComments = f.rules.MariaDBComments
	return f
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
	switch {
	case errors.Is(err, io.EOF) && f.inDump:
		return nil, ErrDumpIncomplete
	case errors.Is(err, io.EOF):
		return nil, cmp.Or(f.transaction.atEnd(), err)
	case err != nil:
		return nil, err
	}
	f.inDump = statement.InDump(f.inDump)
	if statement, err = f.whole(statement); err != nil {
		return nil, err
	}
	if size := int64(len(statement.Raw)); f.o.MaxStatement > 0 && size > f.o.MaxStatement {
		return nil, &Refusal{Line: statement.Line, Reason: fmt.Sprintf(
			"a statement of %d MiB would exhaust the server's memory: split it, or raise spec.resources.limits.memory", size>>20)}
	}
	head := headOf(statement)
	if f.transaction.follow(statement, head); len(head) < 2 {
		return statement.Raw, nil
	}
	if reason := refusal(f.rules, statement, head); reason != "" {
		return nil, &Refusal{Line: statement.Line, Reason: reason}
	}
	if head[0].Is("USE") {
		f.o.Database = head[1].Text
	}
	schema, table := f.protected(head)
	if schema == flavor.HeartbeatDatabase && head[0].Is("CREATE") && !hasOperatorColumns(statement, table) {
		return nil, &Refusal{Line: statement.Line, Reason: "the operator needs the name of your table heartbeat." + table + ": rename it in the dump"}
	}
	if f.setsPosition(statement, head) {
		schema = Position
	}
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

// protected returns the schema for whose sake a statement is skipped, or "", and the table.
func (f *Filter) protected(head []sqlscript.Token) (schema, table string) {
	schema, table, found := target(head, f.o.Database)
	if !f.o.CaseSensitive {
		schema, table = strings.ToLower(schema), strings.ToLower(table)
	}
	switch {
	case !found:
	// Once the script is known to be a dump of the mysql schema, all its tables are skipped.
	case schema == systemSchema && (table == "" || f.skipped[schema] || slices.Contains(f.rules.SystemTables, table)):
		return schema, table
	case schema == flavor.HeartbeatDatabase && f.o.Heartbeat && table == "" && head[0].Is("DROP"):
		return schema, table
	// A flavor without heartbeat writes also lacks account attributes, and has a table for them.
	case schema == flavor.HeartbeatDatabase && f.o.Heartbeat &&
		(table == "disabled_events" || table == "accounts" && !f.o.Dialect.Stamps || table == "heartbeat" && f.o.Dialect.Stamps):
		return schema, table
	}
	return "", ""
}

// hasOperatorColumns reports whether a CREATE statement describes the operator's table, or that of pt-heartbeat, which
// lacks the column generation.
func hasOperatorColumns(statement sqlscript.Statement, table string) bool {
	const enough = 200
	tokens := statement.Tokens(enough)
	return !slices.ContainsFunc(reserved.OperatorColumns(table), func(column string) bool {
		return column != "generation" && !slices.ContainsFunc(tokens, func(t sqlscript.Token) bool { return t.Text == column })
	})
}

// setsPosition reports whether a statement would make the server a replica of the dump's source.
func (f *Filter) setsPosition(statement sqlscript.Statement, head []sqlscript.Token) bool {
	if f.rules.Position == "" {
		return false
	}
	return head[0].Is("CHANGE") && head[1].Is("MASTER") || head[0].Is("SET") && assigns(statement, f.rules.Position)
}
