package binlog

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"cnmsql.co/operator/internal/protocol"
)

// Magic begins every binary log and relay log file.
const Magic = "\xfebin"

// Sizes of the common event header and of the optional CRC-32 at the end of an event, in bytes.
const (
	HeaderSize   = 19
	ChecksumSize = 4
)

// EventType is the type code of an event.
type EventType byte

// The event types of MySQL 8.0 and later that this project distinguishes.
const (
	QueryEvent              EventType = 2
	StopEvent               EventType = 3
	RotateEvent             EventType = 4
	FormatDescriptionEvent  EventType = 15
	XIDEvent                EventType = 16
	TableMapEvent           EventType = 19
	RowsQueryEvent          EventType = 29
	WriteRowsEvent          EventType = 30
	UpdateRowsEvent         EventType = 31
	DeleteRowsEvent         EventType = 32
	GTIDEvent               EventType = 33
	AnonymousGTIDEvent      EventType = 34
	PreviousGTIDsEvent      EventType = 35
	XAPrepareEvent          EventType = 38
	PartialUpdateRowsEvent  EventType = 39
	TransactionPayloadEvent EventType = 40
	TaggedGTIDEvent         EventType = 42
)

// The event types that MariaDB adds, or uses where MySQL no longer does.
const (
	IntvarEvent                 EventType = 5
	RandEvent                   EventType = 13
	UserVarEvent                EventType = 14
	WriteRowsV1Event            EventType = 23
	UpdateRowsV1Event           EventType = 24
	DeleteRowsV1Event           EventType = 25
	AnnotateRowsEvent           EventType = 160
	CheckpointEvent             EventType = 161
	MariaDBGTIDEvent            EventType = 162
	GTIDListEvent               EventType = 163
	StartEncryptionEvent        EventType = 164
	QueryCompressedEvent        EventType = 165
	WriteRowsCompressedV1Event  EventType = 166
	UpdateRowsCompressedV1Event EventType = 167
	DeleteRowsCompressedV1Event EventType = 168
)

// IsGTID reports whether an event of this type begins a transaction that has a GTID.
func (t EventType) IsGTID() bool {
	return t == GTIDEvent || t == TaggedGTIDEvent || t == MariaDBGTIDEvent
}

// ErrTruncated reports input that ends inside an event or a transaction.
var ErrTruncated error = &protocol.Failure{Cause: protocol.CauseBinlogUnreadable, Message: "the binary log ends inside a transaction"}

// Header is the common header of an event.
type Header struct {
	// Timestamp is when the statement began, in Unix seconds.
	Timestamp uint32
	Type      EventType
	ServerID  uint32
	// Size counts the header, the body and the checksum. End is the offset after the event in its original file.
	Size, End uint32
	Flags     uint16
}

// ParseHeader decodes the first HeaderSize bytes of an event.
func ParseHeader(event []byte) (Header, error) {
	if len(event) < HeaderSize {
		return Header{}, ErrTruncated
	}
	le := binary.LittleEndian
	h := Header{
		Timestamp: le.Uint32(event), Type: EventType(event[typeOffset]), ServerID: le.Uint32(event[serverIDOffset:]),
		Size: le.Uint32(event[sizeOffset:]), End: le.Uint32(event[endOffset:]), Flags: le.Uint16(event[flagsOffset:]),
	}
	if h.Size < HeaderSize {
		return Header{}, tooShort(h)
	}
	return h, nil
}

// The offsets of the fields in a header.
const (
	typeOffset     = 4
	serverIDOffset = 5
	sizeOffset     = 9
	endOffset      = 13
	flagsOffset    = 17
)

const (
	// flagInUse is set in the format description event while the server has the file open. Its checksum excludes it.
	flagInUse = 1
	// minDescription is the header, the format version, the server version, the creation time, the header length, the
	// checksum algorithm and the checksum.
	minDescription = HeaderSize + 2 + 50 + 4 + 1 + 1 + ChecksumSize
)

// Checksummed reports whether the events under a format description event end in a CRC-32.
func Checksummed(description []byte) (bool, error) {
	h, err := ParseHeader(description)
	if err != nil || h.Type != FormatDescriptionEvent || int64(h.Size) != int64(len(description)) || h.Size < minDescription {
		return false, malformed("the format description event is missing or incomplete")
	}
	if version := binary.LittleEndian.Uint16(description[HeaderSize:]); version != 4 {
		return false, malformed("the format version is %d, expected 4", version)
	}
	switch algorithm := description[len(description)-ChecksumSize-1]; algorithm {
	case 0:
		return false, nil
	case 1:
		return true, nil
	default:
		return false, malformed("checksum algorithm %d is unknown", algorithm)
	}
}

// body returns a whole event without its header and checksum, which it verifies.
func body(event []byte, checksummed bool) ([]byte, error) {
	if !checksummed {
		return event[HeaderSize:], nil
	}
	end := len(event) - ChecksumSize
	if end < HeaderSize || crc32.ChecksumIEEE(event[:end]) != binary.LittleEndian.Uint32(event[end:]) {
		return nil, badChecksum(EventType(event[typeOffset]))
	}
	return event[HeaderSize:end], nil
}

// pass moves n bytes from in to w and adds them to sum, if there is one. It returns how many it has moved.
func pass(w io.Writer, in *bufio.Reader, n int64, sum *uint32) (done int64, _ error) {
	for done < n {
		b, err := in.Peek(int(min(n-done, int64(max(in.Buffered(), 1)))))
		if err != nil {
			return done, truncated(err)
		}
		if sum != nil {
			*sum = crc32.Update(*sum, crc32.IEEETable, b)
		}
		_, err = w.Write(b)
		if _, discardErr := in.Discard(len(b)); err != nil || discardErr != nil {
			return done, errors.Join(err, discardErr)
		}
		done += int64(len(b))
	}
	return done, nil
}

func tooShort(h Header) error {
	return malformed("an event of type %d has only %d bytes", h.Type, h.Size)
}

func badChecksum(t EventType) error { return malformed("an event of type %d has a wrong checksum", t) }

func malformed(format string, args ...any) error {
	return protocol.Failf(protocol.CauseBinlogUnreadable, "malformed binary log: %s", fmt.Sprintf(format, args...))
}

// truncated turns the end of the input into ErrTruncated.
func truncated(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return ErrTruncated
	}
	return err
}
