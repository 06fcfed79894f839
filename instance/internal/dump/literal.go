package dump

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// valueSyntax is how an INSERT statement writes values other than NULL.
type valueSyntax interface {
	appendValue(sql []byte, f *field, value []byte) []byte
	// appendJSON writes a document whose text does not show its types. expression is from rebuildJSON.
	appendJSON(sql []byte, expression string, text []byte) []byte
}

// binarySyntax is for a server of the source's flavor. It converts binary strings, as LOAD DATA does in a copy.
type binarySyntax struct{}

func (binarySyntax) appendValue(sql []byte, f *field, value []byte) []byte {
	before, after, _ := strings.Cut(f.store, storeAsIs)
	return append(appendBinary(append(sql, before...), value), after...)
}

func (binarySyntax) appendJSON(sql []byte, expression string, _ []byte) []byte {
	return append(sql, expression...)
}

func appendBinary(sql, value []byte) []byte {
	return append(hex.AppendEncode(append(sql, "_binary x'"...), value), '\'')
}

// scriptSyntax is for the script of a logical backup, which users read and both flavors load.
type scriptSyntax struct{}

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

func (scriptSyntax) appendValue(sql []byte, f *field, value []byte) []byte {
	switch form := f.form; {
	case form == asNumber:
		return append(sql, value...)
	case form == asUTF8 && utf8.Valid(value), form == asASCII && !bytes.ContainsFunc(value, func(r rune) bool { return r >= utf8.RuneSelf }):
		return append(appendEscaped(append(sql, '\''), value, &stringEscapes), '\'')
	}
	return appendBinary(sql, value)
}

// appendJSON writes the document twice. MySQL rebuilds it. MariaDB, whose JSON is text, skips MySQL's version comment
// and reads its own. Both have only hexadecimal strings, so neither ends early.
func (scriptSyntax) appendJSON(sql []byte, expression string, text []byte) []byte {
	return fmt.Appendf(sql, "/*!80000 %s *//*M! %s */", expression, textLiteral(string(text)))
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
