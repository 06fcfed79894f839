package format

import (
	"slices"
	"testing"
)

func FuzzAKeyHasOneMeaning(f *testing.F) {
	f.Add(PartKey("a", 1))
	f.Add(ChunkKey(Writer{Term: 1}, 2))
	f.Add(IndexKey(Writer{Term: 1}))
	f.Add(Need{ID: "a", BaseID: "b"}.Key())
	f.Fuzz(func(t *testing.T, text string) {
		_, _, part := ParsePartKey(text)
		_, _, chunk := ParseChunkKey(text)
		_, index := ParseIndexKey(text)
		_, dir := ParseChunkDir(text)
		_, need := ParseNeedKey(text)
		kinds := []bool{part, chunk, index, dir, need}
		if slices.Contains(kinds[slices.Index(kinds, true)+1:], true) {
			t.Fatalf("got %+v", kinds)
		}
	})
}
