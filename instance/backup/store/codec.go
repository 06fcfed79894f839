package store

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"filippo.io/age"
	"github.com/klauspost/compress/zstd"

	"cnmsql.co/operator/internal/protocol"
)

const (
	// window is what zstd -3 uses. It decides the memory of one encoder or decoder.
	window = 2 << 20
	// maxWindow bounds what a damaged frame header can make a decoder allocate.
	maxWindow = 8 << 20
	ageMagic  = "age-encryption.org/"
)

// Encoders and decoders work on the caller's goroutine, so a process holds only as many as it uses at once.
var (
	standard = compressor{level: zstd.SpeedDefault}
	fast     = compressor{level: zstd.SpeedFastest}
	decoders sync.Pool
)

type compressor struct {
	level    zstd.EncoderLevel
	encoders sync.Pool
}

// Codec compresses and encrypts objects. Its output is what "zstd | age" writes, so those tools can read it. It is
// safe for concurrent use.
type Codec struct {
	recipient  age.Recipient
	identities []age.Identity
	// names has the recipient of each identity, and macKeys its key for authentication.
	names          []string
	macKeys        [][]byte
	authentication Authentication
}

// NewCodec takes age identities, one per line. The first encrypts and all decrypt. An empty text means no encryption.
func NewCodec(identities string) (*Codec, error) {
	if identities == "" {
		return &Codec{}, nil
	}
	if strings.ContainsRune(identities, 0) {
		return nil, protocol.Failf(protocol.CauseStoreMisconfigured, "encryptionKey looks like UTF-16; save the key file as UTF-8")
	}
	c := &Codec{}
	for i, line := range strings.Split(strings.ReplaceAll(identities, "\ufeff", ""), "\n") {
		if line = strings.TrimSpace(line); line == "" || strings.HasPrefix(line, "#") {
			if err := c.readComment(strings.TrimPrefix(line, "#")); err != nil {
				return nil, err
			}
			continue
		}
		identity, recipient := parseIdentity(line)
		if identity == nil {
			return nil, protocol.Failf(protocol.CauseStoreMisconfigured,
				"encryptionKey: line %d is not an age identity (AGE-SECRET-KEY-...); create one with age-keygen", i+1)
		}
		key, err := macKey(line)
		if err != nil {
			return nil, err
		}
		c.names, c.macKeys = append(c.names, recipientName(recipient)), append(c.macKeys, key)
		if c.identities = append(c.identities, identity); c.recipient == nil {
			c.recipient = recipient
		}
	}
	if c.recipient == nil {
		return nil, protocol.Failf(protocol.CauseStoreMisconfigured, "encryptionKey has no age identity; create one with age-keygen")
	}
	return c, nil
}

// parseIdentity returns no error, because the parser's may quote the secret.
func parseIdentity(line string) (age.Identity, age.Recipient) {
	if id, err := age.ParseX25519Identity(line); err == nil {
		return id, id.Recipient()
	}
	if id, err := age.ParseHybridIdentity(line); err == nil {
		return id, id.Recipient()
	}
	return nil, nil
}

// Encode compresses, then encrypts. It appends to dst[:0], which must not overlap plain.
func (c *Codec) Encode(dst, plain []byte) ([]byte, error) {
	z, err := chooseLevel(plain)
	if err != nil {
		return nil, err
	}
	return c.encode(z, dst, plain)
}

// EncodeFast is Encode at zstd's level 1, for a process that shares its processors with a primary.
func (c *Codec) EncodeFast(dst, plain []byte) ([]byte, error) { return c.encode(&fast, dst, plain) }

func (c *Codec) encode(z *compressor, dst, plain []byte) ([]byte, error) {
	out := &output{data: slices.Grow(dst[:0], len(plain)/4), bound: len(plain) + len(plain)/1024 + 4096}
	if c.recipient == nil {
		err := z.compress(out, plain)
		return out.data, err
	}
	w, err := age.Encrypt(out, c.recipient)
	if err != nil {
		return nil, fmt.Errorf("encrypting: %w", err)
	}
	err = errors.Join(z.compress(w, plain), w.Close())
	return out.data, err
}

