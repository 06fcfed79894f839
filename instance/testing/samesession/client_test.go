package samesession

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"
)

// Capabilities. MariaDB's extensions are the upper half.
const (
	capFoundRows        = 1 << 1
	capSchema           = 1 << 3
	capCompress         = 1 << 5
	capLocalFiles       = 1 << 7
	capIgnoreSpace      = 1 << 8
	capProtocol41       = 1 << 9
	capInteractive      = 1 << 10
	capTLS              = 1 << 11
	capMultiStatements  = 1 << 16
	capAttributes       = 1 << 20
	capLongAuth         = 1 << 21
	capSessionTrack     = 1 << 23
	capDeprecateEOF     = 1 << 24
	capOptionalMetadata = 1 << 25
	capZstd             = 1 << 26
	capQueryAttributes  = 1 << 27
	capProgress         = 1 << 32
	capBulk             = 1 << 34
	capExtendedTypes    = 1 << 35
	capMetadataCache    = 1 << 36

	// capBase also has long flags, transactions, secure connections, both kinds of multi-results and plugins.
	capBase = capProtocol41 | capLocalFiles | capMultiStatements | 1<<2 | 1<<13 | 1<<15 | 1<<17 | 1<<18 | 1<<19
	// capUnsupported must not be in the proxy's greeting.
	capUnsupported = capCompress | capZstd | capOptionalMetadata | capQueryAttributes | capProgress | capBulk | capMetadataCache
)

const (
	maxFrame = 1<<24 - 1
	// timeout limits every wait. Only a failing test reaches it.
	timeout = 30 * time.Second
)

var (
	le          = binary.LittleEndian
	errSequence = errors.New("packets out of order")
)

// identity is what a client logs in with.
type identity struct {
	user, password, schema string
	// wanted are used if the greeting offers them, and forced even if it does not.
	wanted, forced uint64
	collation      byte
	// plugin is used instead of the greeting's.
	plugin string
}

type client struct {
	conn     net.Conn
	in       *bufio.Reader
	sequence byte

	id            uint32
	offered, caps uint64
	nonce         []byte
	plugin        string
	sentPassword  bool

	// statements has the ID of the statement in each slot. busy has the slots with a cursor or long data.
	statements map[int]uint32
	busy       map[int]bool
	status     uint16
	// failed is set from an error until the first OK outside a transaction.
	failed bool
}

// sqlError is an ERR packet.
type sqlError struct {
	number uint16
	text   string
}

func (e *sqlError) Error() string { return fmt.Sprintf("error %d %s", e.number, e.text) }

func errorIn(p []byte) error {
	if len(p) < 3 || p[0] != 0xff {
		return nil
	}
	return &sqlError{le.Uint16(p[1:]), string(p[3:])}
}

// number is 0 unless err is an ERR packet.
func number(err error) uint16 {
	if e, ok := errors.AsType[*sqlError](err); ok {
		return e.number
	}
	return 0
}

// frame appends a packet to out.
func (c *client) frame(out, p []byte) []byte {
	for {
		n := min(len(p), maxFrame)
		out = append(le.AppendUint32(out, uint32(n)|uint32(c.sequence)<<24), p[:n]...)
		c.sequence++
		if p = p[n:]; n < maxFrame {
			return out
		}
	}
}

// send ignores errors: the next read shows the peer's reason, or that the connection is closed.
func (c *client) send(raw []byte) {
	c.conn.SetWriteDeadline(time.Now().Add(timeout))
	c.conn.Write(raw)
}

func (c *client) write(p []byte) { c.send(c.frame(nil, p)) }

// read returns the next packet, and an ERR packet as an error.
func (c *client) read() ([]byte, error) {
	c.conn.SetReadDeadline(time.Now().Add(timeout))
	var p []byte
	for ordered := true; ; {
		var header [4]byte
		if _, err := io.ReadFull(c.in, header[:]); err != nil {
			return nil, err
		}
		ordered = ordered && header[3] == c.sequence
		c.sequence++
		n := int(le.Uint32(header[:]) & maxFrame)
		p = append(p, make([]byte, n)...)
		if _, err := io.ReadFull(c.in, p[len(p)-n:]); err != nil {
			return nil, err
		}
		if n == maxFrame {
			continue
		}
		if !ordered {
			return p, errors.Join(errSequence, errorIn(p))
		}
		return p, errorIn(p)
	}
}

// greet connects and reads the greeting.
func greet(address string) (*client, error) {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return nil, err
	}
	c := &client{conn: conn, in: bufio.NewReader(conn), statements: map[int]uint32{}, busy: map[int]bool{}}
	p, err := c.read()
	if err != nil {
		conn.Close()
		return nil, err
	}
	_, p, _ = bytes.Cut(p, []byte{0})
	c.id = le.Uint32(p)
	c.offered = uint64(le.Uint16(p[13:])) | uint64(le.Uint16(p[18:]))<<16 | uint64(le.Uint32(p[27:]))<<32
	c.nonce = slices.Concat(p[4:12], p[31:43])
	c.plugin = string(bytes.TrimRight(p[44:], "\x00"))
	return c, nil
}

