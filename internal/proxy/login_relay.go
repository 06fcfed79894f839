package proxy

import (
	"context"
	"crypto/subtle"
	"crypto/tls"

	"cnmsql.co/operator/internal/proxy/closing"
	"cnmsql.co/operator/internal/proxy/wire"
)

// admission is a login that a server has accepted.
type admission struct {
	wire.Login
	Status wire.Status
}

// First greets a client under a connection ID, and relays its login. The client already has the server's error if the
// reason is closing.LoginRefused.
func (a *Authenticator) First(ctx context.Context, client *wire.Conn, s loginServer, id uint32) (admission, error) {
	payload, err := ask(client, s.Greeting.Relayed(id))
	if err == nil && wire.IsTLSRequest(payload) {
		payload, err = a.secure(ctx, client)
	}
	if err != nil {
		return admission{}, err
	}
	l, err := wire.ParseLogin(payload)
	if err == nil {
		err = a.begin(ctx, s, l)
	}
	if err != nil {
		return admission{}, err
	}
	return a.relay(client, s, l)
}

func (a *Authenticator) secure(ctx context.Context, client *wire.Conn) ([]byte, error) {
	config, err := a.toClient()
	if err != nil {
		return nil, err
	}
	if err := client.StartTLS(ctx, tls.Server, config); err != nil {
		return nil, closing.Because(closing.LoginRefused, "starting TLS with the client: %v; if it verifies certificates, turn that off for loopback or set --listen-cert-dir", err)
	}
	return client.Receive()
}

// ChangeUser relays the client's next packet, a COM_CHANGE_USER, as First does a login.
func (a *Authenticator) ChangeUser(client *wire.Conn, s loginServer, current wire.Login, moved bool) (admission, error) {
	payload, err := client.Receive()
	if err != nil {
		return admission{}, err
	}
	l, err := current.ParseChangeUser(payload)
	if err != nil {
		return admission{}, err
	}
	if moved {
		// The proof is for another server's nonce. A plugin that no account has makes this server send its own.
		l.Plugin, l.Proof = "cnmsql_proxy", nil
	}
	s.Sequence = 0
	if err := s.Send(l.ChangeUser()); err != nil {
		return admission{}, err
	}
	return a.relay(client, s, l)
}

// dialog is the part of a login after the client's first proof.
type dialog struct {
	client, server *wire.Conn
	passwords      func() []string
	challenge      wire.Challenge
	proof          []byte
}

func (a *Authenticator) relay(client *wire.Conn, s loginServer, l wire.Login) (admission, error) {
	d := dialog{
		client: client, server: s.Conn, passwords: func() []string { return a.Passwords(l.User) },
		challenge: wire.Challenge{Plugin: l.Plugin, Nonce: s.Greeting.Challenge.Nonce}, proof: l.Proof,
	}
	for range maxRounds {
		packet, err := receive(s.Conn)
		switch {
		case err != nil:
		case packet[0] == wire.MarkOK:
			r := wire.Expect(wire.ChangeUser.With(""), s.Agreed)
			if _, err := r.Next(wire.Head{Length: len(packet), Data: packet}); err != nil {
				return admission{}, err
			}
			return admission{Login: l, Status: r.Status}, client.Send(packet)
		case packet[0] == wire.MarkError:
			_ = client.Send(packet)
			err = closing.Because(closing.LoginRefused, "%v", wire.ParseError(packet))
		default:
			err = d.answer(packet)
		}
		if err != nil {
			return admission{}, err
		}
	}
	return admission{}, errEndless
}

func (d *dialog) answer(packet []byte) (err error) {
	switch {
	case packet[0] == wire.MarkAuthSwitch:
		d.challenge = wire.ParseAuthSwitch(packet)
	case d.challenge.Plugin != cachingSHA2:
	case string(packet) == foundInCache:
		return d.client.Send(packet)
	case string(packet) == passwordNeeded:
		// By default, some drivers never send a password without TLS.
		if password, proved := d.provedPassword(); proved {
			if err := d.server.Send(inClear(password)); err != nil {
				return err
			}
			return d.client.Send([]byte(foundInCache))
		}
	}
	if d.proof, err = ask(d.client, packet); err == nil && d.wantsKey() {
		d.proof, err = exchangePassword(d.client, d.challenge.Nonce)
	}
	if err != nil {
		return err
	}
	return d.server.Send(d.proof)
}

// provedPassword returns the LoginSecret's password if the client has shown that it knows it.
func (d *dialog) provedPassword() (string, bool) {
	for _, password := range d.passwords() {
		if proof, _ := prove(d.challenge, password); subtle.ConstantTimeCompare(proof, d.proof) == 1 {
			return password, true
		}
	}
	return "", false
}

func (d *dialog) wantsKey() bool {
	plugin, request := d.challenge.Plugin, string(d.proof)
	return plugin == cachingSHA2 && request == cachingKeyRequest || plugin == sha256Password && request == sha256KeyRequest
}
