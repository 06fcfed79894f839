package binlog

import (
	"bytes"
	"strings"
	"testing"
)

func FuzzEventBodiesStayInBounds(f *testing.F) {
	f.Add(strings.Repeat("\x00", 14) + "\x81\x01\x78\x9c\x4b\x04\x00\x00\x62\x00\x62")
	f.Add("\x01\x00\x00\x00" + strings.Repeat("\x01", 16))
	f.Fuzz(func(t *testing.T, text string) {
		body := []byte(text)
		if _, statement, _ := SplitQuery(body); !bytes.HasSuffix(body, statement) {
			t.Fatalf("got %+v", statement)
		}
		if _, statement, _ := SplitCompressedQuery(body, 64); len(statement) > 64 {
			t.Fatalf("got %+v", statement)
		}
		if set, err := decodeGTIDList(body); err == nil && !set.IsEmpty() && len(body) < 20 {
			t.Fatalf("got %+v", set)
		}
	})
}
