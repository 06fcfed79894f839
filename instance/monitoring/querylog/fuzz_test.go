package querylog

import (
	"bytes"
	"testing"
)

func FuzzAHeaderDoesNotDependOnItsStatement(f *testing.F) {
	f.Add([]byte(executed("SELECT 1")))
	f.Fuzz(func(t *testing.T, text []byte) {
		h := headerAt(text)
		if again := headerAt(h); !bytes.Equal(again, h) || h.end() < h.start() || bannerAt(text) > len(text) {
			t.Fatalf("got %q, then %q", h, again)
		}
	})
}
