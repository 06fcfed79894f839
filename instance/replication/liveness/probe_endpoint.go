package liveness

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"sync/atomic"
	"time"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// Endpoint connects to one port of an instance.
type Endpoint interface {
	// Dial opens a TCP connection.
	Dial(ctx context.Context, instance string, address netip.Addr) (net.Conn, error)
	// Open verifies the instance's identity and logs in. The session then owns conn.
	Open(ctx context.Context, instance string, conn net.Conn) (Session, error)
}

// Session is a kept connection. It is unusable after a failed ping.
type Session interface {
	Ping(ctx context.Context) error
	Close() error
}

// errRejected marks a login to a running process that would fail again if it were repeated.
var errRejected = errors.New("the login was rejected")

func dialTCP(ctx context.Context, address netip.Addr, port uint16) (net.Conn, error) {
	return (&net.Dialer{}).DialContext(ctx, "tcp", netip.AddrPortFrom(address.Unmap(), port).String())
}

// Manager is the Endpoint of the control API.
type Manager struct {
	Port uint16
	// Handshake starts TLS with an instance.
	Handshake func(ctx context.Context, instance string, conn net.Conn) (net.Conn, error)
	// Grantor makes pings carry grants. It may be nil.
	Grantor *Grantor
}

// Dial implements Endpoint.
func (m Manager) Dial(ctx context.Context, _ string, address netip.Addr) (net.Conn, error) {
	return dialTCP(ctx, address, m.Port)
}

// Open implements Endpoint.
func (m Manager) Open(ctx context.Context, instance string, conn net.Conn) (Session, error) {
	watched := &watchedConn{Conn: conn}
	secured, err := m.Handshake(ctx, instance, watched)
	if err != nil && watched.received.Load() {
		return nil, fmt.Errorf("%w: %w", errRejected, err)
	}
	if err != nil {
		return nil, err
	}
	return &managerSession{Conn: secured, responses: bufio.NewReader(secured), instance: instance, grantor: m.Grantor}, nil
}

// pingRequest takes a token. Any response counts as contact, also one that refuses the request.
const pingRequest = "PUT " + protocol.PathGrant + " HTTP/1.1\r\nHost: primary\r\n" + protocol.HeaderGrant + ": %s\r\n\r\n"

type managerSession struct {
	net.Conn
	responses *bufio.Reader
	instance  string
	grantor   *Grantor
	// token is from the last response, which came at the time received. It never leaves this connection, so it reaches no
	// process with another clock.
	token    string
	received time.Duration
}

func (s *managerSession) Ping(ctx context.Context) error {
	defer context.AfterFunc(ctx, func() { _ = s.Close() })()
	if s.token != "" && !s.grantor.Grant(s.instance, s.received) {
		s.token = ""
	}
	if _, err := fmt.Fprintf(s.Conn, pingRequest, s.token); err != nil {
		return fmt.Errorf("sending a ping: %w", err)
	}
	response, err := http.ReadResponse(s.responses, nil)
	if err != nil {
		return fmt.Errorf("reading the response to a ping: %w", err)
	}
	if s.grantor != nil {
		s.token, s.received = response.Header.Get(protocol.HeaderGrant), s.grantor.clock.Now()
	}
	return response.Body.Close()
}

// Server is the Endpoint of mysqld. It logs in as a replica does.
type Server struct {
	Port func(instance string) uint16
	// Source returns the settings for replicating from an instance.
	Source func(instance string) (flavor.Source, error)
}

// Dial implements Endpoint.
func (s Server) Dial(ctx context.Context, instance string, address netip.Addr) (net.Conn, error) {
	return dialTCP(ctx, address, s.Port(instance))
}

// Open implements Endpoint.
func (s Server) Open(ctx context.Context, instance string, conn net.Conn) (Session, error) {
	config, err := s.config(instance)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errRejected, err)
	}
	watched := &watchedConn{Conn: conn}
	config.Dial = func(context.Context, string, string) (net.Conn, error) { return watched, nil }
	opened, err := config.Connect(ctx)
	switch {
	case err != nil && watched.received.Load() && ctx.Err() == nil:
		return nil, fmt.Errorf("%w: %w", errRejected, err)
	case err != nil:
		return nil, fmt.Errorf("logging in: %w", err)
	}
	session, ok := opened.(Session)
	if !ok {
		return nil, errors.Join(fmt.Errorf("%w: the driver cannot ping", errRejected), opened.Close())
	}
	return session, nil
}

// config reads the current password and certificates.
func (s Server) config(instance string) (*sqlconn.Config, error) {
	source, err := s.Source(instance)
	if err != nil {
		return nil, err
	}
	certificate, err := tls.LoadX509KeyPair(source.Cert, source.Key)
	if err != nil {
		return nil, fmt.Errorf("reading the replication certificate: %w", err)
	}
	trusted, err := os.ReadFile(source.CA)
	if err != nil {
		return nil, fmt.Errorf("reading the trusted CAs: %w", err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(trusted) // without any, the handshake fails
	c := &sqlconn.Config{User: source.User, Password: source.Password}
	c.TLS = &tls.Config{MinVersion: tls.VersionTLS12, ServerName: source.Host, RootCAs: roots, Certificates: []tls.Certificate{certificate}}
	return c, nil
}

// watchedConn records whether the peer has sent anything. The port of a killed mysqld accepts connections until the
// kernel has freed its memory, but sends no greeting.
type watchedConn struct {
	net.Conn
	received atomic.Bool
}

func (c *watchedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.received.Store(true)
	}
	return n, err
}
