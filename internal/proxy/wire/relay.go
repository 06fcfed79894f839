package wire

import (
	"fmt"
	"io"
)

// Head is the beginning of a packet that is still unread.
type Head struct {
	// Length is that of the first frame.
	Length   int
	Sequence byte
	// Data has up to 1 KiB of the payload. It is valid until the next read, and changes to it are relayed.
	Data []byte
}

// Whole reports whether Data is the whole payload.
func (h Head) Whole() bool { return len(h.Data) == h.Length }

// Peek waits for the next packet.
func (c *Conn) Peek() (Head, error) {
	header, err := c.reader().Peek(headerSize)
	if err != nil {
		return Head{}, err
	}
	h := Head{Length: frameLength(header), Sequence: header[3]}
	start, err := c.in.Peek(headerSize + min(h.Length, headSize))
	h.Data = start[headerSize:]
	return h, err
}

// Edit changes or watches a packet while it is relayed. The zero value does neither.
type Edit struct {
	// Replace, if set, gets the first Prefix bytes, or the first frame if that is shorter, and returns what to send in
	// their place. Only a packet of one frame can change its length.
	Prefix  int
	Replace func(prefix []byte) []byte
	// Watch, if set, gets each further piece before it is sent. After an error, the receiver never has the whole packet.
	Watch func(piece []byte, last bool) error
}

// Relay copies the next packet in constant memory, and does not flush. If to is nil, it discards the packet.
func (c *Conn) Relay(to *Conn, e Edit) error {
	for {
		length, err := c.readHeader()
		if err != nil {
			return err
		}
		left := length
		if to != nil {
			if left, err = c.beginFrame(to, length, e); err != nil {
				return err
			}
		}
		last := length < MaxFrame
		if err := c.copyFrame(to, left, last, e); err != nil || last {
			return err
		}
		e.Replace = nil
	}
}

func (c *Conn) beginFrame(to *Conn, length int, e Edit) (left int, err error) {
	to.Sequence = c.Sequence - 1
	if length == 0 && e.Watch != nil { // the header alone completes the packet
		if err := e.Watch(nil, true); err != nil {
			return 0, err
		}
	}
	if e.Replace == nil {
		return length, to.writeHeader(length)
	}
	prefix := make([]byte, min(e.Prefix, length))
	if _, err := io.ReadFull(c.in, prefix); err != nil {
		return 0, err
	}
	left, prefix = length-len(prefix), e.Replace(prefix)
	edited := len(prefix) + left
	if edited != length && max(edited, length) >= MaxFrame {
		return 0, fmt.Errorf("%w: after a move, a statement of 16 MiB must bind its parameters again", ErrTooLarge)
	}
	if err := to.writeHeader(edited); err != nil {
		return 0, err
	}
	return left, to.write(prefix)
}

func (c *Conn) copyFrame(to *Conn, left int, last bool, e Edit) error {
	for left > 0 {
		if _, err := c.in.Peek(1); err != nil {
			return err
		}
		piece, _ := c.in.Peek(min(left, c.in.Buffered()))
		left -= len(piece)
		if e.Watch != nil {
			if err := e.Watch(piece, last && left == 0); err != nil {
				return err
			}
		}
		if to != nil {
			if err := to.write(piece); err != nil {
				return err
			}
		}
		_, _ = c.in.Discard(len(piece))
	}
	return nil
}
