package wire

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
)

// Greeting is a server's first packet.
type Greeting struct {
	Version      string
	ConnectionID uint32
	Capabilities Capability
	Challenge    Challenge

	payload []byte
}

// Challenge is a server's request to prove a password.
type Challenge struct {
	Plugin string
	Nonce  []byte
}

const nonceSize = 20

// ParseGreeting reads a greeting, or returns the *Error that the server sent instead.
func ParseGreeting(payload []byte) (Greeting, error) {
	d, g := newDecoder(payload), Greeting{payload: payload}
	if d.Fixed(1) == MarkError {
		return g, ParseError(payload)
	}
	g.Version, g.ConnectionID = d.Text(), uint32(d.Fixed(4))
	nonce := d.Bytes(8)
	d.Bytes(1)
	g.Capabilities = Capability(d.Fixed(2))
	d.Bytes(3) // collation, status
	g.Capabilities |= Capability(d.Fixed(2)) << 16
	d.Bytes(11) // nonce length, filler, MariaDB's capabilities
	g.Challenge.Nonce = slices.Concat(nonce, d.Bytes(nonceSize-8))
	d.Bytes(1)
	g.Challenge.Plugin = d.Text()
	return g, d.check("the greeting")
}

// MariaDB reports whether the server is MariaDB.
func (g Greeting) MariaDB() bool { return strings.Contains(g.Version, "MariaDB") }

// Relayed returns the greeting with another connection ID, and without the capabilities that cannot be relayed.
func (g Greeting) Relayed(connectionID uint32) []byte {
	payload, order := slices.Clone(g.payload), binary.LittleEndian
	fields, offered := payload[len(g.Version)+2:], g.Capabilities&relayed
	order.PutUint32(fields, connectionID)
	order.PutUint16(fields[13:], uint16(offered))
	order.PutUint16(fields[18:], uint16(offered>>16))
	order.PutUint32(fields[27:], order.Uint32(fields[27:])&relayedMariaDB)
	return payload
}

// ParseAuthSwitch reads a server's request for another plugin.
func ParseAuthSwitch(payload []byte) Challenge {
	d := newDecoder(payload)
	d.Bytes(1)
	plugin := d.Text()
	return Challenge{Plugin: plugin, Nonce: d.Bytes(uint64(min(len(d.Rest), nonceSize)))}
}

// Login is a client's handshake response.
type Login struct {
	Capabilities         Capability
	User, Schema, Plugin string
	Proof                []byte
	// WantsCompression is whether the client asked for it. Some drivers then follow the greeting, and others compress.
	WantsCompression bool

	maxPacket, mariaDB uint32
	collation          uint16
	attributes         []byte
}

const tlsRequestSize = 32

// IsTLSRequest reports whether a client's first packet asks for TLS.
func IsTLSRequest(payload []byte) bool {
	return len(payload) >= tlsRequestSize && Capability(binary.LittleEndian.Uint32(payload))&ssl != 0
}

// ParseLogin reads a handshake response. It drops the capabilities that the client was not offered.
func ParseLogin(payload []byte) (Login, error) {
	d := newDecoder(payload)
	wanted := Capability(d.Fixed(4))
	l := Login{Capabilities: wanted & relayed, maxPacket: uint32(d.Fixed(4)), collation: uint16(d.Fixed(1))}
	if l.Capabilities&protocol41 == 0 {
		return l, fmt.Errorf("%w: the client must speak protocol 4.1", ErrMalformed)
	}
	l.WantsCompression = wanted&(compress|compressZstd) != 0
	d.Bytes(19)
	l.mariaDB, l.User = uint32(d.Fixed(4))&relayedMariaDB, d.Text()
	if l.Capabilities&longAuthData != 0 {
		l.Proof = d.Bytes(d.Number())
	} else {
		l.Proof = d.Bytes(d.Fixed(1))
	}
	if l.Capabilities&connectWithSchema != 0 {
		l.Schema = d.Text()
	}
	if l.Capabilities&pluginAuth != 0 {
		l.Plugin = d.Text()
	}
	l.attributes = d.Rest
	return l, d.check("the handshake response")
}

// Again returns the same client's login with another proof. It has no schema, which may need a role first.
func (l Login) Again(plugin string, proof []byte) Login {
	l.Capabilities = l.Capabilities&^connectWithSchema | pluginAuth | secureConnection
	l.Plugin, l.Proof = plugin, proof
	return l
}

// TLSRequest returns the packet that precedes the TLS handshake.
func (l Login) TLSRequest() []byte {
	payload, order := make([]byte, tlsRequestSize), binary.LittleEndian
	order.PutUint32(payload, uint32(l.Capabilities|ssl))
	order.PutUint32(payload[4:], l.maxPacket)
	payload[8] = byte(l.collation)
	order.PutUint32(payload[28:], l.mariaDB)
	return payload
}

// Payload returns the handshake response for a TLS connection.
func (l Login) Payload() []byte {
	payload := appendText(l.TLSRequest(), l.User)
	if n := len(l.Proof); n >= markNull && l.Capabilities&longAuthData != 0 {
		payload = append(payload, 0xfd, byte(n), byte(n>>8), byte(n>>16))
	} else {
		payload = append(payload, byte(n))
	}
	payload = append(payload, l.Proof...)
	if l.Capabilities&connectWithSchema != 0 {
		payload = appendText(payload, l.Schema)
	}
	return l.appendTail(payload)
}

// ParseChangeUser returns the login that a COM_CHANGE_USER makes of this one.
func (l Login) ParseChangeUser(payload []byte) (Login, error) {
	d := newDecoder(payload)
	d.Bytes(1)
	l.User = d.Text()
	l.Proof = d.Bytes(d.Fixed(1))
	l.Schema = d.Text()
	if len(d.Rest) > 0 {
		l.collation = uint16(d.Fixed(2))
	}
	if l.Capabilities&pluginAuth != 0 {
		l.Plugin = d.Text()
	}
	if len(d.Rest) > 0 {
		l.attributes = d.Rest
	}
	return l, d.check("COM_CHANGE_USER")
}

// ChangeUser returns the login as a COM_CHANGE_USER.
func (l Login) ChangeUser() []byte {
	payload := append(ChangeUser.With(l.User), 0, byte(len(l.Proof)))
	payload = appendText(append(payload, l.Proof...), l.Schema)
	return l.appendTail(binary.LittleEndian.AppendUint16(payload, l.collation))
}

func (l Login) appendTail(payload []byte) []byte {
	if l.Capabilities&pluginAuth != 0 {
		payload = appendText(payload, l.Plugin)
	}
	return append(payload, l.attributes...)
}
