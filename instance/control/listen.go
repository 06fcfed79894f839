package control

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"time"
)

// exchangeTimeout bounds reading a request, and then writing its response. The manager's clients time out earlier.
// Without it, clients that stop reading would block other scrapes. A watch sets its own deadlines.
const exchangeTimeout = 15 * time.Second

// Listener is one HTTP server of the manager.
type Listener struct {
	// Address is host:port to listen on.
	Address string
	Handler http.Handler
	// TLS is nil for plain HTTP.
	TLS *tls.Config
	// Errors logs the errors of individual connections.
	Errors *log.Logger
}

// Run listens and serves until ctx ends, then closes all connections.
func (l *Listener) Run(ctx context.Context) error {
	socket, err := (&net.ListenConfig{}).Listen(ctx, "tcp", l.Address)
	if err != nil {
		return fmt.Errorf("listening on %s: %w", l.Address, err)
	}
	return l.Serve(ctx, socket)
}

// Serve serves on a socket that listens already, and closes it.
func (l *Listener) Serve(ctx context.Context, socket net.Listener) error {
	s := &http.Server{
		Handler:           l.Handler,
		ReadHeaderTimeout: 5 * time.Second,
		ReadTimeout:       exchangeTimeout,
		WriteTimeout:      exchangeTimeout,
		IdleTimeout:       time.Minute,
		MaxHeaderBytes:    16 << 10,
		ErrorLog:          l.Errors,
	}
	if l.TLS != nil {
		socket = tls.NewListener(socket, l.TLS)
	}
	served := make(chan error, 1)
	go func() { served <- s.Serve(socket) }()
	select {
	case err := <-served:
		return fmt.Errorf("serving on %s: %w", l.Address, err)
	case <-ctx.Done():
	}
	_ = s.Close()
	if err := <-served; !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serving on %s: %w", l.Address, err)
	}
	return nil
}
