package dump

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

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

func formOf(c column) literalForm {
	switch {
	case c.integer(), slices.Contains([]string{"decimal", "enum", "set", "bit", "year"}, c.dataType):
		return asNumber
	case strings.HasPrefix(c.charset, "utf8"), c.dataType == "json":
		return asUTF8
	case c.charset == "latin1", c.charset == "ascii",
		// Without quotes, the server would read the digits of a double as a decimal first.
		slices.Contains([]string{"float", "double", "date", "time", "datetime", "timestamp", "uuid", "inet4", "inet6"}, c.dataType):
		return asASCII
	}
	return asBytes
}

// stringEscapes maps bytes to the letter that follows the backslash. No literal has a line break.
var stringEscapes = [256]byte{0: '0', '\n': 'n', '\r': 'r', 0x1a: 'Z', '\\': '\\', '\'': '\''}

func appendLiteral(sql []byte, form literalForm, value []byte) []byte {
	switch {
	case value == nil:
		return append(sql, "NULL"...)
	case form == asNumber:
		return append(sql, value...)
	case form == asUTF8 && utf8.Valid(value), form == asASCII && !bytes.ContainsFunc(value, func(r rune) bool { return r >= utf8.RuneSelf }):
		sql = append(sql, '\'')
		start := 0
		for i, b := range value {
			if letter := stringEscapes[b]; letter != 0 {
				sql = append(append(sql, value[start:i]...), '\\', letter)
				start = i + 1
			}
		}
		return append(append(sql, value[start:]...), '\'')
	}
	return append(hex.AppendEncode(append(sql, "_binary x'"...), value), '\'')
}

// appendTypedJSON writes a document whose text does not show its types. MySQL rebuilds it. MariaDB, whose JSON is text,
// skips MySQL's version comment and reads its own. Both have only hexadecimal strings, so neither ends early.
func appendTypedJSON(sql, text, types []byte) (_ []byte, exact bool, err error) {
	expression, exact, err := rebuildJSON(text, types)
	return fmt.Appendf(sql, "/*!80000 %s *//*M! %s */", expression, textLiteral(string(text))), exact, err
}
