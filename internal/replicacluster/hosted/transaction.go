package hosted

import (
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/text/redact"
)

// Transaction is what a source's transaction changes. The zero value has no events.
type Transaction struct {
	// Statement is its account statement, without credentials.
	Statement string
	// Restricts are the accounts and roles from which that statement may take a privilege, a password or the login.
	Restricts []Account
	// Tables are the added tables that it writes to. Objects has those, and what it defines in the schema mysql.
	Tables, Objects []string
	// Data is true if it may change anything else.
	Data bool
	// Complete is true once its last event was added.
	Complete bool

	begun bool
}

// Skippable reports whether all events are known, and none of them changes the user's data.
func (t *Transaction) Skippable() bool { return t.Complete && !t.Data }

// Add takes the columns Event_type and Info of the next row of SHOW RELAYLOG EVENTS. What it does not know counts as data.
func (t *Transaction) Add(kind, info string) {
	switch kind {
	case "Gtid", "Gtid_tagged_log_event":
		t.begun, t.Data = strings.HasPrefix(info, "BEGIN"), strings.HasPrefix(info, "XA")
	case "Xid":
		t.Complete = true
	case "Table_map":
		_, table, _ := strings.Cut(strings.TrimSuffix(info, ")"), "(")
		schema, name, _ := strings.Cut(table, ".")
		// A second dot may belong to the name of the schema.
		t.Data = strings.Contains(name, ".") || !t.write(schema, name) || t.Data
	case "Query", "Query_compressed":
		t.query(info)
	case "Rows_query", "Annotate_rows", "Intvar", "RAND", "User var", "Transaction_payload", "Rotate", "Format_desc", "Previous_gtids", "Gtid_list":
	default:
		t.Data = t.Data || !strings.Contains(kind, "_rows")
	}
}

func (t *Transaction) write(schema, name string) bool {
	if !t.define(schema, name) {
		return false
	}
	if !slices.Contains(t.Tables, name) {
		t.Tables = append(t.Tables, name)
	}
	return true
}

func (t *Transaction) define(schema, name string) bool {
	if name == "" || !AddedTable(schema, name) {
		return false
	}
	if !slices.Contains(t.Objects, name) {
		t.Objects = append(t.Objects, name)
	}
	return true
}

// statement reads a logged statement.
type statement struct {
	*sqltoken.Reader
	defaultSchema string
}

func (t *Transaction) query(info string) {
	s := statement{Reader: sqltoken.Mode{MariaDBComments: true}.Reader(info)}
	if s.Take("use") {
		s.defaultSchema, _ = s.TakeName()
		s.Take(";")
	}
	t.Restricts = append(t.Restricts, restricted(*s.Reader)...)
	switch start := s.Start; {
	case s.Take("BEGIN"):
		t.begun = true
	case s.Take("COMMIT"):
		t.begun = false
	case s.takeAccountVerb():
		t.Data = t.Data || versioned(info[:s.Taken])
		t.Statement = s.withoutCredentials(start)
	default:
		t.Data = !t.change(s) || t.Data || versioned(info[:s.Taken])
	}
	t.Complete = !t.begun
}

// versioned reports whether text may have a version comment, which the server may have run or skipped.
func versioned(text string) bool {
	return strings.Contains(text, "/*!") || strings.Contains(text, "/*M!")
}

var accountVerbs = []string{
	"GRANT", "REVOKE", "CREATE USER", "CREATE ROLE", "CREATE OR REPLACE USER", "CREATE OR REPLACE ROLE", "ALTER USER", "RENAME USER",
	"DROP USER", "DROP ROLE", "SET PASSWORD", "SET DEFAULT ROLE",
}

func (s statement) takeAccountVerb() bool {
	return slices.ContainsFunc(accountVerbs, func(verb string) bool { return s.Take(strings.Fields(verb)...) })
}

func (s statement) withoutCredentials(start int) string {
	// With a backslash, the end of a string depends on sql_mode.
	for !s.Done() && !s.Is("IDENTIFIED", "=", "REPLACE") && (s.Kind != sqltoken.String || !strings.Contains(s.Text, `\`)) {
		s.Advance()
	}
	text := strings.Join(strings.Fields(s.Since(start)), " ")
	if !strings.HasPrefix(text, "SET PASSWORD") {
		text = redact.Passwords(text)
	}
	if !s.Done() {
		text += " ..."
	}
	return text
}

func (s statement) name() (schema, name string) {
	s.Skip("LOW_PRIORITY", "HIGH_PRIORITY", "DELAYED", "QUICK", "IGNORE", "INTO", "FROM", "TABLE", "IF", "NOT", "EXISTS")
	first, _ := s.TakeName()
	if !s.Take(".") {
		return s.defaultSchema, first
	}
	name, _ = s.TakeName()
	return first, name
}

// change reports whether a statement changes only what was added to the schema mysql. Providers log some writes as
// statements even if binlog_format is ROW.
func (t *Transaction) change(s statement) bool {
	switch {
	case s.TakeAny("INSERT", "REPLACE", "TRUNCATE"):
		return t.write(s.name())
	case s.Take("UPDATE"):
		schema, name := s.name()
		return s.Is("SET") && t.write(schema, name)
	case s.Take("DELETE"):
		schema, name := s.name()
		return (s.Done() || s.Is("WHERE", "ORDER", "LIMIT")) && t.write(schema, name)
	case s.Take("ALTER", "TABLE"):
		return t.define(s.name()) && t.alterations(s)
	case s.TakeAny("CREATE", "ALTER", "DROP", "RENAME"):
		return t.definition(s)
	}
	return false
}

// alterations checks the other tables that ALTER TABLE can name.
func (t *Transaction) alterations(s statement) bool {
	for !s.Done() {
		if !s.TakeAny("RENAME", "TABLE") {
			s.Advance()
		} else if s.Skip("TO", "AS"); !s.Is("COLUMN", "INDEX", "KEY") && !t.define(s.name()) {
			return false
		}
	}
	return true
}

func (t *Transaction) definition(s statement) bool {
	s.Skip("OR", "REPLACE", "UNIQUE", "ALGORITHM", "=", "UNDEFINED", "MERGE", "TEMPTABLE")
	if s.Take("DEFINER", "=") {
		if s.Advance(); s.Take("@") {
			s.Advance()
		}
	}
	s.Skip("SQL", "SECURITY", "DEFINER", "INVOKER")
	if index := s.Take("INDEX") && s.SkipPast("ON"); !index && !s.TakeAny("TABLE", "VIEW", "PROCEDURE", "FUNCTION", "TRIGGER", "EVENT") {
		return false
	}
	for t.define(s.name()) {
		if !s.TakeAny(",", "TO") {
			return !s.Is("WAIT", "NOWAIT") // MariaDB's RENAME TABLE continues after these
		}
	}
	return false
}
