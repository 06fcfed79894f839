package control

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
)

// OptionalTLS is a server that uses its TLS configuration only while Required returns true.
type OptionalTLS struct {
	Listener Listener
	Required func() bool
}

// Run listens and serves until ctx ends.
func (o OptionalTLS) Run(ctx context.Context) error {
	socket, err := (&net.ListenConfig{}).Listen(ctx, "tcp", o.Listener.Address)
	if err != nil {
		return fmt.Errorf("listening on %s: %w", o.Listener.Address, err)
	}
	return o.Serve(ctx, socket)
}

// Serve serves on a socket that listens already, and closes it.
func (o OptionalTLS) Serve(ctx context.Context, socket net.Listener) error {
	plain := o.Listener
	plain.TLS = nil
	plain.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.TLS == nil && o.Required() { // the connection is older than the change
			w.Header().Set("Connection", "close")
			problem(w, http.StatusForbidden, "this port now requires TLS")
			return
		}
		o.Listener.Handler.ServeHTTP(w, r)
	})
	return plain.Serve(ctx, optionalSocket{socket, o})
}

type optionalSocket struct {
	net.Listener
	server OptionalTLS
}

func (s optionalSocket) Accept() (net.Conn, error) {
	conn, err := s.Listener.Accept()
	if err != nil || !s.server.Required() {
		return conn, err
	}
	return tls.Server(conn, s.server.Listener.TLS), nil
}
