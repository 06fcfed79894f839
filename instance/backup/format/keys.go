package format

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// The largest content of one object, in bytes before compression.
const (
	MaxPart  = 33 << 20
	MaxChunk = 16 << 20
)

// Keys and prefixes within an archive.
const (
	InfoKey      = "archive.json"
	ExpiredKey   = "expired.json"
	BasePrefix   = "base/"
	BinlogPrefix = "binlog/"
	IndexPrefix  = "index/"
)

// BaseDir is the prefix of a base backup's objects.
func BaseDir(id string) string { return BasePrefix + id + "/" }

// ManifestKey is the key of a base backup's manifest.
func ManifestKey(id string) string { return BaseDir(id) + "manifest.json" }

// PartKey is the key of part n of a base backup.
func PartKey(id string, n int) string { return fmt.Sprintf("%s%06d.part", BaseDir(id), n) }

// ParsePartKey is the inverse of PartKey.
func ParsePartKey(key string) (id string, n int, ok bool) {
	id, name, _ := strings.Cut(strings.TrimPrefix(key, BasePrefix), "/")
	n = int(parseNumber(strings.TrimSuffix(name, ".part")))
	return id, n, PartKey(id, n) == key
}

// ChunkKey is the key of a writer's chunk n.
func ChunkKey(w Writer, n int64) string { return fmt.Sprintf("%s%s/%010d.chunk", BinlogPrefix, w, n) }

// ChunkDir is the prefix of a writer's chunks.
func ChunkDir(w Writer) string { return BinlogPrefix + w.String() + "/" }

// IndexKey is the key of a writer's index.
func IndexKey(w Writer) string { return IndexPrefix + w.String() + ".json" }

// ParseIndexKey is the inverse of IndexKey.
func ParseIndexKey(key string) (Writer, bool) {
	w := parseWriter(strings.TrimSuffix(strings.TrimPrefix(key, IndexPrefix), ".json"))
	return w, IndexKey(w) == key
}

// ParseChunkDir reads the writer from the directory of its chunks.
func ParseChunkDir(key string) (Writer, bool) {
	w := parseWriter(strings.TrimSuffix(strings.TrimPrefix(key, BinlogPrefix), "/"))
	return w, ChunkDir(w) == key
}

// ParseChunkKey is the inverse of ChunkKey.
func ParseChunkKey(key string) (Writer, int64, bool) {
	dir, name, _ := strings.Cut(strings.TrimPrefix(key, BinlogPrefix), "/")
	w, n := parseWriter(dir), parseNumber(strings.TrimSuffix(name, ".chunk"))
	return w, n, ChunkKey(w, n) == key
}

func parseWriter(text string) Writer {
	term, generation, _ := strings.Cut(text, "-")
	return Writer{Term: parseNumber(term), Generation: parseNumber(generation)}
}

// parseNumber gives 0 for other text. Callers compare the key that they rebuild from the result.
func parseNumber(text string) int64 {
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}

func (w Writer) String() string { return fmt.Sprintf("%d-%d", w.Term, w.Generation) }

// Compare orders writers by term first, because generations restart when a Cluster's status is lost.
func (w Writer) Compare(other Writer) int {
	return cmp.Or(cmp.Compare(w.Term, other.Term), cmp.Compare(w.Generation, other.Generation))
}
