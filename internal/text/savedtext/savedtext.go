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
