package relaylog

import (
	"bufio"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"cnmsql.co/operator/instance/internal/binlog"
)

var (
	// errTorn marks a write that a crash interrupted. It was never flushed, so it was never acknowledged.
	errTorn = errors.New("the file ends inside an event")
	// errDamaged marks content that the server cannot have written.
	errDamaged = errors.New("damaged")
)

// events reads the events of one relay log file and verifies their checksums.
type events struct {
	in *bufio.Reader
	// start and end are the offsets of the current event.
	start, end int64
	// checksummed is from the last format description event. A relay log has its own and those of the source.
	checksummed bool
	head        [binlog.EndProbeSize]byte
}

func newEvents(file io.Reader) *events { return &events{in: bufio.NewReaderSize(file, 256<<10)} }

// next returns an event's header and its first binlog.EndProbeSize bytes, which are valid until the next call. It
// returns io.EOF at a clean end.
func (e *events) next() (binlog.Header, []byte, error) {
	if e.end == 0 {
		if err := e.magic(); err != nil {
			return binlog.Header{}, nil, err
		}
	}
	e.start = e.end
	raw, err := e.in.Peek(binlog.HeaderSize)
	if len(raw) == 0 {
		return binlog.Header{}, nil, err
	}
	if err != nil {
		return binlog.Header{}, nil, torn(err)
	}
	h, err := binlog.ParseHeader(raw)
	if err != nil {
		return h, nil, e.unlessZeros(err)
	}
	head := e.head[:min(int64(h.Size), binlog.EndProbeSize)]
	if _, err := io.ReadFull(e.in, head); err != nil {
		return h, nil, torn(err)
	}
	e.end += int64(h.Size)
	if h.Type != binlog.FormatDescriptionEvent {
		return h, head, e.finish(head, int64(h.Size))
	}
	if e.checksummed, err = binlog.Checksummed(head); err != nil {
		return h, nil, fmt.Errorf("%w: %w", errDamaged, err)
	}
	return h, head, nil
}

func (e *events) magic() error {
	magic, err := e.in.Peek(len(binlog.Magic))
	if err != nil {
		return torn(err)
	}
	if string(magic) != binlog.Magic {
		return e.unlessZeros(errors.New("not a relay log"))
	}
	e.end = int64(len(magic))
	_, err = e.in.Discard(len(magic))
	return err
}

// finish reads the rest of an event.
func (e *events) finish(head []byte, size int64) error {
	rest := size - int64(len(head))
	if !e.checksummed {
		_, err := io.CopyN(io.Discard, e.in, rest)
		return torn(err)
	}
	// The CRC-32 of any data followed by its own little-endian CRC-32 is this constant.
	const residue = 0x2144df1c
	sum := crc32.ChecksumIEEE(head)
	for rest > 0 {
		b, err := e.in.Peek(int(min(rest, int64(e.in.Size()))))
		if err != nil {
			return torn(err)
		}
		sum, rest = crc32.Update(sum, crc32.IEEETable, b), rest-int64(len(b))
		if _, err := e.in.Discard(len(b)); err != nil {
			return err
		}
	}
	if sum != residue {
		return fmt.Errorf("%w: wrong checksum", errDamaged)
	}
	return nil
}

// unlessZeros classifies bytes that are no event. After a power loss, a file system may pad a file with zeros.
func (e *events) unlessZeros(cause error) error {
	for {
		b, err := e.in.ReadByte()
		if err != nil {
			return torn(err)
		}
		if b != 0 {
			return fmt.Errorf("%w: %w", errDamaged, cause)
		}
	}
}

func torn(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errTorn
	}
	return err
}