func connect(address string, who identity) (*client, error) {
	c, err := greet(address)
	if err != nil {
		return nil, err
	}
	if err := c.login(who); err != nil {
		c.conn.Close()
		return nil, err
	}
	return c, nil
}

func (c *client) login(who identity) error {
	c.caps = (capBase|who.wanted)&c.offered | who.forced
	if who.schema != "" {
		c.caps |= capSchema
	}
	p := le.AppendUint32(le.AppendUint32(nil, uint32(c.caps)), 1<<30)
	p = append(append(p, cmp.Or(who.collation, 45)), make([]byte, 19)...)
	p = le.AppendUint32(p, uint32(c.caps>>32))
	if c.caps&capTLS != 0 {
		c.write(p)
		c.conn = tls.Client(c.conn, &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.CurveP256}})
		c.in = bufio.NewReader(c.conn)
	}
	c.plugin = cmp.Or(who.plugin, c.plugin)
	p = appendSized(append(p, who.user+"\x00"...), c.scramble(who.password))
	if who.schema != "" {
		p = append(p, who.schema+"\x00"...)
	}
	c.write(c.appendPlugin(p))
	ok, err := c.authenticate(who.password)
	if err == nil {
		c.readStatus(ok)
	}
	return err
}

func (c *client) appendPlugin(p []byte) []byte {
	p = append(p, c.plugin+"\x00"...)
	if c.caps&capAttributes != 0 {
		p = appendSized(p, []byte("\x0cprogram_name\x04test"))
	}
	return p
}

func (c *client) scramble(password string) []byte {
	if password == "" {
		return nil
	}
	if c.plugin == "mysql_native_password" {
		once := sha1.Sum([]byte(password))
		twice := sha1.Sum(once[:])
		mask := sha1.Sum(slices.Concat(c.nonce, twice[:]))
		return once[:subtle.XORBytes(once[:], once[:], mask[:])]
	}
	once := sha256.Sum256([]byte(password))
	twice := sha256.Sum256(once[:])
	mask := sha256.Sum256(slices.Concat(twice[:], c.nonce))
	return once[:subtle.XORBytes(once[:], once[:], mask[:])]
}

// authenticate answers the server's requests, and returns its OK packet.
func (c *client) authenticate(password string) ([]byte, error) {
	for {
		p, err := c.read()
		c.sentPassword = c.sentPassword || string(p) == "\x01\x04"
		switch {
		case err != nil || p[0] == 0:
			return p, err
		case p[0] == 0xfe:
			plugin, nonce, _ := bytes.Cut(p[1:], []byte{0})
			c.plugin, c.nonce = string(plugin), nonce[:20]
			c.write(c.scramble(password))
		case p[1] == 3: // found in the login cache
		case p[1] == 4 && c.caps&capTLS != 0:
			c.write([]byte(password + "\x00"))
		case p[1] == 4:
			c.write([]byte{2}) // requests the public key
		default:
			if p, err = c.encrypt(password, p[1:]); err != nil {
				return nil, err
			}
			c.write(p)
		}
	}
}

func (c *client) encrypt(password string, publicKey []byte) ([]byte, error) {
	block, _ := pem.Decode(publicKey)
	if block == nil {
		return nil, fmt.Errorf("not a public key: %q", publicKey)
	}
	key, err := x509.ParsePKIXPublicKey(block.Bytes)
	if err != nil {
		return nil, err
	}
	plain := []byte(password + "\x00")
	subtle.XORBytes(plain, plain, bytes.Repeat(c.nonce, len(plain)))
	return rsa.EncryptOAEP(sha1.New(), rand.Reader, key.(*rsa.PublicKey), plain, nil)
}

// quit returns when the peer has closed the connection.
func (c *client) quit() {
	c.sequence = 0
	c.write([]byte{comQuit})
	c.conn.SetReadDeadline(time.Now().Add(timeout))
	io.Copy(io.Discard, c.in)
	c.conn.Close()
}

func appendSized(p, value []byte) []byte {
	if len(value) < 251 {
		return append(append(p, byte(len(value))), value...)
	}
	return append(le.AppendUint64(append(p, 0xfe), uint64(len(value))), value...)
}

// cutInt splits off a length-encoded integer.
func cutInt(p []byte) (int, []byte) {
	if p[0] < 0xfc {
		return int(p[0]), p[1:]
	}
	size := []int{2, 3, 8}[p[0]-0xfc]
	var n [8]byte
	copy(n[:], p[1:1+size])
	return int(le.Uint64(n[:])), p[1+size:]
}
