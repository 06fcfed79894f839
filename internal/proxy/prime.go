package proxy

import (
	"context"

	"cnmsql.co/operator/internal/proxy/rolestream"
	"cnmsql.co/operator/internal/proxy/wire"
)

// primeCatalog lists the server's variables after the first login of an account that can move, on a connection of its
// own. Otherwise every sidecar would spend the server's time on that in its first drain, which it still does if this fails.
func (s *session) primeCatalog(ctx context.Context) {
	p, server, l := s.proxy, s.server.seat.server, s.login
	if p.primed.Load() {
		return
	}
	passwords := p.authenticator.Passwords(l.User)
	if len(passwords) == 0 || p.primed.Swap(true) {
		return
	}
	dialect := s.history.dialect()
	go func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), dialTimeout)
		defer cancel()
		conn, err := p.logInAside(ctx, server, l, passwords[0])
		if err == nil {
			err = p.variables.Prime(conn, dialect)
			_, _ = conn.Do(wire.Quit.With(""))
		}
		if err != nil {
			p.options.Log.Info("Cannot log in with the Secret and list the session variables; a move may fail too", "user", l.User, "detail", err.Error())
		}
	}()
}

func (p *Proxy) logInAside(ctx context.Context, to rolestream.RouteServer, l wire.Login, password string) (*wire.Conn, error) {
	socket, err := dial(ctx, to)
	if err != nil {
		return nil, err
	}
	server, err := readGreeting(socket, to)
	if err == nil {
		err = p.authenticator.Again(ctx, server, l, password)
	}
	return server.Conn, err
}
