package binlog

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"errors"
	"io"

	"github.com/klauspost/compress/zstd"
)

// maxPayloadWindow is what the highest binlog_transaction_compression_level_zstd needs.
const maxPayloadWindow = 128 << 20

// payloads opens compressed transactions, one at a time. The zero value is ready for use.
type payloads struct{ zstd *zstd.Decoder }

// open takes the body of a TransactionPayloadEvent and returns the events in it, which have no checksums.
func (p *payloads) open(body io.Reader) (io.Reader, error) {
	const compressionZstd, compressionNone = 0, 255
	switch compression, err := readCompression(body, compressionNone); {
	case err != nil:
		return nil, err
	case compression == compressionNone:
		return body, nil
	case compression != compressionZstd:
		return nil, errors.New("a transaction uses an unknown compression")
	}
	if p.zstd == nil {
		var err error
		if p.zstd, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxPayloadWindow)); err != nil {
			return nil, err
		}
	}
	return p.zstd, p.zstd.Reset(body)
}

// close releases the memory of the last transaction. open must not be called afterwards.
func (p *payloads) close() {
	if p.zstd != nil {
		p.zstd.Close()
	}
}

// readCompression reads the fields that precede the payload.
func readCompression(body io.Reader, unset uint64) (uint64, error) {
	const endField, compressionField = 0, 2
	for compression := unset; ; {
		field, err := readPacked(body)
		if err != nil || field == endField {
			return compression, err
		}
		length, err := readPacked(body)
		if err == nil && field == compressionField {
			compression, err = readPacked(body)
		} else if err == nil {
			_, err = io.CopyN(io.Discard, body, int64(length))
		}
		if err != nil {
			return 0, err
		}
	}
}

// readPacked reads a length-encoded integer.
func readPacked(in io.Reader) (uint64, error) {
	var b [8]byte
	if _, err := io.ReadFull(in, b[:1]); err != nil || b[0] < 252 {
		return uint64(b[0]), err
	}
	size := [...]int{2, 3, 8, 8}[b[0]-252]
	_, err := io.ReadFull(in, b[:size])
	return binary.LittleEndian.Uint64(b[:]), err
}

// SplitCompressedQuery is SplitQuery for MariaDB's QueryCompressedEvent, whose statement is a length, with its size in
// the first byte, and zlib data. It returns at most limit bytes of the statement. The body may be cut at that limit too.
func SplitCompressedQuery(body []byte, limit int) (database, statement []byte, err error) {
	const lengthSizeMask = 7
	database, packed, ok := SplitQuery(body)
	if !ok || len(packed) == 0 || len(packed) <= int(packed[0]&lengthSizeMask) {
		return nil, nil, malformed("a compressed Query event is shorter than its fields")
	}
	in, err := zlib.NewReader(bytes.NewReader(packed[1+packed[0]&lengthSizeMask:]))
	if err != nil {
		return nil, nil, err
	}
	statement, err = io.ReadAll(io.LimitReader(in, int64(limit)))
	if err != nil && len(body) < limit {
		return nil, nil, err
	}
	return database, statement, nil
}
