// Package savedtext reads a file as editors and shells save it. After a byte order mark, it returns the rest as UTF-8.
// Without one, it returns the bytes unchanged, whatever their encoding.
package savedtext

import (
	"io"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Reader returns the text of a stream.
func Reader(in io.Reader) io.Reader {
	return transform.NewReader(in, unicode.BOMOverride(transform.Nop))
}

// String returns the text of a file's content.
func String(saved string) string {
	text, _, _ := transform.String(unicode.BOMOverride(transform.Nop), saved) // these decoders replace what is invalid
	return text
}

// Marked reports whether a file's content begins with a byte order mark.
func Marked(saved string) bool { return String(saved) != saved }

// MarkedFault is the predicate of a sentence about a Marked value that must be used byte for byte, with the remedy.
const MarkedFault = "begins with a byte order mark, which Windows puts before UTF-8 and UTF-16: save it as UTF-8 without one"
