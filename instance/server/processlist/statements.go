package processlist

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

const (
	// headTokens is enough for CREATE OR REPLACE ONLINE UNIQUE INDEX.
	headTokens = 6
	// shortestCut is the least that remains of the 100 bytes in SHOW PROCESSLIST, if each character is replaced by "?".
	shortestCut = 25
)

// Statement is a session with what it is doing.
type Statement struct {
	Session
	// Seconds is how long it has been running its statement, or idle.
	Seconds int64
	// Head is the first keywords of the statement, without comments and MariaDB's SET STATEMENT.
	Head string
	// Running is false if the session has no statement.
	Running bool
	// FreesSpace is true if the statement drops or truncates a table, a partition or a database.
	FreesSpace bool
	// cut is set if the server may have left out a part of Head.
	cut bool
}

// Statements returns all sessions. It reads whole statements only if a long comment hides the keywords of one, because
// the server then copies all of them.
func Statements(ctx context.Context, q sqlconn.Querier) ([]Statement, error) {
	list, err := statements(ctx, q, "SHOW PROCESSLIST")
	if slices.ContainsFunc(list, func(s Statement) bool { return s.cut }) {
		return statements(ctx, q, "SHOW FULL PROCESSLIST")
	}
	return list, err
}

func statements(ctx context.Context, q sqlconn.Querier, query string) (list []Statement, err error) {
	err = sqlconn.Stream(ctx, q, query, func(columns []string, values []sql.RawBytes) error {
		c, err := sessionOf(columns, values)
		text := column(columns, values, "Info")
		s := Statement{Session: c, Running: text != ""}
		s.Seconds, _ = strconv.ParseInt(column(columns, values, "Time"), 10, 64) // NULL for a thread that is starting
		s.Head, s.cut = headOf(text)
		s.FreesSpace = freesSpace(text)
		list = append(list, s)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("reading the process list: %w", err)
	}
	return list, nil
}

func freesSpace(statement string) bool {
	r := sqltoken.Mode{}.Reader(statement)
	if !r.Take("ALTER", "TABLE") {
		return r.Take("TRUNCATE") || r.Take("DROP") && r.Is("TABLE", "TABLES", "DATABASE", "SCHEMA")
	}
	for ; !r.Done(); r.Advance() {
		if r.Take("DROP", "PARTITION") || r.Take("TRUNCATE", "PARTITION") {
			return true
		}
	}
	return false
}

func headOf(statement string) (head string, cut bool) {
	r := sqltoken.Mode{}.Reader(statement)
	if r.Take("SET", "STATEMENT") {
		r.SkipPast("FOR")
	}
	wanted := 1
	if r.Is("CREATE", "DROP", "SET") {
		wanted = headTokens
	}
	var words []string
	for ; len(words) < wanted && r.Kind == sqltoken.Word; r.Advance() {
		words = append(words, strings.Clone(r.Text))
	}
	return strings.Join(words, " "), r.Done() && len(statement) >= shortestCut
}
