package store

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"filippo.io/age"
	"github.com/klauspost/compress/zstd"

	"cnmsql.co/operator/internal/protocol"
)

// Recipients name the codec's keys without revealing them. The first is the one that encrypts.
func (c *Codec) Recipients() []string { return c.names }

// recipientName is the recipient's text. A post-quantum one has two thousand characters, of which the last identify it.
func recipientName(r age.Recipient) string {
	const longest = 64
	name := fmt.Sprint(r)
	if len(name) > longest {
		return name[:longest/4] + "..." + name[len(name)-longest/2:]
	}
	return name
}

// RecipientOf returns which of Recipients opens an object, given at least its encryption header; empty if the object
// is not encrypted. Errors are those of Decode.
func (c *Codec) RecipientOf(start []byte) (string, error) {
	if _, err := c.decrypt(start); err != nil || !bytes.HasPrefix(start, []byte(ageMagic)) {
		return "", err
	}
	for i, identity := range c.identities {
		if _, err := age.Decrypt(bytes.NewReader(start), identity); err == nil {
			return c.names[i], nil
		}
	}
	return "", nil
}

// Verify decodes an object and discards the content. Unlike Decode, it needs little memory.
func (c *Codec) Verify(stored io.Reader) error {
	const headerSize = 16 << 10
	in := bufio.NewReaderSize(stored, headerSize)
	start, _ := in.Peek(headerSize) // A short object fails below.
	if _, err := c.decrypt(start); err != nil {
		return err
	}
	var compressed io.Reader = in
	var err error
	if bytes.HasPrefix(start, []byte(ageMagic)) {
		compressed, err = age.Decrypt(in, c.identities...)
	}
	if err == nil {
		err = discardFrames(compressed)
	}
	if err != nil {
		return protocol.Failf(protocol.CauseObjectDamaged, "the object is damaged: %v", err)
	}
	return nil
}

func discardFrames(compressed io.Reader) error {
	d, err := newDecoder()
	if err != nil {
		return err
	}
	if err := d.Reset(compressed); err != nil {
		return err
	}
	_, err = d.WriteTo(io.Discard)
	if err = errors.Join(err, d.Reset(nil)); err == nil {
		decoders.Put(d)
	}
	return err
}

func newDecoder() (*zstd.Decoder, error) {
	if d, ok := decoders.Get().(*zstd.Decoder); ok {
		return d, nil
	}
	return zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
}
