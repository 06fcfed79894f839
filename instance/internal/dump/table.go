package dump

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/internal/replicacluster/hosted"
	"cnmsql.co/operator/internal/sqltoken"
	"cnmsql.co/operator/internal/systemschema"
)

// systemSchemas belong to the server, and are not copied.
var systemSchemas = systemschema.Server().With(systemschema.LostAndFound).SQL()

// userTables selects the tables that are always copied, and anyTables those that may be.
var (
	userTables = "TABLE_SCHEMA NOT IN " + systemSchemas
	anyTables  = "(" + userTables + " OR " + hosted.AddedTables() + ")"
)

// Name is the name of a table or another object in a schema.
type Name struct{ Schema, Name string }

// String returns the quoted name.
func (n Name) String() string { return flavor.Identifier(n.Schema) + "." + flavor.Identifier(n.Name) }

// tableKind is information_schema.TABLES.TABLE_TYPE.
type tableKind string

const (
	kindTable    tableKind = "BASE TABLE"
	kindSequence tableKind = "SEQUENCE"
)

type table struct {
	Name
	kind   tableKind
	engine string
	// rows and bytes are the server's estimates.
	rows, bytes int64
	create      string
	columns     []column
	// key has the columns of the primary key if the table can be read in chunks by it.
	key []column
	// mysql57: the server is MySQL 5.7.
	mysql57 bool

	// prepare sets the following. exact is the statement that creates a copy.
	exact string
	// settings reproduce its generated values.
	settings rowSettings
	// inexact is why no copy would be exact, as a predicate, or empty.
	inexact string
	// doubt is why a copy may not be exact. It is only a warning, because the copy may well be.
	doubt string
}

type column struct {
	name, dataType, charset, collation string
	virtual, stored, autoIncrement     bool
	// lossyLabels: an ENUM or SET has a label that SHOW CREATE TABLE may have replaced with a question mark.
	lossyLabels bool
}

func (c column) quoted() string { return flavor.Identifier(c.name) }

func (c column) integer() bool {
	return slices.Contains([]string{"tinyint", "smallint", "mediumint", "int", "bigint"}, c.dataType)
}

func (c column) text() bool { return c.dataType == "char" || c.dataType == "varchar" }

func (c column) timestamp() bool { return c.dataType == "timestamp" }

func (t *table) column(name string) (column, bool) {
	if i := slices.IndexFunc(t.columns, func(c column) bool { return c.name == name }); i >= 0 {
		return t.columns[i], true
	}
	return column{}, false
}

// transactional reports whether a snapshot covers the table's rows.
func (t *table) transactional() bool { return t.engine == "InnoDB" && t.kind != kindSequence }

// readTables returns all tables and sequences, sorted by name. With providers, that includes a hosted service's InnoDB
// tables. No snapshot covers its other ones, and the user cannot convert them.
func readTables(ctx context.Context, s *session, providers bool) ([]*table, error) {
	return readSomeTables(ctx, s, providers, func(Name) bool { return true })
}

// readSomeTables is readTables for the tables that want accepts.
func readSomeTables(ctx context.Context, s *session, providers bool, want func(Name) bool) ([]*table, error) {
	which := userTables
	if providers {
		which += " OR ENGINE = 'InnoDB' AND " + hosted.AddedTables()
	}
	rows, err := s.rows(ctx, "SELECT TABLE_SCHEMA, TABLE_NAME, TABLE_TYPE, ENGINE, TABLE_ROWS, DATA_LENGTH FROM information_schema.TABLES"+
		" WHERE TABLE_TYPE NOT IN ('VIEW', 'TEMPORARY') AND ("+which+")")
	if err != nil {
		return nil, fmt.Errorf("listing the tables: %w", err)
	}
	rows = slices.DeleteFunc(rows, func(r []string) bool { return !want(Name{r[0], r[1]}) })
	columns, err := readColumns(ctx, s)
	if err != nil {
		return nil, err
	}
	keys, err := readKeys(ctx, s, columns)
	if err != nil {
		return nil, err
	}
	tables := make([]*table, len(rows))
	for i, r := range rows {
		t := &table{Name: Name{r[0], r[1]}, kind: tableKind(r[2]), engine: r[3], mysql57: s.isMySQL57()}
		t.rows, _ = strconv.ParseInt(r[4], 10, 64)
		t.bytes, _ = strconv.ParseInt(r[5], 10, 64)
		t.columns = columns[t.Name]
		if t.kind == kindTable {
			t.key = keys[t.Name]
		}
		// The SELECT waits for DDL that is already queued for the table, and fails unless every column is readable.
		if err = s.exec(ctx, "SELECT * FROM "+t.String()+" LIMIT 0"); err == nil {
			t.create, err = t.showCreate(ctx, s)
		}
		if err != nil {
			return nil, fmt.Errorf("reading the definition of %s: %w", t, asSchemaChange(err))
		}
		tables[i] = t
	}
	slices.SortFunc(tables, func(a, b *table) int { return strings.Compare(a.String(), b.String()) })
	return tables, nil
}

