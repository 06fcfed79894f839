package unlogged

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"hash/fnv"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/instance/server/processlist"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/reserved"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// Part is a part of the catalog. The parts differ in cost, so each has its own interval.
type Part string

// The parts.
const (
	// Names are the databases, tables, views, routines, events and accounts.
	Names Part = "names"
	// Definitions are the columns, indexes and triggers of each table.
	Definitions Part = "definitions"
)

const (
	// maxObjects bounds the memory of a listing, at about 100 bytes each. A larger catalog is not compared.
	maxObjects = 250_000
	// maxDefinitions is the most objects whose Definitions are listed. That keeps a core busy for minutes.
	maxDefinitions = 100_000
	// MaxResponse is the size of the largest Catalog as JSON.
	MaxResponse = maxObjects * 256
)

var (
	errTooLarge = fmt.Errorf("the catalog has more than %d objects", maxObjects)
	errBehind   = errors.New("the server has not applied the primary's transactions yet")
)

// Object is a kind and a quoted name, such as table `shop`.`orders`.
type Object string

func (o Object) holdsRows() bool {
	return strings.HasPrefix(string(o), "table ") || strings.HasPrefix(string(o), "database ")
}

// Catalog has a hash of each object.
type Catalog map[Object]uint64

// listing is a catalog with what happened on its server meanwhile.
type listing struct {
	catalog Catalog
	// rows measures the cost.
	rows int
	// executed was read after the catalog.
	executed      gtid.Set
	before, after activity
}

// activity is the state of a server's DDL. A running statement may be visible before it has a GTID.
type activity struct {
	started uint64
	running bool
}

// queries return a kind, a schema, a name, and what to hash. They leave out all that two series print differently.
func (p Part) queries() []string {
	in := func(table, column string) string {
		// MariaDB lists any directory in its data directory as a schema with the prefix #mysql50#.
		return " FROM information_schema." + table + " WHERE CAST(" + column + " AS BINARY) NOT IN " +
			reserved.ServerSchemas().With(flavor.LocalDatabase).SQL() + " AND " + column + " NOT LIKE '#mysql50#%'"
	}
	if p == Definitions {
		return []string{
			"SELECT 'table', TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME, ORDINAL_POSITION, DATA_TYPE, IS_NULLABLE, CHARACTER_MAXIMUM_LENGTH, NUMERIC_SCALE" +
				in("COLUMNS", "TABLE_SCHEMA"),
			"SELECT 'table', TABLE_SCHEMA, TABLE_NAME, INDEX_NAME, SEQ_IN_INDEX, COLUMN_NAME, NON_UNIQUE" + in("STATISTICS", "TABLE_SCHEMA"),
			"SELECT 'table', EVENT_OBJECT_SCHEMA, EVENT_OBJECT_TABLE, TRIGGER_NAME" + in("TRIGGERS", "EVENT_OBJECT_SCHEMA"),
			"SELECT 'view', TABLE_SCHEMA, TABLE_NAME" + in("VIEWS", "TABLE_SCHEMA"),
		}
	}
	return []string{
		"SELECT 'database', SCHEMA_NAME, ''" + in("SCHEMATA", "SCHEMA_NAME"),
		"SELECT 'table', TABLE_SCHEMA, TABLE_NAME" + in("TABLES", "TABLE_SCHEMA"),
		"SELECT LOWER(ROUTINE_TYPE), ROUTINE_SCHEMA, ROUTINE_NAME" + in("ROUTINES", "ROUTINE_SCHEMA"),
		"SELECT 'event', EVENT_SCHEMA, EVENT_NAME" + in("EVENTS", "EVENT_SCHEMA"),
		// Each instance may repair or upgrade the built-in accounts by itself.
		`SELECT 'account', User, Host FROM mysql.user WHERE CAST(User AS BINARY) NOT IN ('root', 'mariadb.sys')` +
			` AND CAST(User AS BINARY) NOT LIKE 'cnmsql\_%' AND CAST(User AS BINARY) NOT LIKE 'mysql.%'`,
	}
}

// add includes a row of a query. The order of an object's rows does not matter.
func (c Catalog) add(row []sql.RawBytes) {
	kind, schema, name := string(row[0]), flavor.Identifier(string(row[1])), flavor.Identifier(string(row[2]))
	object := Object(kind + " " + schema + "." + name)
	switch kind {
	case "database":
		object = Object(kind + " " + schema)
	case "account":
		object = Object(kind + " " + schema + "@" + name)
	case "view":
		// The types of a view's columns are derived, and depend on the server's version.
		delete(c, Object("table "+schema+"."+name))
		return
	}
	h := fnv.New64a()
	for _, value := range row[3:] {
		_, _ = h.Write(value)
		_, _ = h.Write([]byte{0})
	}
	c[object] += h.Sum64()
}

