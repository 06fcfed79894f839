package binlog

import (
	"errors"
	"io"
	"slices"
)

// Event is the event that a Walker is at. It is valid until the visit returns.
type Event struct {
	Header
	body   io.LimitedReader
	buffer *[]byte
}

// Body reads at most limit bytes of what lies between the header and the checksum. Call it once.
func (e *Event) Body(limit int) ([]byte, error) {
	n := int(min(int64(limit), e.body.N))
	*e.buffer = slices.Grow((*e.buffer)[:0], n)[:n]
	_, err := io.ReadFull(&e.body, *e.buffer)
	return *e.buffer, incomplete(err)
}

// Walker visits the events of transactions that a Scanner has found to be whole. It verifies no checksums, and input
// that ends inside an event is malformed, not ErrTruncated. The zero value is ready for use.
type Walker struct {
	payloads payloads
	header   [HeaderSize]byte
	buffer   []byte
}

// Walk visits the events up to the end of in, or until visit returns an error. A compressed transaction is one
// TransactionPayloadEvent.
func (w *Walker) Walk(in io.Reader, checksummed bool, visit func(*Event) error) error {
	var trailer int64
	if checksummed {
		trailer = ChecksumSize
	}
	e := &Event{body: io.LimitedReader{R: in}, buffer: &w.buffer}
	for {
		_, err := io.ReadFull(in, w.header[:])
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return incomplete(err)
		}
		if e.Header, err = ParseHeader(w.header[:]); err != nil {
			return err
		}
		if e.body.N = int64(e.Size) - HeaderSize - trailer; e.body.N < 0 {
			return tooShort(e.Header)
		}
		if err := visit(e); err != nil {
			return err
		}
		if _, err := io.CopyN(io.Discard, in, e.body.N+trailer); err != nil {
			return incomplete(err)
		}
	}
}

// WalkDecompressed is Walk with the events of a compressed transaction in place of its TransactionPayloadEvent. The
// server nests no payloads, so an inner one stays closed. The caller must close the Walker.
func (w *Walker) WalkDecompressed(in io.Reader, checksummed bool, visit func(*Event) error) error {
	return w.Walk(in, checksummed, func(e *Event) error {
		if e.Type != TransactionPayloadEvent {
			return visit(e)
		}
		events, err := w.payloads.open(&e.body)
		if err != nil {
			return incomplete(err)
		}
		return w.Walk(events, false, visit)
	})
}

// Close releases the memory for decompression. The Walker must not be used afterwards.
func (w *Walker) Close() { w.payloads.close() }

// incomplete turns the end of the input into an error of its content.
func incomplete(err error) error {
	if errors.Is(truncated(err), ErrTruncated) {
		return malformed("an event extends beyond its transaction")
	}
	return err
}