// compress writes the pieces as one frame.
func (z *compressor) compress(w io.Writer, pieces ...[]byte) error {
	e, ok := z.encoders.Get().(*zstd.Encoder)
	if !ok {
		var err error
		e, err = zstd.NewWriter(nil, zstd.WithEncoderLevel(z.level), zstd.WithEncoderConcurrency(1),
			zstd.WithWindowSize(window), zstd.WithZeroFrames(true))
		if err != nil {
			return fmt.Errorf("compressing: %w", err)
		}
	}
	size := 0
	for _, piece := range pieces {
		size += len(piece)
	}
	e.ResetContentSize(w, int64(size))
	for _, piece := range pieces {
		if _, err := e.Write(piece); err != nil {
			return fmt.Errorf("compressing: %w", err)
		}
	}
	if err := e.Close(); err != nil {
		return fmt.Errorf("compressing: %w", err)
	}
	e.Reset(nil) // or the pool would keep the output alive
	z.encoders.Put(e)
	return nil
}

// output grows once, straight to the worst case: repeated growth would leave several times the object as garbage.
type output struct {
	data  []byte
	bound int
}

func (o *output) Write(p []byte) (int, error) {
	if len(o.data)+len(p) > cap(o.data) {
		o.data = slices.Grow(o.data, max(o.bound-len(o.data), len(p)))
	}
	o.data = append(o.data, p...)
	return len(p), nil
}

// Decode reverses Encode. It appends at most limit bytes to dst[:0], which must not overlap stored. Objects from before
// encryption was enabled stay readable. Errors have CauseWrongEncryptionKey or CauseObjectDamaged.
func (c *Codec) Decode(dst, stored []byte, limit int) ([]byte, error) {
	compressed, err := c.decrypt(stored)
	if err != nil {
		return nil, err
	}
	plain, err := decompress(dst[:0], bufio.NewReader(compressed), limit)
	if err != nil {
		return nil, protocol.Failf(protocol.CauseObjectDamaged, "the object is damaged: %v", err)
	}
	return plain, nil
}

func (c *Codec) decrypt(stored []byte) (io.Reader, error) {
	if !bytes.HasPrefix(stored, []byte(ageMagic)) {
		return bytes.NewReader(stored), nil
	}
	if len(c.identities) == 0 {
		return nil, protocol.Failf(protocol.CauseWrongEncryptionKey, "the object is encrypted; set the store's encryptionKey")
	}
	r, err := age.Decrypt(bytes.NewReader(stored), c.identities...)
	if _, ok := errors.AsType[*age.NoIdentityMatchError](err); ok {
		return nil, protocol.Failf(protocol.CauseWrongEncryptionKey,
			"no identity in encryptionKey decrypts the object; add the identity that was first when it was written")
	}
	if err != nil {
		return nil, protocol.Failf(protocol.CauseObjectDamaged, "the object is damaged: its encryption header is invalid")
	}
	return r, nil
}

func decompress(dst []byte, r *bufio.Reader, limit int) ([]byte, error) {
	var header zstd.Header
	start, _ := r.Peek(zstd.HeaderMaxSize) // a short object fails in Decode
	if err := header.Decode(start); err != nil {
		return nil, err
	}
	if header.FrameContentSize > uint64(max(limit, 0)) {
		return nil, fmt.Errorf("it holds more than %d bytes", limit)
	}
	d, err := newDecoder()
	if err != nil {
		return nil, err
	}
	if err := d.Reset(r); err != nil {
		return nil, err
	}
	out := &bounded{data: slices.Grow(dst, int(header.FrameContentSize)), limit: limit}
	if _, err := d.WriteTo(out); err != nil {
		return nil, err
	}
	if d.Reset(nil) == nil {
		decoders.Put(d)
	}
	return out.data, nil
}

type bounded struct {
	data  []byte
	limit int
}

func (b *bounded) Write(p []byte) (int, error) {
	if len(b.data)+len(p) > b.limit {
		return 0, fmt.Errorf("it holds more than %d bytes", b.limit)
	}
	b.data = append(b.data, p...)
	return len(p), nil
}
