package proxy

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/proxy/closing"
	"cnmsql.co/operator/internal/proxy/rolestream"
	"cnmsql.co/operator/internal/proxy/wire"
)

const (
	// dialTimeout bounds connecting, and serverTimeout each reply to a packet of the proxy's own.
	dialTimeout   = 3 * time.Second
	serverTimeout = 10 * time.Second
	// A failed connection is retried after firstRetry, doubling up to lastRetry, or when the route changes.
	firstRetry = 20 * time.Millisecond
	lastRetry  = 500 * time.Millisecond
)

// backend is a session's connection to a server.
type backend struct {
	loginServer
	seat seat
	// hungUp is whether the server has closed the connection.
	hungUp atomic.Bool
	// inUse is whether the session depends on this connection, and so ends with it.
	inUse    atomic.Bool
	cleanups []func()
}

// close closes the connection and releases the seat.
func (b *backend) close() {
	b.inUse.Store(false)
	for _, cleanup := range slices.Backward(b.cleanups) {
		cleanup()
	}
}

// connect gives the session a connection to the primary, on which setUp, if any, has succeeded. No command of the
// client has been sent at that point, so a failed attempt can be repeated.
func (s *session) connect(ctx context.Context, setUp func(context.Context, *backend) error) error {
	began := time.Now()
	for pauses := clock.Backoff(firstRetry, lastRetry); ; {
		b, view := &backend{}, s.proxy.router.current.Load()
		err := s.attempt(ctx, b, setUp)
		if err == nil {
			s.server = b
			return nil
		}
		b.close()
		if !passing(err, setUp != nil) {
			return err
		}
		if time.Since(began) >= s.proxy.options.HoldTimeout {
			return closing.Because(closing.NoPrimary, "connecting to the primary %s: %v", b.seat.server.Host, err)
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-view.replaced:
		case <-time.After(pauses.Step()):
		}
	}
}

// passing reports whether another attempt may succeed. Only a moving session waits for a free connection.
func passing(err error, moving bool) bool {
	switch wire.CodeOf(err) {
	case 0:
		_, final := errors.AsType[*closing.Error](err)
		return !final
	case errno.OfflineMode, errno.ServerShutdown:
		return true
	case errno.TooManyConnections, errno.UserConnections, errno.UserLimit, errno.InitConnectFailed:
		return moving
	default:
		return false
	}
}

func (s *session) attempt(ctx context.Context, b *backend, setUp func(context.Context, *backend) error) error {
	p := s.proxy
	ctx, cancel := context.WithCancel(ctx)
	b.cleanups = append(b.cleanups, cancel, func() { p.router.release(&b.seat) })
	b.seat.wake = s.waiter.wake
	b.seat.evict = func(cause error) {
		if b.inUse.Load() {
			s.abort(cause)
		}
		cancel()
	}
	if err := p.router.take(ctx, &b.seat); err != nil {
		return err
	}
	if err := p.arriving.Acquire(ctx, 1); err != nil {
		return err
	}
	defer p.arriving.Release(1)
	if err := s.open(ctx, b); err != nil {
		return err
	}
	if setUp != nil {
		if err := setUp(ctx, b); err != nil {
			return err
		}
	}
	b.inUse.Store(true)
	return ctx.Err()
}

// open connects and reads the greeting.
func (s *session) open(ctx context.Context, b *backend) error {
	socket, err := dial(ctx, b.seat.server)
	if err != nil {
		return err
	}
	b.cleanups = append(b.cleanups, s.proxy.hangups.Watch(socket, func() {
		b.hungUp.Store(true)
		s.waiter.wake()
		if b.inUse.Load() { // the client may have stopped reading a result
			_ = s.socket.SetWriteDeadline(time.Now().Add(s.proxy.options.ClientTimeout))
		}
	}))
	b.loginServer, err = readGreeting(socket, b.seat.server)
	return err
}

// dial returns a connection that closes when ctx ends.
func dial(ctx context.Context, to rolestream.RouteServer) (net.Conn, error) {
	socket, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", to.Address)
	if err == nil {
		context.AfterFunc(ctx, func() { _ = socket.Close() })
	}
	return socket, err
}

func readGreeting(socket net.Conn, from rolestream.RouteServer) (loginServer, error) {
	s := loginServer{Conn: wire.NewConn(socket), Host: from.Host}
	s.Timeout = serverTimeout
	payload, err := s.Receive()
	if err == nil {
		s.Greeting, err = wire.ParseGreeting(payload)
	}
	return s, err
}
