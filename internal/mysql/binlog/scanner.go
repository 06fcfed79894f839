package binlog

import (
	"bufio"
	"encoding/binary"
	"io"
	"math"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// bufferSize is the read buffer. It also bounds a GTID event.
const bufferSize = 64 << 10

// unknownEnd is the end of a transaction that does not state its length.
const unknownEnd = math.MaxInt64

// Transaction is what a GTID event states about its transaction.
type Transaction struct {
	// GTID holds exactly one transaction. On MariaDB it is the position after the transaction.
	GTID gtid.Set
	// Commit is original_commit_timestamp. On MariaDB it is the second in which the committing statement began.
	Commit time.Time
	// Length is the size of all its events, the GTID event included, in bytes. It is 0 on MariaDB, which does not log it.
	Length int64
	// LastCommitted and SequenceNumber are the logical clock, which restarts with each file.
	LastCommitted, SequenceNumber int64
}

// Scanner reads one transaction after another. After an error it returns the same error for every call.
type Scanner struct {
	in          *bufio.Reader
	checksummed bool
	// The current transaction is [start, end) of the input, which has been read up to at.
	start, at, end int64
	// group is the current MariaDB transaction. end is unknownEnd until its last event is reached.
	group MariaDBGTID
	err   error
}

// NewScanner reads whole transactions, such as concatenated chunk bodies or a file from Preamble.Size on. description
// is the format description event of the file that they came from.
func NewScanner(events io.Reader, description []byte) (*Scanner, error) {
	checksummed, err := Checksummed(description)
	if err != nil {
		return nil, err
	}
	return &Scanner{in: bufio.NewReaderSize(events, bufferSize), checksummed: checksummed}, nil
}

// Offset is where the current transaction begins in the input.
func (s *Scanner) Offset() int64 { return s.start }

// Skip passes over the rest of the current transaction and returns where it ends in the input.
func (s *Scanner) Skip() (end int64, err error) {
	if s.err == nil {
		s.err = s.skip()
	}
	return s.at, s.err
}

func (s *Scanner) skip() error {
	for s.end == unknownEnd {
		if err := s.copyEvent(io.Discard); err != nil {
			return err
		}
	}
	return s.copy(io.Discard, s.end-s.at, nil)
}

// Next skips the rest of the current transaction and decodes the GTID event of the next. It returns io.EOF at a clean
// end. It passes over the Rotate or Stop event that ends a file, and over MariaDB's checkpoints and GTID lists.
func (s *Scanner) Next() (Transaction, error) {
	if s.err != nil {
		return Transaction{}, s.err
	}
	t, err := s.next()
	s.err = err
	return t, err
}

func (s *Scanner) next() (Transaction, error) {
	for {
		if err := s.skip(); err != nil {
			return Transaction{}, err
		}
		s.start = s.at
		if _, err := s.in.Peek(1); err != nil {
			return Transaction{}, err
		}
		h, err := s.header()
		if err != nil {
			return Transaction{}, err
		}
		switch h.Type {
		case RotateEvent, StopEvent:
			s.end = s.at + int64(h.Size)
		case CheckpointEvent, GTIDListEvent:
			s.end = s.at + int64(h.Size)
			if err := s.copyEvent(io.Discard); err != nil {
				return Transaction{}, err
			}
		case GTIDEvent, TaggedGTIDEvent, MariaDBGTIDEvent:
			return s.begin(h)
		case StartEncryptionEvent:
			return Transaction{}, errEncrypted
		case AnonymousGTIDEvent:
			return Transaction{}, malformed("a transaction has no GTID: gtid_mode must stay ON")
		default:
			return Transaction{}, malformed("an event of type %d is outside any transaction", h.Type)
		}
	}
}

// begin decodes the GTID event and leaves it in the buffer for WriteTo.
func (s *Scanner) begin(h Header) (Transaction, error) {
	if h.Size > bufferSize {
		return Transaction{}, malformed("a GTID event has %d bytes", h.Size)
	}
	event, err := s.in.Peek(int(h.Size))
	if err != nil {
		return Transaction{}, truncated(err)
	}
	if h.Type == MariaDBGTIDEvent {
		s.group, err = ParseMariaDBGTID(event, s.checksummed)
		s.end = unknownEnd
		return Transaction{GTID: s.group.Position, Commit: time.Unix(int64(h.Timestamp), 0).UTC()}, err
	}
	fields, err := body(event, s.checksummed)
	if err != nil {
		return Transaction{}, err
	}
	t, err := decodeGTID(h, fields)
	if s.end = s.at + t.Length; s.end < s.at || s.end == unknownEnd {
		return Transaction{}, malformed("a transaction has %d bytes", t.Length)
	}
	return t, err
}

// WriteTo copies the events of the current transaction and verifies their checksums. After an error, w may have
// received a part of them.
func (s *Scanner) WriteTo(w io.Writer) (int64, error) {
	from := s.at
	for s.err == nil && s.at < s.end {
		s.err = s.copyEvent(w)
	}
	return s.at - from, s.err
}

func (s *Scanner) copyEvent(w io.Writer) error {
	h, err := s.header()
	if err != nil {
		return err
	}
	size := int64(h.Size)
	if size > s.end-s.at || s.at > s.start && (h.Type == GTIDEvent || h.Type == TaggedGTIDEvent) {
		return malformed("the events of a transaction do not match its transaction_length")
	}
	if s.end == unknownEnd && s.at > s.start {
		if err := s.findEnd(h); err != nil {
			return err
		}
	}
	if !s.checksummed {
		return s.copy(w, size, nil)
	}
	var sum uint32
	if err := s.copy(w, size-ChecksumSize, &sum); err != nil {
		return err
	}
	stored, err := s.in.Peek(ChecksumSize)
	if err != nil {
		return truncated(err)
	}
	if binary.LittleEndian.Uint32(stored) != sum {
		return badChecksum(h.Type)
	}
	return s.copy(w, ChecksumSize, nil)
}

// findEnd sets end if the next event is the last of the current MariaDB transaction.
func (s *Scanner) findEnd(h Header) error {
	if h.Type == MariaDBGTIDEvent || h.Type == RotateEvent || h.Type == StopEvent {
		return malformed("transaction %s has no last event", s.group.Position)
	}
	head, err := s.in.Peek(int(min(h.Size, EndProbeSize)))
	if err != nil {
		return truncated(err)
	}
	if s.group.EndsWith(head, s.checksummed) {
		s.end = s.at + int64(h.Size)
	}
	return nil
}

func (s *Scanner) header() (Header, error) {
	b, err := s.in.Peek(HeaderSize)
	if err != nil {
		return Header{}, truncated(err)
	}
	return ParseHeader(b)
}

func (s *Scanner) copy(w io.Writer, n int64, sum *uint32) error {
	done, err := pass(w, s.in, n, sum)
	s.at += done
	return err
}
