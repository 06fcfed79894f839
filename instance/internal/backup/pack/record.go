package pack

import (
	"encoding/binary"
	"math"
	"path/filepath"

	"cnmsql.co/operator/instance/protocol"
)

const (
	// PartSize is the most that a part holds, in bytes.
	PartSize = 16 << 20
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
)

type record struct {
	kind                 kind
	path                 string
	size, offset, length int64
}

func (r record) encodedSize() int64 { return headerSize + int64(len(r.path)) + r.length }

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
	end := pathEnd + int64(length)
	if end > int64(len(b)) {
		return r, nil, nil, damaged("a record is truncated")
	}
	r = record{kind: kind(b[0]), path: string(b[headerSize:pathEnd]), size: int64(size), offset: int64(offset), length: int64(length)}
	switch {
	case r.kind != kindDirectory && r.kind != kindFile && r.kind != kindData:
		err = protocol.Failf(protocol.CauseUnknownFormat, "a record has the unknown type %d; restore it with the operator version that wrote it", r.kind)
	case !filepath.IsLocal(r.path):
		err = damaged("the path %.200q leaves the data directory", r.path)
	case size > math.MaxInt64 || offset > size || uint64(length) > size-offset:
		err = damaged("a range lies outside the file %.200q", r.path)
	}
	return r, b[pathEnd:end], b[end:], err
}

func damaged(format string, args ...any) error {
	return protocol.Failf(protocol.CauseObjectDamaged, format, args...)
}
