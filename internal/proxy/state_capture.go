package proxy

import (
	"crypto/rand"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unique"

	"cnmsql.co/operator/internal/proxy/closing"
	"cnmsql.co/operator/internal/proxy/rolestream"
	"cnmsql.co/operator/internal/proxy/wire"
)

// The code in state*.go reads a session's state from one server and restores it on another, with the session's own privileges.
// State that cannot be restored is a *closing.Error.

// sessionState is what a session takes to the next server.
type sessionState struct {
	// WaitTimeout is how long the session may be idle.
	WaitTimeout time.Duration
	// HadWarnings is whether SHOW WARNINGS had rows.
	HadWarnings bool
	// BackslashInCharacters is whether the client's character set is one like Shift JIS.
	BackslashInCharacters bool

	dialect            *serverDialect
	catalog            *variableCatalog
	version            string
	user, role, schema wire.Value
	readOnly           bool
	// variables are interned, because sessions have nearly all of them in common.
	variables []unique.Handle[variable]
	// interfering and final are assignments for before and after the session's statements are prepared.
	interfering, final []string
}

// stateSource is a session between two transactions.
type stateSource struct {
	// Conn.Sent must count from after the last login or reset.
	Conn    *wire.Conn
	Dialect *serverDialect
	Catalog *variableCatalog
	Seen    seenState
	// MayHaveSavepoint is whether a procedure has run since the last transaction, with autocommit off.
	MayHaveSavepoint bool
	// HasUserVariables is that of rolestream.RouteDrain.
	HasUserVariables func(marker string) (bool, error)
}

type capture struct {
	stateSource
	state     *sessionState
	timestamp wire.Value
}

// captureState reads a session's state. That changes the session, so the caller must close the connection afterwards.
func captureState(from stateSource) (*sessionState, error) {
	c := capture{stateSource: from, state: &sessionState{dialect: from.Dialect, catalog: from.Catalog}}
	for _, step := range []func() error{c.readFragile, c.beginReading, c.checkCounters, c.readVariables, c.readIdentity} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	return c.state, nil
}

// readFragile reads what the further steps change.
func (c *capture) readFragile() error {
	interfering, final := c.Dialect.interfering(), []string{"autocommit", "last_insert_id", "insert_id"}
	names := slices.Concat(interfering, final, []string{"timestamp", "warning_count"})
	expressions := make([]string, len(names))
	for i, name := range names {
		expressions[i] = "@@session." + name
	}
	row, status, err := selectRow(c.Conn, expressions...)
	if err != nil {
		return err
	}
	if status.Has(wire.InTransaction) { // the next step would commit it
		return closing.Because(closing.Transaction, "a transaction is open")
	}
	s, value := c.state, func(name string) wire.Value { return row[slices.Index(names, name)] }
	if results := value("character_set_results"); !results.Null && !slices.Contains(wideCharacterSets, results.Text) {
		collation, err := c.resultsCollation()
		if err != nil {
			return err
		}
		s.interfering = []string{"NAMES " + quoteName(results.Text) + " COLLATE " + quoteName(collation)}
		interfering = slices.DeleteFunc(interfering, func(name string) bool { return name == "character_set_results" })
	}
	for _, name := range interfering {
		s.interfering = append(s.interfering, assignment(name, value(name)))
	}
	for _, name := range final {
		if name != "insert_id" || value(name).Text != "0" {
			s.final = append(s.final, assignment(name, value(name)))
		}
	}
	c.timestamp, s.HadWarnings = value("timestamp"), value("warning_count").Text != "0"
	s.BackslashInCharacters = slices.Contains([]string{"big5", "cp932", "gb18030", "gbk", "sjis"}, value("character_set_client").Text)
	return nil
}

// wideCharacterSets are those that SET NAMES refuses.
var wideCharacterSets = []string{"ucs2", "utf16", "utf16le", "utf32"}

