package rows

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"cnmsql.co/operator/instance/dump/schema"
)

// ValueSyntax is how an INSERT statement writes values other than NULL.
type ValueSyntax interface {
	AppendValue(sql []byte, f *Field, value []byte) []byte
	// appendJSON writes a document whose text does not show its types. expression is from rebuildJSON.
	appendJSON(sql []byte, expression string, text []byte) []byte
}

// BinarySyntax is for a server of the source's flavor. It converts binary strings, as LOAD DATA does in a copy.
type BinarySyntax struct{}

// AppendValue appends a value as a hexadecimal literal.
func (BinarySyntax) AppendValue(sql []byte, f *Field, value []byte) []byte {
	before, after, _ := strings.Cut(f.Store, storeAsIs)
	return append(schema.AppendBinary(append(sql, before...), value), after...)
}

func (BinarySyntax) appendJSON(sql []byte, expression string, _ []byte) []byte {
	return append(sql, expression...)
}

// ScriptSyntax is for the script of a logical backup, which users read and both flavors load.
type ScriptSyntax struct{}

// literalForm is how the values of a column are written in a script, whose character set is utf8mb4.
type literalForm int

const (
	// asBytes is hexadecimal, which holds any bytes of any character set.
	asBytes literalForm = iota
	asNumber
	// asUTF8 and asASCII are quoted strings. A value that is not valid in that encoding is written asBytes.
	asUTF8
	asASCII
)

func formOf(c schema.Column) literalForm {
	switch {
	case c.Integer(), slices.Contains([]string{"decimal", "enum", "set", "bit", "year"}, c.DataType):
		return asNumber
	case strings.HasPrefix(c.Charset, "utf8"), c.DataType == "json":
		return asUTF8
	case c.Charset == "latin1", c.Charset == "ascii",
		// Without quotes, the server would read the digits of a double as a decimal first.
		slices.Contains([]string{"float", "double", "date", "time", "datetime", "timestamp", "uuid", "inet4", "inet6"}, c.DataType):
		return asASCII
	}
	return asBytes
}

// stringEscapes maps bytes to the letter that follows the backslash. No literal has a line break.
var stringEscapes = [256]byte{0: '0', '\n': 'n', '\r': 'r', 0x1a: 'Z', '\\': '\\', '\'': '\''}

// AppendValue appends a value as a literal of a script.
func (ScriptSyntax) AppendValue(sql []byte, f *Field, value []byte) []byte {
	switch form := f.form; {
	case form == asNumber:
		return append(sql, value...)
	case form == asUTF8 && utf8.Valid(value), form == asASCII && !bytes.ContainsFunc(value, func(r rune) bool { return r >= utf8.RuneSelf }):
		return append(appendEscaped(append(sql, '\''), value, &stringEscapes), '\'')
	}
	return schema.AppendBinary(sql, value)
}

// appendJSON writes the document twice. MySQL rebuilds it. MariaDB, whose JSON is text, skips MySQL's version comment
// and reads its own. Both have only hexadecimal strings, so neither ends early.
func (ScriptSyntax) appendJSON(sql []byte, expression string, text []byte) []byte {
	return fmt.Appendf(sql, "/*!80000 %s *//*M! %s */", expression, schema.TextLiteral(string(text)))
}

// appendEscaped writes a backslash and a letter for each byte that escapes has a letter for.
func appendEscaped(data, value []byte, escapes *[256]byte) []byte {
	start := 0
	for i, b := range value {
		if letter := escapes[b]; letter != 0 {
			data = append(append(data, value[start:i]...), '\\', letter)
			start = i + 1
		}
	}
	return append(data, value[start:]...)
}
