package wire

import (
	"bytes"
	"fmt"
)

// decoder reads the fields of a payload. Past its end, it returns zero values and remembers that.
type decoder struct {
	rest  []byte
	short bool
}

func (d *decoder) take(n int) []byte {
	if n < 0 || n > len(d.rest) {
		d.rest, d.short = nil, true
		return nil
	}
	field := d.rest[:n:n]
	d.rest = d.rest[n:]
	return field
}

// fixed reads a little-endian integer.
func (d *decoder) fixed(size int) (n uint64) {
	for i, b := range d.take(size) {
		n |= uint64(b) << (8 * i)
	}
	return n
}

// number reads a length-encoded integer.
func (d *decoder) number() uint64 {
	switch first := d.fixed(1); first {
	case 0xfc:
		return d.fixed(2)
	case 0xfd:
		return d.fixed(3)
	case 0xfe:
		return d.fixed(8)
	default:
		return first
	}
}

// text reads up to a NUL byte. As for a server, the end of the payload will do.
func (d *decoder) text() string {
	field, rest, _ := bytes.Cut(d.rest, []byte{0})
	d.rest = rest
	return string(field)
}

func (d *decoder) check(packet string) error {
	if d.short {
		return fmt.Errorf("%w: %s is truncated", ErrMalformed, packet)
	}
	return nil
}

func appendText(payload []byte, text string) []byte { return append(append(payload, text...), 0) }
