// Package termtext escapes the characters that a terminal would interpret instead of showing them.
//
// The escapes have JSON's form, so a JSON document keeps its value.
package termtext

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// Writer escapes control characters other than newline and tab, bidirectional controls and invalid UTF-8. It is safe for
// concurrent use.
type Writer struct {
	out io.Writer
	mu  sync.Mutex
	// partial is the start of a character that the next write may complete.
	partial []byte
}

// NewWriter returns a Writer to out.
func NewWriter(out io.Writer) *Writer { return &Writer{out: out} }

// Write implements io.Writer.
func (w *Writer) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	rest, text := slices.Concat(w.partial, p), make([]byte, 0, len(p))
	for utf8.FullRune(rest) {
		r, n := utf8.DecodeRune(rest)
		switch {
		case r == utf8.RuneError && n == 1:
			text = fmt.Appendf(text, `\x%02x`, rest[0])
		case r != '\n' && r != '\t' && unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp):
			text = fmt.Appendf(text, `\u%04x`, r)
		default:
			text = append(text, rest[:n]...)
		}
		rest = rest[n:]
	}
	w.partial = rest
	if _, err := w.out.Write(text); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Escape returns a text as a Writer writes it.
func Escape(text string) string {
	var b strings.Builder
	_, _ = io.WriteString(NewWriter(&b), text) // a Builder never fails
	return b.String()
}

// Unfiltered returns the destination of a Writer, or else w. It is for the program's own escape sequences, and for data.
func Unfiltered(w io.Writer) io.Writer {
	if filter, ok := w.(*Writer); ok {
		return filter.out
	}
	return w
}
