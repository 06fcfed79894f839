package errant

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
)

// columns returns one row image of an event.
func columns(e *replication.RowsEvent, image int) (out []Column) {
	names := e.Table.ColumnNameString()
	for n, value := range e.Rows[image] {
		if slices.Contains(e.SkippedColumns[image], n) {
			continue
		}
		c := Column{Name: fmt.Sprint("@", n+1), Value: literal(value)}
		if n < len(names) {
			c.Name = names[n]
		}
		if len(e.Table.SignednessBitmap) == 0 {
			c.Value += ifUnsigned(c.Value, e.Table.ColumnType[n])
		}
		out = append(out, c)
	}
	return out
}

// literal formats one of the library's untyped values.
func literal(value any) string {
	switch v := value.(type) {
	case nil:
		return "NULL"
	case string:
		return quote(v)
	case []byte:
		return quote(string(v))
	}
	return fmt.Sprint(value)
}

var escapes = strings.NewReplacer(`\`, `\\`, `'`, `\'`, "\n", `\n`, "\r", `\r`, "\t", `\t`)

// quote uses hexadecimal for anything but printable UTF-8.
func quote(value string) string {
	text := escapes.Replace(value)
	if !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl) {
		return fmt.Sprintf("x'%x'", value)
	}
	return "'" + text + "'"
}

var integerBits = map[byte]int{
	mysql.MYSQL_TYPE_TINY: 8, mysql.MYSQL_TYPE_SHORT: 16, mysql.MYSQL_TYPE_INT24: 24, mysql.MYSQL_TYPE_LONG: 32, mysql.MYSQL_TYPE_LONGLONG: 64,
}

// ifUnsigned is the other reading of a negative integer. By default MariaDB does not log which columns are unsigned.
func ifUnsigned(value string, columnType byte) string {
	bits, integer := integerBits[columnType]
	digits, negative := strings.CutPrefix(value, "-")
	if !integer || !negative {
		return ""
	}
	magnitude, _ := strconv.ParseUint(digits, 10, 64) // It was formatted from an integer.
	return fmt.Sprintf(" (%d if unsigned)", uint64(1)<<bits-magnitude)
}
