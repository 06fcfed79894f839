package flashback

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// table is a changed table on one server.
type table struct {
	*changed
	columns []column
	// key identifies a row.
	key []column
	// staged has a row for each image. Its column n is twice the number of the change, plus one for the image after it.
	staged schema.Name
	// conflicting has a bit for each image of a row that has changed since.
	conflicting []uint64
}

// column is a column of a live table, at a position from 0.
type column struct {
	schema.Column
	logged   binlog.Column
	position int
	// definition is the type as the server prints it.
	definition string
}

// describe reads the live table. why is set if the changes cannot be undone there.
func (t *table) describe(ctx context.Context, s Session) (why string, err error) {
	kinds, err := s.Rows(ctx, "SELECT TABLE_TYPE, ENGINE FROM information_schema.TABLES WHERE "+t.name.Condition())
	if err != nil {
		return "", err
	}
	if len(kinds) == 0 {
		return "no longer exists", nil
	}
	if schema.TableKind(kinds[0][0]) != schema.KindTable || kinds[0][1] != "InnoDB" {
		return fmt.Sprintf("is no plain InnoDB table (%s, %s)", kinds[0][0], kinds[0][1]), nil
	}
	columns, err := s.Columns(ctx, t.name)
	if err != nil {
		return "", err
	}
	types, err := s.Rows(ctx, "SELECT COLUMN_TYPE FROM information_schema.COLUMNS WHERE "+t.name.Condition()+" ORDER BY ORDINAL_POSITION")
	if err != nil {
		return "", err
	}
	if len(columns) != len(t.logged.Columns) || len(types) != len(columns) {
		return "has other columns than the log shows, such as the hidden one of a UNIQUE key USING HASH", nil
	}
	for i, c := range columns {
		if t.lacking[i] && !c.Virtual && !c.Stored {
			return "is logged without some of its columns, because binlog_row_image was not FULL", nil
		}
		c.Virtual = c.Virtual || t.lacking[i]
		t.columns = append(t.columns, column{c, t.logged.Columns[i], i, types[i][0]})
	}
	if err := t.chooseKey(ctx, s); err != nil || t.key != nil {
		return "", err
	}
	return "has no primary key or NOT NULL unique key of whole columns, so its rows cannot be told apart", nil
}

// chooseKey sets key to the primary key, or else to a unique one that is as good.
func (t *table) chooseKey(ctx context.Context, s Session) error {
	parts, err := s.Rows(ctx, "SELECT INDEX_NAME, COLUMN_NAME, SUB_PART IS NULL AND NULLABLE = '' FROM information_schema.STATISTICS WHERE "+
		t.name.Condition()+" AND NON_UNIQUE = 0 ORDER BY INDEX_NAME <> 'PRIMARY', INDEX_NAME, SEQ_IN_INDEX")
	var key []column
	usable := true
	for i, part := range parts {
		c, found := t.column(part[1])
		key, usable = append(key, c), usable && found && part[2] == "1" && !c.Virtual
		if last := i+1 == len(parts) || parts[i+1][0] != part[0]; last && usable {
			t.key = key
			break
		} else if last {
			key, usable = nil, true
		}
	}
	return err
}

func (t *table) column(name string) (column, bool) {
	i := slices.IndexFunc(t.columns, func(c column) bool { return strings.EqualFold(c.Name, name) })
	if i < 0 {
		return column{}, false
	}
	return t.columns[i], true
}

// stored returns the columns that are staged. A generated one that the log lacks counts as virtual.
func (t *table) stored() []column {
	return slices.DeleteFunc(slices.Clone(t.columns), func(c column) bool { return c.Virtual })
}

// movesKey reports whether the update that was split last changes the key.
func (t *table) movesKey() bool {
	return slices.ContainsFunc(t.key, func(c column) bool { return t.differs(c.position) })
}

// name returns the column's name in the staged table.
func (c column) name() string { return "c" + strconv.Itoa(c.position) }

// numbers are the types that stage an ENUM or SET of each size. The server may print the labels inexactly.
var numbers = map[int]struct {
	definition string
	logged     binlog.ColumnType
}{
	1: {"tinyint", binlog.TypeTiny}, 2: {"smallint", binlog.TypeShort}, 3: {"mediumint", binlog.TypeInt24},
	4: {"int", binlog.TypeLong}, 8: {"bigint", binlog.TypeLongLong},
}

// staging returns the column's type in the staged table, in SQL and for a table map. Its values are logged as the live ones.
func (c column) staging() (string, binlog.Column) {
	logged := c.logged
	logged.Nullable = true
	switch {
	case logged.Labels() > 0:
		number := numbers[logged.Labels()]
		return number.definition + " unsigned", binlog.Column{Type: number.logged, Nullable: true}
	case logged.Type == binlog.TypeVector:
		logged.Type = binlog.TypeBlob
		return "longblob", logged
	case c.Collation != "":
		return c.definition + " COLLATE " + flavor.Identifier(c.Collation), logged
	}
	return c.definition, logged
}

// live returns the column of a live row with the type of the staged one.
func (c column) live(row string) string {
	if c.logged.Labels() > 0 {
		return "CAST(" + row + "." + c.Quoted() + " AS UNSIGNED)"
	}
	return row + "." + c.Quoted()
}

// identical returns the condition that two values of the column are the same. A collation would ignore case and spaces.
func (c column) identical(a, b string) string {
	byBytes := []binlog.ColumnType{binlog.TypeJSON, binlog.TypeGeometry, binlog.TypeVector}
	if c.Collation != "" && c.logged.Labels() == 0 || slices.Contains(byBytes, c.logged.Type) {
		return "CAST(" + a + " AS BINARY) <=> CAST(" + b + " AS BINARY)"
	}
	return a + " <=> " + b
}

// readable returns the staged column of a row as text for a message.
func (c column) readable(row string) string {
	if strings.HasSuffix(c.DataType, "binary") || c.DataType == "bit" {
		return "HEX(" + row + "." + c.name() + ")"
	}
	return "CONVERT(" + row + "." + c.name() + " USING utf8mb4)"
}

// join returns an expression for each column, with a separator between them.
func join(columns []column, separator string, expression func(column) string) string {
	all := make([]string, len(columns))
	for i, c := range columns {
		all[i] = expression(c)
	}
	return strings.Join(all, separator)
}

// keyNames lists the staged columns of the key.
func (t *table) keyNames() string { return join(t.key, ", ", column.name) }

// sameKey returns the condition that two staged rows have one key.
func (t *table) sameKey(a, b string) string {
	return join(t.key, " AND ", func(c column) string { return a + "." + c.name() + " = " + b + "." + c.name() })
}

// liveKey returns the condition that the live row l has the key of the staged row s.
func (t *table) liveKey() string {
	return join(t.key, " AND ", func(c column) string { return "l." + c.Quoted() + " = s." + c.name() })
}

// keyText returns the key of the staged row s as text.
func (t *table) keyText() string {
	return "CONCAT_WS(', ', " + join(t.key, ", ", func(c column) string { return c.readable("s") }) + ")"
}

// row names a row for a message.
func (t *table) row(key string) string {
	return fmt.Sprintf("%s (%s)", t.name, excerpt(key))
}
