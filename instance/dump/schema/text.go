package schema

import (
	"encoding/hex"
	"fmt"
	"strings"

	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// ListItems returns the text of each match in a list.
func ListItems(item sqltoken.Pattern, list string) (items []string) {
	for _, m := range item.FindAll(list) {
		items = append(items, m[0])
	}
	return items
}

// ColumnLine captures the start of a column's line, its name and its definition.
var ColumnLine = sqltoken.MustCompile(`(\n  (` + sqltoken.AnyName + `) )(.*)`)

// AnyString matches a string literal.
var AnyString = sqltoken.MustCompile(sqltoken.AnyString)

// OneName matches a quoted identifier.
var OneName = sqltoken.MustCompile(sqltoken.AnyName)

// Unquote returns the value of a quoted identifier or string.
func Unquote(name string) string { return sqltoken.Mode{}.First(name).Value() }

// AnyDefault matches the default in the definition of a column.
var AnyDefault = sqltoken.MustCompile(`(\n  (` + sqltoken.AnyName + `) .*?) DEFAULT (.*)`)

// TextLiteral returns a utf8mb4 literal that no session setting affects.
func TextLiteral(text string) string { return fmt.Sprintf("_utf8mb4 x'%x'", text) }

// AppendBinary appends a hexadecimal literal of the binary character set.
func AppendBinary(sql, value []byte) []byte {
	return append(hex.AppendEncode(append(sql, "_binary x'"...), value), '\'')
}

// TableCharset captures a table's DEFAULT CHARSET clause and its character set.
var TableCharset = sqltoken.MustCompile(`\n\).*?( DEFAULT CHARSET=(\w+)(?: COLLATE[= ]\w+)?)`)

// SplitDefiner reads user@host. A role has no host.
func SplitDefiner(definer string) (user, host string) {
	if at := strings.LastIndexByte(definer, '@'); at >= 0 {
		return definer[:at], definer[at+1:]
	}
	return definer, ""
}
