// Package packet reads the field types that the client protocol and binary log events share. It is pure.
package packet

import (
	"bytes"
	"encoding/binary"
	"math"
)

// Decoder reads the fields of a payload. Past its end, it returns zero values and sets Short.
type Decoder struct {
	// Rest is what has not been read yet.
	Rest  []byte
	Short bool
}

// Bytes reads n bytes.
func (d *Decoder) Bytes(n uint64) []byte {
	if n > uint64(len(d.Rest)) {
		d.Rest, d.Short = nil, true
		return nil
	}
	field := d.Rest[:n:n]
	d.Rest = d.Rest[n:]
	return field
}

// Fixed reads a little-endian integer of n bytes.
func (d *Decoder) Fixed(n int) (v uint64) {
	for i, b := range d.Bytes(uint64(n)) {
		v |= uint64(b) << (8 * i)
	}
	return v
}

// Number reads a length-encoded integer.
func (d *Decoder) Number() uint64 {
	switch first := d.Fixed(1); first {
	case 0xfc:
		return d.Fixed(2)
	case 0xfd:
		return d.Fixed(3)
	case 0xfe:
		return d.Fixed(8)
	default:
		return first
	}
}

// Text reads up to a NUL byte. As for a server, the end of the payload will do.
func (d *Decoder) Text() string {
	field, rest, _ := bytes.Cut(d.Rest, []byte{0})
	d.Rest = rest
	return string(field)
}

// AppendNumber appends a length-encoded integer.
func AppendNumber(b []byte, n uint64) []byte {
	switch {
	case n < 0xfb:
		return append(b, byte(n))
	case n <= math.MaxUint16:
		return binary.LittleEndian.AppendUint16(append(b, 0xfc), uint16(n))
	}
	return binary.LittleEndian.AppendUint64(append(b, 0xfe), n)
}