// Server reads the instance's own server.
type Server struct {
	Dialect *flavor.Dialect
	// Open returns a new pool of an account that sees every object.
	Open func() *sql.DB
}

// list reads a part of the catalog. It fails with errBehind unless the server has executed after.
func (s Server) list(ctx context.Context, part Part, after gtid.Set) (l listing, err error) {
	db := s.Open()
	defer db.Close()
	conn, err := db.Conn(ctx)
	if err != nil {
		return l, err
	}
	defer sqlconn.Discard(conn)
	if _, err = conn.ExecContext(ctx, "SET SESSION lock_wait_timeout = 1, sql_select_limit = 18446744073709551615, sql_big_selects = 1"); err != nil {
		return l, err
	}
	if l.executed, err = s.executed(ctx, conn); err != nil {
		return l, err
	}
	if !l.executed.Contains(after) {
		return l, errBehind
	}
	if l.before, err = readActivity(ctx, conn); err != nil {
		return l, err
	}
	if err = l.read(ctx, conn, part); err != nil {
		return l, fmt.Errorf("listing the catalog's %s: %w", part, err)
	}
	if l.after, err = readActivity(ctx, conn); err != nil {
		return l, err
	}
	l.executed, err = s.executed(ctx, conn)
	return l, err
}

// skippedErrnos are the warnings by which a server says that it left out a locked table.
var skippedErrnos = []string{errno.Text(errno.LockWaitTimeout), errno.Text(errno.Deadlock), errno.Text(errno.TableSkipped)}

func (l *listing) read(ctx context.Context, conn *sql.Conn, part Part) error {
	l.catalog = Catalog{}
	for _, query := range part.queries() {
		err := sqlconn.Stream(ctx, conn, query, func(_ []string, row []sql.RawBytes) error {
			l.rows++
			if l.catalog.add(row); len(l.catalog) > maxObjects {
				return errTooLarge
			}
			return nil
		})
		if err != nil {
			return err
		}
		warnings, err := sqlconn.NamedRows(ctx, conn, "SHOW WARNINGS")
		if err != nil {
			return err
		}
		for _, w := range warnings {
			if slices.Contains(skippedErrnos, w["Code"]) {
				return errors.New(w["Message"])
			}
		}
	}
	return nil
}

func (s Server) executed(ctx context.Context, conn *sql.Conn) (gtid.Set, error) {
	var text string
	if err := conn.QueryRowContext(ctx, s.Dialect.Facts.Executed).Scan(&text); err != nil {
		return gtid.Set{}, fmt.Errorf("reading the executed GTIDs: %w", err)
	}
	return s.Dialect.ParseGTIDs(text)
}

var ddlCounter = regexp.MustCompile(`^Com_(create|drop|alter|rename)_`)

// readActivity counts first, so that a statement is either seen running, or has ended, or changes the next count.
func readActivity(ctx context.Context, conn *sql.Conn) (a activity, err error) {
	const counters = "SHOW GLOBAL STATUS LIKE 'Com_%'" // with WHERE, MariaDB waits for the grant lock
	err = sqlconn.Each(ctx, conn, counters, func(rows *sql.Rows) error {
		var name, value string // the pattern also matches Compression, which is no number
		if err := rows.Scan(&name, &value); err != nil || !ddlCounter.MatchString(name) || strings.Contains(name, "temporary") {
			return err
		}
		count, err := strconv.ParseUint(value, 10, 64)
		a.started += count
		return err
	})
	if err != nil {
		return a, fmt.Errorf("counting the DDL statements: %w", err)
	}
	running, err := processlist.Statements(ctx, conn)
	if err != nil {
		return a, fmt.Errorf("listing the running statements: %w", err)
	}
	a.running = slices.ContainsFunc(running, func(s processlist.Statement) bool { return isDDL(s.Head) })
	return a, nil
}

func isDDL(statement string) bool {
	r := sqltoken.Mode{}.Reader(statement)
	if r.Take("SET", "STATEMENT") {
		r.SkipPast("FOR")
	}
	return r.TakeAny("CREATE", "DROP", "ALTER", "RENAME") && !r.Take("TEMPORARY")
}