func (t *table) showCreate(ctx context.Context, s *session) (string, error) {
	what := "TABLE "
	if t.kind == kindSequence {
		what = "SEQUENCE "
	}
	row, err := s.row(ctx, "SHOW CREATE "+what+t.String())
	if err != nil {
		return "", err
	}
	return t.escapeForeignKeys(ctx, s, row[1])
}

var autoIncrement = sqltoken.MustCompile(`(?m)^(\).*?) AUTO_INCREMENT=\d+`)

// withoutCounter removes the parts of a table's definition that change without DDL.
func withoutCounter(create string) string {
	return autoIncrement.Replace(withoutLocalTimes(create), func(m []string) string { return m[1] })
}

func readColumns(ctx context.Context, s *session) (map[Name][]column, error) {
	rows, err := s.rows(ctx, "SELECT TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME, DATA_TYPE, CHARACTER_SET_NAME, COLLATION_NAME, EXTRA,"+
		" LOCATE('?', COLUMN_TYPE) > 0"+
		" FROM information_schema.COLUMNS WHERE "+anyTables+" ORDER BY ORDINAL_POSITION")
	if err != nil {
		return nil, fmt.Errorf("listing the columns: %w", err)
	}
	columns := map[Name][]column{}
	for _, r := range rows {
		name := Name{r[0], r[1]}
		if s.isMySQL57() && r[5] == "binary" { // 8.0 reports no collation for a binary ENUM or SET.
			r[5] = ""
		}
		columns[name] = append(columns[name], column{
			name: r[2], dataType: strings.ToLower(r[3]), charset: r[4], collation: strings.Replace(r[5], "utf8_", "utf8mb3_", 1),
			virtual: strings.Contains(r[6], "VIRTUAL GENERATED"), stored: strings.Contains(r[6], "STORED GENERATED"), lossyLabels: r[7] == "1",
			autoIncrement: strings.Contains(r[6], "auto_increment"),
		})
	}
	return columns, nil
}

// readKeys returns the primary keys that consist of whole integers and strings in ascending order.
func readKeys(ctx context.Context, s *session, columns map[Name][]column) (map[Name][]column, error) {
	rows, err := s.rows(ctx, "SELECT TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME, SUB_PART IS NULL AND COLLATION = 'A' FROM information_schema.STATISTICS"+
		" WHERE INDEX_NAME = 'PRIMARY' AND "+anyTables+" ORDER BY SEQ_IN_INDEX")
	if err != nil {
		return nil, fmt.Errorf("listing the primary keys: %w", err)
	}
	keys, unusable := map[Name][]column{}, map[Name]bool{}
	for _, r := range rows {
		name := Name{r[0], r[1]}
		var c column
		if i := slices.IndexFunc(columns[name], func(c column) bool { return c.name == r[2] }); i >= 0 {
			c = columns[name][i]
		}
		if r[3] != "1" || !c.integer() && !c.text() && c.dataType != "binary" && c.dataType != "varbinary" {
			unusable[name] = true
		}
		keys[name] = append(keys[name], c)
	}
	for name := range unusable {
		delete(keys, name)
	}
	return keys, nil
}
