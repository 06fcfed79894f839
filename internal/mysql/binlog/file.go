package binlog

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"io"
	"slices"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// maxPreambleEvent bounds the format description event and the Previous_gtids event.
const maxPreambleEvent = 8 << 20

// Preamble is what precedes the first transaction of a binary log file.
type Preamble struct {
	// Description is the format description event as the closed file has it, even while the file is active.
	Description []byte
	// Previous is the set of transactions in all earlier files, purged ones included. On MariaDB it is a position.
	Previous gtid.Set
	// Size is the offset from which a Scanner reads.
	Size int64
}

// ReadPreamble reads the beginning of a binary log file, and nothing beyond it.
func ReadPreamble(file io.Reader) (Preamble, error) {
	magic := make([]byte, len(Magic))
	if _, err := io.ReadFull(file, magic); err != nil {
		return Preamble{}, truncated(err)
	}
	if string(magic) != Magic {
		return Preamble{}, malformed("the file is encrypted or is not a binary log: binlog_encryption must be OFF")
	}
	description, err := readEvent(file, FormatDescriptionEvent)
	if err != nil {
		return Preamble{}, err
	}
	description[flagsOffset] &^= flagInUse
	checksummed, err := Checksummed(description)
	if err == nil {
		_, err = body(description, checksummed)
	}
	if err != nil {
		return Preamble{}, err
	}
	kind, decode := PreviousGTIDsEvent, decodeSet
	if IsMariaDB(description) {
		kind, decode = GTIDListEvent, decodeGTIDList
	}
	event, err := readEvent(file, kind)
	if err != nil {
		return Preamble{}, err
	}
	encoded, err := body(event, checksummed)
	if err != nil {
		return Preamble{}, err
	}
	previous, err := decode(encoded)
	return Preamble{Description: description, Previous: previous, Size: int64(len(Magic) + len(description) + len(event))}, err
}

func readEvent(file io.Reader, want EventType) ([]byte, error) {
	var event bytes.Buffer
	if _, err := io.CopyN(&event, file, HeaderSize); err != nil {
		return nil, truncated(err)
	}
	h, err := ParseHeader(event.Bytes())
	if err != nil {
		return nil, err
	}
	if h.Type == StartEncryptionEvent {
		return nil, errEncrypted
	}
	if h.Type != want || h.Size > maxPreambleEvent {
		return nil, malformed("expected an event of type %d, got type %d with %d bytes", want, h.Type, h.Size)
	}
	if _, err := io.CopyN(&event, file, int64(h.Size)-HeaderSize); err != nil {
		return nil, truncated(err)
	}
	return event.Bytes(), nil
}

// NewPreamble begins a file with the source's format description event. MySQL rejects a log with GTIDs but
// without a Previous_gtids event, so it gets an empty one.
func NewPreamble(description []byte) ([]byte, error) {
	if IsMariaDB(description) {
		return slices.Concat([]byte(Magic), description), nil
	}
	checksummed, err := Checksummed(description)
	if err != nil {
		return nil, err
	}
	const emptySet, ignorable = 8, 0x80
	event := make([]byte, HeaderSize+emptySet)
	size := len(event)
	if checksummed {
		size += ChecksumSize
	}
	copy(event, description[:sizeOffset]) // time and server_id
	event[typeOffset] = byte(PreviousGTIDsEvent)
	binary.LittleEndian.PutUint32(event[sizeOffset:], uint32(size))
	binary.LittleEndian.PutUint32(event[endOffset:], uint32(len(Magic)+len(description)+size))
	binary.LittleEndian.PutUint16(event[flagsOffset:], ignorable)
	if checksummed {
		event = binary.LittleEndian.AppendUint32(event, crc32.ChecksumIEEE(event))
	}
	return slices.Concat([]byte(Magic), description, event), nil
}