// resultsCollation returns the collation in character_set_results. Only metadata shows it, and only SET NAMES sets it.
func (c *capture) resultsCollation() (string, error) {
	r, err := c.Conn.Query("SELECT @@version LIMIT 0")
	if err != nil {
		return "", err
	}
	if _, err := c.Conn.Query(fmt.Sprint("SET collation_connection = ", r.Collation)); err != nil {
		return "", err
	}
	row, _, err := selectRow(c.Conn, "@@session.collation_connection")
	if err != nil {
		return "", err
	}
	return row[0].Text, nil
}

// beginReading starts two transactions, which fails within an XA transaction. A pending SET TRANSACTION makes them
// differ: in the access mode, or in the warning that the isolation level has no snapshot.
func (c *capture) beginReading() error {
	const start = "START TRANSACTION WITH CONSISTENT SNAPSHOT"
	results, err := c.Conn.Pipeline(start, "ROLLBACK AND NO CHAIN NO RELEASE", start, c.Dialect.neutral())
	if err != nil {
		return err
	}
	for _, r := range results {
		if r.Err != nil {
			return r.Err
		}
	}
	next, usual := results[0], results[2]
	c.state.readOnly = usual.Status.Has(wire.ReadOnlyTransaction)
	if next.Status.Has(wire.ReadOnlyTransaction) != c.state.readOnly || next.Warnings != usual.Warnings {
		return closing.Because(closing.Transaction, "a SET TRANSACTION is pending")
	}
	return nil
}

func (c *capture) checkCounters() error {
	counts, err := showStatement(c.Conn, c.Dialect.showCounters())
	if err != nil {
		return err
	}
	if received, _ := strconv.ParseUint(counts[bytesReceived], 10, 64); received < c.Conn.Sent {
		return closing.Because(closing.MoveFailed, "FLUSH STATUS has cleared the counters that reveal the session's temporary tables and locks")
	}
	if c.MayHaveSavepoint && counts[savepoints] != "0" {
		return closing.Because(closing.Transaction, "a procedure may have set a savepoint")
	}
	if err := c.Seen.explain(counts, c.Dialect); err != nil {
		return err
	}
	for name, count := range counts {
		if reason, counted := counters[name]; counted && count != "0" {
			return closing.Because(reason, "the session has run a statement that %s counts", name)
		}
	}
	return nil
}

func (c *capture) readVariables() error {
	v, version, err := c.Catalog.read(c.Conn)
	if err != nil {
		return err
	}
	if v["profiling"].Text == "1" || strings.Contains(v["optimizer_trace"].Text, "enabled=on") {
		return closing.Because(closing.Setting, "the session collects profiles or optimizer traces")
	}
	if v["sql_auto_is_null"].Text == "1" {
		return closing.Because(closing.Setting, "with sql_auto_is_null, a result can depend on the previous statement")
	}
	seconds, err := strconv.Atoi(v["wait_timeout"].Text)
	c.state.WaitTimeout, c.state.version, c.state.variables = time.Duration(seconds)*time.Second, version, intern(v)
	return err
}

func (c *capture) readIdentity() error {
	row, _, err := selectRow(c.Conn, "CURRENT_USER()", "CURRENT_ROLE()", "DATABASE()", "@@session.timestamp", "RELEASE_ALL_LOCKS()", c.Dialect.hasVariables)
	if err != nil {
		return err
	}
	s, timestamp, locks, variables := c.state, row[3], row[4], row[5]
	s.user, s.role, s.schema = row[0], row[1], row[2]
	if timestamp == c.timestamp { // the session has stopped its clock
		s.final = append(s.final, assignment("timestamp", timestamp))
	}
	if locks.Text != "0" {
		return closing.Because(closing.Lock, "the session held a lock from GET_LOCK")
	}
	has := variables.Text != "0"
	if variables.Null {
		has, err = c.askForUserVariables()
	}
	if err == nil && has {
		return closing.Because(closing.UserVariable, "the session has user variables")
	}
	return err
}

func (c *capture) askForUserVariables() (bool, error) {
	var random [16]byte
	_, _ = rand.Read(random[:])
	marker := fmt.Sprintf("%s%x", rolestream.MarkerPrefix, random)
	if _, err := c.Conn.Query("SET @" + marker + " = 1"); err != nil {
		return false, err
	}
	return c.HasUserVariables(marker)
}
