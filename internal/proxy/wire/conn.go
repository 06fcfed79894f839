package wire

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"sync"
	"time"
)

const (
	// MaxFrame is the length of a frame that another frame of the same packet follows.
	MaxFrame = 1<<24 - 1
	// MaxWhole limits a packet that is read into memory, such as a login with its 64 KiB of attributes.
	MaxWhole = 80 << 10

	headerSize = 4
	headSize   = 1 << 10
	bufferSize = 16 << 10 // one TLS record
)

// An idle connection holds neither buffer.
var (
	readers = sync.Pool{New: func() any { return bufio.NewReaderSize(nil, bufferSize) }}
	writers = sync.Pool{New: func() any { return bufio.NewWriterSize(nil, bufferSize) }}
)

// Conn is one side of a session. Only one goroutine may use it.
type Conn struct {
	// Sequence is the number of the next frame, in either direction.
	Sequence byte
	// Agreed are the capabilities of both ends.
	Agreed Capability
	// Timeout, if set, bounds each wait for input except that in Await.
	Timeout time.Duration
	// Peer, if set, is flushed before each wait for input.
	Peer *Conn
	// Sent counts the bytes written, before encryption.
	Sent uint64

	socket net.Conn
	in     *bufio.Reader
	out    *bufio.Writer
	// first receives input in Await, and early is the part of it that is unread.
	first, early []byte
}

// IOError is a failure of a connection.
type IOError struct {
	Conn *Conn
	Err  error
}

func (e *IOError) Error() string { return e.Err.Error() }
func (e *IOError) Unwrap() error { return e.Err }

// NewConn returns a Conn at the start of a handshake.
func NewConn(socket net.Conn) *Conn { return &Conn{socket: socket} }

// Address returns that of the other end.
func (c *Conn) Address() string { return c.socket.RemoteAddr().String() }

func (c *Conn) failure(err error) error {
	if err == nil {
		return nil
	}
	return &IOError{Conn: c, Err: err}
}

// source is what fills a Conn's read buffer.
type source struct{ *Conn }

func (c source) Read(p []byte) (int, error) {
	if len(c.early) > 0 {
		n := copy(p, c.early)
		c.early = c.early[n:]
		return n, nil
	}
	if c.Peer != nil {
		if err := c.Peer.Flush(); err != nil {
			return 0, err
		}
	}
	if c.Timeout > 0 {
		_ = c.socket.SetReadDeadline(time.Now().Add(c.Timeout))
		defer func() { _ = c.socket.SetReadDeadline(time.Time{}) }()
	}
	n, err := c.socket.Read(p)
	return n, c.failure(err)
}

func (c *Conn) reader() *bufio.Reader {
	if c.in == nil {
		c.in, _ = readers.Get().(*bufio.Reader)
		c.in.Reset(source{c})
	}
	return c.in
}

// Idle releases the read buffer, and reports false instead if input is waiting in it.
func (c *Conn) Idle() bool {
	if len(c.early) > 0 || c.in != nil && c.in.Buffered() > 0 {
		return false
	}
	if c.in != nil {
		c.in.Reset(nil)
		readers.Put(c.in)
		c.in = nil
	}
	return true
}

// Await waits for input. The socket's read deadline interrupts it without harm.
func (c *Conn) Await() error {
	if !c.Idle() {
		return nil
	}
	if c.first == nil {
		c.first = make([]byte, headSize)
	}
	n, err := c.socket.Read(c.first)
	if c.early = c.first[:n]; n > 0 {
		return nil
	}
	return c.failure(err)
}

func (c *Conn) writer() *bufio.Writer {
	if c.out == nil {
		c.out, _ = writers.Get().(*bufio.Writer)
		c.out.Reset(c.socket)
	}
	return c.out
}

func (c *Conn) write(p []byte) error {
	c.Sent += uint64(len(p))
	_, err := c.writer().Write(p)
	return c.failure(err)
}

func (c *Conn) writeHeader(length int) error {
	header := append(c.writer().AvailableBuffer(), byte(length), byte(length>>8), byte(length>>16), c.Sequence)
	c.Sequence++
	return c.write(header)
}

// Flush sends what has been written.
func (c *Conn) Flush() error {
	if c.out == nil {
		return nil
	}
	err := c.out.Flush()
	c.out.Reset(nil)
	writers.Put(c.out)
	c.out = nil
	return c.failure(err)
}

// Send sends a payload that is shorter than MaxFrame.
func (c *Conn) Send(payload []byte) error {
	if err := c.queue(payload); err != nil {
		return err
	}
	return c.Flush()
}

func (c *Conn) queue(payload []byte) error {
	if err := c.writeHeader(len(payload)); err != nil {
		return err
	}
	return c.write(payload)
}

// Receive reads a packet of at most MaxWhole bytes.
func (c *Conn) Receive() ([]byte, error) {
	length, err := c.readHeader()
	if err != nil {
		return nil, err
	}
	if length > MaxWhole {
		return nil, fmt.Errorf("%w: it has %d bytes, and the limit here is %d", ErrTooLarge, length, MaxWhole)
	}
	payload := make([]byte, length)
	_, err = io.ReadFull(c.reader(), payload)
	return payload, err
}

func (c *Conn) readHeader() (length int, err error) {
	header, err := c.reader().Peek(headerSize)
	if err != nil {
		return 0, err
	}
	length, c.Sequence = frameLength(header), header[3]+1
	_, err = c.in.Discard(headerSize)
	return length, err
}

func frameLength(header []byte) int { return int(header[0]) | int(header[1])<<8 | int(header[2])<<16 }

// StartTLS continues over TLS, within Timeout. side is tls.Client or tls.Server.
func (c *Conn) StartTLS(ctx context.Context, side func(net.Conn, *tls.Config) *tls.Conn, config *tls.Config) error {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	socket := c.socket
	if !c.Idle() { // the handshake arrived with the request for it
		early := make([]byte, c.in.Buffered())
		_, _ = c.in.Read(early)
		socket = rewound{socket, io.MultiReader(bytes.NewReader(early), socket)}
	}
	secure := side(socket, config)
	c.socket = secure
	return c.failure(secure.HandshakeContext(ctx))
}

type rewound struct {
	net.Conn
	input io.Reader
}

func (r rewound) Read(p []byte) (int, error) { return r.input.Read(p) }
