package binlog

import (
	"bufio"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
)

// ErrDamaged marks content that the server cannot have written.
var ErrDamaged = errors.New("damaged")

// Reader reads the events of one file and verifies their checksums. It assumes no order of events, because in a relay
// log a transaction can span files and reconnects to the source.
type Reader struct {
	in *bufio.Reader
	// start and end are the offsets of the current event.
	start, end int64
	// checksummed is from the last format description event. A relay log has its own and those of the source.
	checksummed bool
	head        [EndProbeSize]byte
}

// NewReader reads a file from its beginning.
func NewReader(file io.Reader) *Reader { return &Reader{in: bufio.NewReaderSize(file, 256<<10)} }

// Encrypted reports whether MySQL has encrypted the file, which Next would report as damage. Call it before Next.
func (r *Reader) Encrypted() bool {
	const encryptedMagic = "\xfdbin"
	magic, _ := r.in.Peek(len(encryptedMagic))
	return string(magic) == encryptedMagic
}

// Start is the offset of the current event. After an error it is where the file stops being readable.
func (r *Reader) Start() int64 { return r.start }

// End is the offset after the current event.
func (r *Reader) End() int64 { return r.end }

// Checksummed reports whether the current event ends in a CRC-32.
func (r *Reader) Checksummed() bool { return r.checksummed }

// Next returns an event's header and its first EndProbeSize bytes, which are valid until the next call. The error is
// io.EOF at a clean end, ErrTruncated after an interrupted write, ErrDamaged, or that of the file.
func (r *Reader) Next() (Header, []byte, error) {
	if r.end == 0 {
		if err := r.magic(); err != nil {
			return Header{}, nil, err
		}
	}
	r.start = r.end
	raw, err := r.in.Peek(HeaderSize)
	if len(raw) == 0 {
		return Header{}, nil, err
	}
	if err != nil {
		return Header{}, nil, truncated(err)
	}
	h, err := ParseHeader(raw)
	if err != nil {
		return h, nil, r.unlessZeros(err)
	}
	head := r.head[:min(int64(h.Size), EndProbeSize)]
	if _, err := io.ReadFull(r.in, head); err != nil {
		return h, nil, truncated(err)
	}
	r.end += int64(h.Size)
	if h.Type != FormatDescriptionEvent {
		return h, head, r.finish(head, int64(h.Size))
	}
	if r.checksummed, err = Checksummed(head); err != nil {
		return h, nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return h, head, nil
}

func (r *Reader) magic() error {
	magic, err := r.in.Peek(len(Magic))
	if err != nil {
		return truncated(err)
	}
	if string(magic) != Magic {
		return r.unlessZeros(errors.New("not a relay log"))
	}
	r.end = int64(len(magic))
	_, err = r.in.Discard(len(magic))
	return err
}

// finish reads the rest of an event.
func (r *Reader) finish(head []byte, size int64) error {
	rest := size - int64(len(head))
	if !r.checksummed {
		_, err := pass(io.Discard, r.in, rest, nil)
		return err
	}
	// The CRC-32 of any data followed by its own little-endian CRC-32 is this constant.
	const residue = 0x2144df1c
	sum := crc32.ChecksumIEEE(head)
	if _, err := pass(io.Discard, r.in, rest, &sum); err != nil {
		return err
	}
	if sum != residue {
		return fmt.Errorf("%w: wrong checksum", ErrDamaged)
	}
	return nil
}

// unlessZeros classifies bytes that are no event. After a power loss, a file system may pad a file with zeros.
func (r *Reader) unlessZeros(cause error) error {
	for {
		b, err := r.in.ReadByte()
		if err != nil {
			return truncated(err)
		}
		if b != 0 {
			return fmt.Errorf("%w: %w", ErrDamaged, cause)
		}
	}
}
