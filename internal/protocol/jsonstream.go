package protocol

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// This file reads a stream of JSON messages from a peer, with a limit on the size of each.

// ErrMessageTooLarge means that a message exceeds the limit.
var ErrMessageTooLarge = errors.New("a message is too large")

// StreamDecoder reads the messages of one stream.
type StreamDecoder struct {
	json *json.Decoder
	in   *io.LimitedReader
	// limit is for one message, and start is the offset of the last.
	limit, start int64
}

// NewStreamDecoder returns a StreamDecoder for messages of at most limit bytes, including the white space before them.
func NewStreamDecoder(r io.Reader, limit int64) *StreamDecoder {
	in := &io.LimitedReader{R: r, N: limit}
	return &StreamDecoder{json: json.NewDecoder(in), in: in, limit: limit}
}

// Decode reads the next message. It returns io.EOF only at the end of the stream.
func (d *StreamDecoder) Decode(into any) error {
	d.in.N += d.json.InputOffset() - d.start
	d.start = d.json.InputOffset()
	err := d.json.Decode(into)
	if err != nil && d.in.N == 0 {
		return fmt.Errorf("%w: the limit is %d bytes", ErrMessageTooLarge, d.limit)
	}
	return err
}
