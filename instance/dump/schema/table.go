package schema

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/reserved"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/replicacluster/hosted"
)

// SystemSchemas belong to the server, and are not copied.
var SystemSchemas = reserved.ServerSchemas().With(reserved.LostAndFound).SQL()

// UserTables selects the tables that are always copied, and anyTables those that may be.
var (
	UserTables = "TABLE_SCHEMA NOT IN " + SystemSchemas
	anyTables  = "(" + UserTables + " OR " + hosted.AddedTables() + ")"
)

// Name is the name of a table or another object in a schema.
type Name struct{ Schema, Name string }

// String returns the quoted name.
func (n Name) String() string { return flavor.Identifier(n.Schema) + "." + flavor.Identifier(n.Name) }

// Condition selects the table in information_schema.
func (n Name) Condition() string {
	return "TABLE_SCHEMA = " + flavor.Quote(n.Schema) + " AND TABLE_NAME = " + flavor.Quote(n.Name)
}

// TableKind is information_schema.TABLES.TABLE_TYPE.
type TableKind string

// The kinds that can be copied.
const (
	KindTable    TableKind = "BASE TABLE"
	KindSequence TableKind = "SEQUENCE"
)

// Table is the definition of a table or a sequence.
type Table struct {
	Name
	Kind   TableKind
	Engine string
	// Rows and Bytes are the server's estimates.
	Rows, Bytes int64
	Create      string
	Columns     []Column
	// Key has the columns of the primary key if the table can be read in chunks by it.
	Key []Column
	// MySQL57: the server is MySQL 5.7.
	MySQL57 bool

	// rows.Prepare sets the following. Exact is the statement that creates a copy.
	Exact string
	// Settings reproduce its generated values.
	Settings RowSettings
	// Inexact is why no copy would be exact, as a predicate, or empty.
	Inexact string
	// Doubt is why a copy may not be exact. It is only a warning, because the copy may well be.
	Doubt string
}

// Column is a column of a Table.
type Column struct {
	Name, DataType, Charset, Collation string
	Virtual, Stored, AutoIncrement     bool
	// LossyLabels: an ENUM or SET has a label that SHOW CREATE TABLE may have replaced with a question mark.
	LossyLabels bool
}

// Quoted returns the quoted name.
func (c Column) Quoted() string { return flavor.Identifier(c.Name) }

// Integer reports whether the type is an integer of any size.
func (c Column) Integer() bool {
	return slices.Contains([]string{"tinyint", "smallint", "mediumint", "int", "bigint"}, c.DataType)
}

// Text reports whether the type is CHAR or VARCHAR.
func (c Column) Text() bool { return c.DataType == "char" || c.DataType == "varchar" }

// Timestamp reports whether the type is TIMESTAMP.
func (c Column) Timestamp() bool { return c.DataType == "timestamp" }

// Column finds a column by its exact name.
func (t *Table) Column(name string) (Column, bool) {
	if i := slices.IndexFunc(t.Columns, func(c Column) bool { return c.Name == name }); i >= 0 {
		return t.Columns[i], true
	}
	return Column{}, false
}

// Transactional reports whether a snapshot covers the table's rows.
func (t *Table) Transactional() bool { return t.Engine == "InnoDB" && t.Kind != KindSequence }

// ReadTables returns all tables and sequences, sorted by name. With providers, that includes a hosted service's InnoDB
// tables. No snapshot covers its other ones, and the user cannot convert them.
func ReadTables(ctx context.Context, s *session.Conn, providers bool) ([]*Table, error) {
	return ReadSomeTables(ctx, s, providers, func(Name) bool { return true })
}

// ReadSomeTables is readTables for the tables that want accepts.
func ReadSomeTables(ctx context.Context, s *session.Conn, providers bool, want func(Name) bool) ([]*Table, error) {
	which := UserTables
	if providers {
		which += " OR ENGINE = 'InnoDB' AND " + hosted.AddedTables()
	}
	rows, err := s.Rows(ctx, "SELECT TABLE_SCHEMA, TABLE_NAME, TABLE_TYPE, ENGINE, TABLE_ROWS, DATA_LENGTH FROM information_schema.TABLES"+
		" WHERE TABLE_TYPE NOT IN ('VIEW', 'TEMPORARY') AND ("+which+")")
	if err != nil {
		return nil, fmt.Errorf("listing the tables: %w", err)
	}
	rows = slices.DeleteFunc(rows, func(r []string) bool { return !want(Name{r[0], r[1]}) })
	columns, err := ReadColumns(ctx, s)
	if err != nil {
		return nil, err
	}
	keys, err := readKeys(ctx, s, columns)
	if err != nil {
		return nil, err
	}
	tables := make([]*Table, len(rows))
	for i, r := range rows {
		t := &Table{Name: Name{r[0], r[1]}, Kind: TableKind(r[2]), Engine: r[3], MySQL57: s.IsMySQL57()}
		t.Rows, _ = strconv.ParseInt(r[4], 10, 64)
		t.Bytes, _ = strconv.ParseInt(r[5], 10, 64)
		t.Columns = columns[t.Name]
		if t.Kind == KindTable {
			t.Key = keys[t.Name]
		}
		// The SELECT waits for DDL that is already queued for the table, and fails unless every column is readable.
		if err = s.Exec(ctx, "SELECT * FROM "+t.String()+" LIMIT 0"); err == nil {
			t.Create, err = t.ShowCreate(ctx, s)
		}
		if err != nil {
			return nil, fmt.Errorf("reading the definition of %s: %w", t, AsSchemaChange(err))
		}
		tables[i] = t
	}
	slices.SortFunc(tables, func(a, b *Table) int { return strings.Compare(a.String(), b.String()) })
	return tables, nil
}

