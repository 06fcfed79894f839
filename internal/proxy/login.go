package proxy

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"

	"cnmsql.co/operator/internal/proxy/closing"
	"cnmsql.co/operator/internal/proxy/wire"
)

// The code in login*.go authenticates the proxy's sessions. The server judges each client's own login, which is relayed. Only
// a session that it has admitted logs in again, with the password from its account's LoginSecret.
//
// A password is sent only over TLS, to a server whose certificate is verified.

// maxRounds limits the packets that a server sends in one login.
const maxRounds = 16

var errEndless = fmt.Errorf("%w: the login does not end", wire.ErrMalformed)

// LoginOptions are the mounted files. All are read again when they are used.
type LoginOptions struct {
	CAFile, ClientCertDir, ListenCertDir string
	Secrets                              []LoginSecret
}

// Authenticator is shared by all sessions.
type Authenticator struct {
	options   LoginOptions
	trust     trust
	passwords passwords
}

// NewAuthenticator checks the files.
func NewAuthenticator(o LoginOptions) (*Authenticator, error) {
	a := &Authenticator{options: o, trust: trust{file: o.CAFile}, passwords: passwords{secrets: o.Secrets, byUser: map[string][]string{}}}
	_, serverErr := a.toServer("")
	_, clientErr := a.toClient()
	return a, errors.Join(serverErr, clientErr, a.passwords.reload())
}

// Passwords returns what to try for a user, in order. It is empty if no LoginSecret has the user.
func (a *Authenticator) Passwords(user string) []string { return a.passwords.of(user) }

// loginServer is a connection whose greeting has been read.
type loginServer struct {
	*wire.Conn
	// Host is the name that its certificate must have.
	Host     string
	Greeting wire.Greeting
}

// begin starts TLS and sends the handshake response.
func (a *Authenticator) begin(ctx context.Context, s loginServer, l wire.Login) error {
	config, err := a.toServer(s.Host)
	if err != nil {
		return err
	}
	s.Agreed = l.Capabilities & s.Greeting.Capabilities
	if err := s.Send(l.TLSRequest()); err != nil {
		return err
	}
	if err := s.StartTLS(ctx, tls.Client, config); errors.As(err, new(*tls.CertificateVerificationError)) {
		return fmt.Errorf("verifying %s: %w; keep the mounted Secret <cluster>-trust current", s.Host, err)
	} else if err != nil {
		return fmt.Errorf("starting TLS with %s: %w", s.Host, err)
	}
	return s.Send(l.Payload())
}

// Again logs a session in without its client. A server's refusal is a *wire.Error.
func (a *Authenticator) Again(ctx context.Context, s loginServer, l wire.Login, password string) error {
	proof, _ := prove(s.Greeting.Challenge, password) // after an unknown default, the server names the account's plugin
	if err := a.begin(ctx, s, l.Again(s.Greeting.Challenge.Plugin, proof)); err != nil {
		return err
	}
	for range maxRounds {
		packet, err := receive(s.Conn)
		switch {
		case err != nil:
		case packet[0] == wire.MarkOK:
			return nil
		case packet[0] == wire.MarkError:
			err = wire.ParseError(packet)
		case packet[0] == wire.MarkAuthSwitch:
			challenge := wire.ParseAuthSwitch(packet)
			proof, known := prove(challenge, password)
			if !known {
				return closing.Because(closing.Password, "cannot log in again with the plugin %q; use the server's default plugin", challenge.Plugin)
			}
			err = s.Send(proof)
		case string(packet) == passwordNeeded:
			err = s.Send(inClear(password))
		}
		if err != nil {
			return err
		}
	}
	return errEndless
}

func receive(server *wire.Conn) ([]byte, error) {
	packet, err := server.Receive()
	if err == nil && len(packet) == 0 {
		err = wire.ErrMalformed
	}
	return packet, err
}
