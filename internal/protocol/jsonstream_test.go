package protocol

import (
	"errors"
	"io"
	"strings"
	"testing"
)

func TestTheLimitIsForEachMessage(t *testing.T) {
	for tail, want := range map[string]error{"": io.EOF, "[1,2,3,4,5]": ErrMessageTooLarge, "          [1]": ErrMessageTooLarge} {
		d := NewStreamDecoder(strings.NewReader(strings.Repeat("[1,2]\n", 100)+tail), 8)
		for range 100 {
			if err := d.Decode(new([]int)); err != nil {
				t.Fatal(err)
			}
		}
		if err := d.Decode(new([]int)); !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", tail, err, want)
		}
	}
}
