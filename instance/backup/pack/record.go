package pack

import (
	"crypto/sha256"
	"encoding/binary"
	"math"
	"path/filepath"
	"slices"

	"cnmsql.co/operator/internal/protocol"
)

const (
	// PartSize is the most that a part holds, in bytes.
	PartSize = 16 << 20
	// PageSize is the unit in which a differential backup compares files. It need not be the server's.
	PageSize = 16 << 10
	// workers is how many parts are in memory at a time.
	workers = 4
	// headerSize covers kind (1), path length (2), file size (8), offset (8) and data length (4), all big-endian. The path
	// and the data follow.
	headerSize = 23
)

type kind byte

const (
	kindDirectory kind = 'd'
	kindFile      kind = 'f' // once for each file
	kindData      kind = 'r'
	kindSame      kind = 's' // a range that is as in the base; no data follows
	kindSum       kind = 'c' // the file's SHA-256
	kindHashes    kind = 'h' // the SHA-256 of consecutive pages from the offset on
)

type record struct {
	kind                 kind
	path                 string
	size, offset, length int64
	// sum is the data of a kindSum that is about to be packed.
	sum []byte
}

// dataSize is the number of bytes that follow the header.
func (r record) dataSize() int64 {
	if r.kind == kindSame {
		return 0
	}
	return r.length
}

func (r record) encodedSize() int64 { return headerSize + int64(len(r.path)) + r.dataSize() }

// end is the offset in the file at which the record's range ends.
func (r record) end() int64 {
	if r.kind == kindHashes {
		return r.offset + r.length/sha256.Size*PageSize
	}
	return r.offset + r.length
}

func (r record) appendHeader(b []byte) []byte {
	b = append(b, byte(r.kind))
	b = binary.BigEndian.AppendUint16(b, uint16(len(r.path)))
	b = binary.BigEndian.AppendUint64(b, uint64(r.size))
	b = binary.BigEndian.AppendUint64(b, uint64(r.offset))
	b = binary.BigEndian.AppendUint32(b, uint32(r.length))
	return append(b, r.path...)
}

// cutRecord decodes and checks the first record of b.
func cutRecord(b []byte) (r record, data, rest []byte, err error) {
	if len(b) < headerSize {
		return r, nil, nil, damaged("a record is truncated")
	}
	pathEnd := headerSize + int64(binary.BigEndian.Uint16(b[1:]))
	size, offset, length := binary.BigEndian.Uint64(b[3:]), binary.BigEndian.Uint64(b[11:]), binary.BigEndian.Uint32(b[19:])
	r = record{kind: kind(b[0]), size: int64(size), offset: int64(offset), length: int64(length)}
	end := pathEnd + r.dataSize()
	if end > int64(len(b)) {
		return r, nil, nil, damaged("a record is truncated")
	}
	r.path = string(b[headerSize:pathEnd])
	isRange := r.kind != kindSum && r.kind != kindHashes
	switch {
	case !slices.Contains([]kind{kindDirectory, kindFile, kindData, kindSame, kindSum, kindHashes}, r.kind):
		err = protocol.Failf(protocol.CauseUnknownFormat, "a record has the unknown type %d; restore it with the operator version that wrote it", r.kind)
	case !filepath.IsLocal(r.path):
		err = damaged("the path %.200q leaves the data directory", r.path)
	case size > math.MaxInt64 || offset > size || isRange && uint64(length) > size-offset:
		err = damaged("a range lies outside the file %.200q", r.path)
	}
	return r, b[pathEnd:end], b[end:], err
}

func damaged(format string, args ...any) error {
	return protocol.Failf(protocol.CauseObjectDamaged, format, args...)
}
