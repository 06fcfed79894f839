package store_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestLevelOneIsUsedOnlyWhereItCostsNoSpace(t *testing.T) {
	const size = 4<<20 + 1
	r := rand.New(rand.NewPCG(1, 2))
	var hashes, text []byte
	for len(hashes) < size {
		hashes = fmt.Appendf(hashes, "%016x%016x%016x%016x%40s", r.Uint64(), r.Uint64(), r.Uint64(), r.Uint64(), "")
	}
	words := make([][]byte, 2000)
	for i := range words {
		for range 4 {
			words[i] = append(words[i], byte(r.Uint32()))
		}
	}
	for len(text) < size {
		text = append(append(text, words[r.IntN(len(words))]...), ' ')
	}
	for name, test := range map[string]struct {
		plain []byte
		fast  bool
	}{
		"hashes":            {hashes, true},
		"text":              {text, false},
		"text after hashes": {slices.Concat(hashes[:size/8], text), false},
	} {
		c := codec(t, "")
		stored, err := c.Encode(nil, test.plain)
		must(t, err)
		fast, err := c.EncodeFast(nil, test.plain)
		must(t, err)
		if bytes.Equal(stored, fast) != test.fast || len(stored) > len(fast) {
			t.Errorf("%s: stored %d bytes, and level 1 gives %d; want level 1: %t", name, len(stored), len(fast), test.fast)
		}
		if got, err := c.Decode(nil, stored, len(test.plain)); err != nil || !bytes.Equal(got, test.plain) {
			t.Errorf("%s does not decode: %v", name, err)
		}
	}
}
