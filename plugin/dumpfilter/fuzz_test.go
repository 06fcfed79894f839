package dumpfilter

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

func FuzzTheOutputDoesNotDependOnReadSizes(f *testing.F) {
	f.Add("USE mysql;\nDROP TABLE user;\nUSE shop;\nINSERT INTO t VALUES (1);\n")
	o := Options{Skipping: func(string, int) {}}
	f.Fuzz(func(t *testing.T, text string) {
		whole, err := io.ReadAll(New(strings.NewReader(text), o))
		pieces, other := io.ReadAll(iotest.OneByteReader(New(iotest.OneByteReader(strings.NewReader(text)), o)))
		if !bytes.Equal(whole, pieces) || (err == nil) != (other == nil) {
			t.Fatalf("got %+v, %+v, %+v, %+v", string(whole), err, string(pieces), other)
		}
	})
}
