// Package savedtest saves a text as editors and shells do.
package savedtest

import (
	"encoding/binary"
	"strings"
	"unicode/utf16"
)

// Forms returns the files that must read as text, by the way that they were saved.
func Forms(text string) map[string]string {
	windows := strings.ReplaceAll(text, "\n", "\r\n")
	return map[string]string{
		"a byte order mark": "\ufeff" + text, "CRLF": windows, "trailing blank lines": text + "\r\n\r\n\n",
		"UTF-16LE": UTF16(binary.LittleEndian, windows), "UTF-16BE": UTF16(binary.BigEndian, text),
	}
}

// UTF16 encodes a text after a byte order mark.
func UTF16(order binary.AppendByteOrder, text string) string {
	var saved []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		saved = order.AppendUint16(saved, unit)
	}
	return string(saved)
}