// ShowCreate returns the server's definition, with the names in its foreign keys escaped.
func (t *Table) ShowCreate(ctx context.Context, s *session.Conn) (string, error) {
	what := "TABLE "
	if t.Kind == KindSequence {
		what = "SEQUENCE "
	}
	row, err := s.Row(ctx, "SHOW CREATE "+what+t.String())
	if err != nil {
		return "", err
	}
	return t.escapeForeignKeys(ctx, s, row[1])
}

var autoIncrement = sqltoken.MustCompile(`(?m)^(\).*?) AUTO_INCREMENT=\d+`)

// WithoutCounter removes the parts of a table's definition that change without DDL.
func WithoutCounter(create string) string {
	return autoIncrement.Replace(withoutLocalTimes(create), func(m []string) string { return m[1] })
}

// ReadColumns returns the columns of every table that may be copied, in their order.
func ReadColumns(ctx context.Context, s *session.Conn) (map[Name][]Column, error) {
	return readColumns(ctx, s, anyTables)
}

// ColumnsOf returns the columns of one table, in their order.
func ColumnsOf(ctx context.Context, s *session.Conn, table Name) ([]Column, error) {
	found, err := readColumns(ctx, s, table.Condition())
	// With lower_case_table_names, the server may spell the name differently.
	return slices.Concat(slices.Collect(maps.Values(found))...), err
}

func readColumns(ctx context.Context, s *session.Conn, condition string) (map[Name][]Column, error) {
	rows, err := s.Rows(ctx, "SELECT TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME, DATA_TYPE, CHARACTER_SET_NAME, COLLATION_NAME, EXTRA,"+
		" LOCATE('?', COLUMN_TYPE) > 0"+
		" FROM information_schema.COLUMNS WHERE "+condition+" ORDER BY ORDINAL_POSITION")
	if err != nil {
		return nil, fmt.Errorf("listing the columns: %w", err)
	}
	columns := map[Name][]Column{}
	for _, r := range rows {
		name := Name{r[0], r[1]}
		if s.IsMySQL57() && r[5] == "binary" { // 8.0 reports no collation for a binary ENUM or SET.
			r[5] = ""
		}
		columns[name] = append(columns[name], Column{
			Name: r[2], DataType: strings.ToLower(r[3]), Charset: r[4], Collation: strings.Replace(r[5], "utf8_", "utf8mb3_", 1),
			Virtual: strings.Contains(r[6], "VIRTUAL GENERATED"), Stored: strings.Contains(r[6], "STORED GENERATED"), LossyLabels: r[7] == "1",
			AutoIncrement: strings.Contains(r[6], "auto_increment"),
		})
	}
	return columns, nil
}

// readKeys returns the primary keys that consist of whole integers and strings in ascending order.
func readKeys(ctx context.Context, s *session.Conn, columns map[Name][]Column) (map[Name][]Column, error) {
	rows, err := s.Rows(ctx, "SELECT TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME, SUB_PART IS NULL AND COLLATION = 'A' FROM information_schema.STATISTICS"+
		" WHERE INDEX_NAME = 'PRIMARY' AND "+anyTables+" ORDER BY SEQ_IN_INDEX")
	if err != nil {
		return nil, fmt.Errorf("listing the primary keys: %w", err)
	}
	keys, unusable := map[Name][]Column{}, map[Name]bool{}
	for _, r := range rows {
		name := Name{r[0], r[1]}
		var c Column
		if i := slices.IndexFunc(columns[name], func(c Column) bool { return c.Name == r[2] }); i >= 0 {
			c = columns[name][i]
		}
		if r[3] != "1" || !c.Integer() && !c.Text() && c.DataType != "binary" && c.DataType != "varbinary" {
			unusable[name] = true
		}
		keys[name] = append(keys[name], c)
	}
	for name := range unusable {
		delete(keys, name)
	}
	return keys, nil
}

// ErrSchemaChanged means that DDL ran while the server was read. A later attempt can succeed.
var ErrSchemaChanged = errors.New("the schema changed while it was read; pause schema changes and try again")

// AsSchemaChange adds ErrSchemaChanged to the error of reading an object that was dropped or rebuilt since it was listed.
func AsSchemaChange(err error) error {
	if sqlconn.HasErrno(err, errno.NoSuchTable, errno.UnknownDatabase, errno.UnknownColumn, errno.UnknownEvent,
		errno.DefinitionChanged, errno.NoSuchRoutine, errno.NoSuchTrigger) {
		return fmt.Errorf("%w (%w)", ErrSchemaChanged, err)
	}
	return err
}
