package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// Violations of the protocol.
var (
	ErrMalformed = errors.New("malformed packet")
	ErrTooLarge  = errors.New("packet too large")
)

// Code is a MySQL error number. Package errno names them.
type Code = uint16

// Error is an ERR packet. One that replaces the greeting has no State.
type Error struct {
	Code           Code
	State, Message string
}

func (e *Error) Error() string { return fmt.Sprintf("error %d: %s", e.Code, e.Message) }

// CodeOf returns the number of a server's error, and 0 for any other.
func CodeOf(err error) Code {
	if e, is := errors.AsType[*Error](err); is {
		return e.Code
	}
	return 0
}

// ParseError reads as much of an ERR packet as there is.
func ParseError(payload []byte) *Error {
	d := newDecoder(payload)
	d.Bytes(1)
	e := &Error{Code: Code(d.Fixed(2))}
	if len(d.Rest) >= len("#HY000") && d.Rest[0] == '#' {
		e.State = string(d.Bytes(uint64(len("#HY000")))[1:])
	}
	e.Message = string(d.Rest)
	return e
}

// Payload returns the ERR packet.
func (e *Error) Payload() []byte {
	payload := binary.LittleEndian.AppendUint16([]byte{MarkError}, uint16(e.Code))
	if e.State != "" {
		payload = append(append(payload, '#'), e.State...)
	}
	return append(payload, e.Message...)
}
