package proxy

import (
	"context"
	"net"
	"sync/atomic"
	"time"

	"cnmsql.co/operator/internal/proxy/closing"
	"cnmsql.co/operator/internal/proxy/wire"
)

// clientGrace is how long the last commands of a client that has disconnected may still be relayed.
const clientGrace = time.Second

var errClientLeft = closing.Because(closing.Client, "the client disconnected")

// session is one client connection. Other goroutines use only socket, abort, waiter and clientGone.
type session struct {
	proxy      *Proxy
	socket     net.Conn
	abort      context.CancelCauseFunc
	waiter     waiter
	clientGone atomic.Bool

	id     uint32
	client *wire.Conn
	turn   turn
	login  wire.Login
	// running is whether a server has a command, and has not finished its response.
	running bool
	// server is nil between two servers, and state is set then.
	server *backend
	state  *sessionState
	moved  bool

	history    history
	statements statements
	lockWait   lockWait
	// mayCompress is whether the client asked for compression, and has sent no command yet.
	mayCompress bool
	// option is the last COM_SET_OPTION.
	option []byte
}

// turn is where the conversation with the client stands, which decides whether it can be sent an error.
type turn uint8

const (
	beforeGreeting    turn = iota
	awaitsReply            // to a login, or to a command that no server has in full
	commandUnread          // the same, but the command has only been peeked at
	commandCompressed      // the same, and the client expects a compressed reply
	expectsNothing         // it is idle, or its command may have run
)

func (p *Proxy) serveClient(ctx context.Context, socket net.Conn) {
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	context.AfterFunc(ctx, func() { _ = socket.Close() })
	s := &session{proxy: p, socket: socket, abort: abort, waiter: waiter{socket: socket}, client: wire.NewConn(socket)}
	s.client.Timeout, s.statements.budget = p.options.ClientTimeout, p.statementBytes
	s.finish(ctx, s.run(ctx))
}

// run returns why the session ends.
func (s *session) run(ctx context.Context) error {
	p := s.proxy
	if !p.clients.TryAcquire(1) {
		return closing.Because(closing.TooManyConnections, "%d connections are open; raise --max-connections", p.options.MaxConnections)
	}
	defer p.clients.Release(1)
	p.metrics.sessions.Inc()
	defer p.metrics.sessions.Dec()
	s.id = p.directory.add(s.abort)
	defer p.directory.remove(s.id)
	defer s.statements.clear()
	abort := s.abort // so that the timer does not keep the session in memory
	defer p.hangups.Watch(s.socket, func() {
		s.clientGone.Store(true)
		time.AfterFunc(clientGrace, func() { abort(errClientLeft) })
	})()

	err := s.logIn(ctx)
	for err == nil {
		if err = s.awaitCommand(ctx); err == nil {
			err = s.command(ctx)
		}
	}
	return err
}

func (s *session) logIn(ctx context.Context) error {
	if err := s.connect(ctx, nil); err != nil {
		return err
	}
	s.turn = awaitsReply
	admitted, err := s.proxy.authenticator.First(ctx, s.client, s.server.loginServer, s.id)
	if err == nil {
		s.begin(admitted)
		s.mayCompress = admitted.WantsCompression
		s.primeCatalog(ctx)
	}
	return err
}

// begin starts over after a login.
func (s *session) begin(a admission) {
	s.login = a.Login
	s.history = history{mariaDB: s.server.Greeting.MariaDB(), status: a.Status, scope: scope{schema: a.Schema}, lastCommand: time.Now()}
	s.statements.clear()
	s.pair()
}

// pair makes the server connection ready for the client's commands.
func (s *session) pair() {
	s.server.Timeout, s.server.Peer, s.client.Peer = 0, s.client, s.server.Conn
	s.server.Sent = 0
	s.proxy.directory.arrive(s.id, s.login.User, s.server.Greeting.ConnectionID)
}

// awaitCommand returns when the client sends something. Meanwhile it leaves a server that drains.
func (s *session) awaitCommand(ctx context.Context) error {
	s.turn = expectsNothing
	for {
		var deadline time.Time
		switch {
		case s.server == nil:
			if deadline = s.history.lastCommand.Add(s.state.WaitTimeout); time.Until(deadline) <= 0 {
				return closing.Because(closing.WaitTimeout, "the session was idle for its wait_timeout")
			}
		case !s.server.Idle() || s.server.hungUp.Load():
			return s.relayLastError()
		case !s.mayLeave():
		case time.Until(s.history.lingerUntil) > 0:
			deadline = s.history.lingerUntil
		case s.awaitRelease() > 0:
			deadline = time.Now().Add(s.awaitRelease())
		default:
			if err := s.leave(ctx); err != nil {
				return err
			}
			continue
		}
		if arrived, err := s.waiter.await(s.client, deadline); arrived || err != nil {
			return err
		}
	}
}

// relayLastError passes on what a server sent before it closed the connection.
func (s *session) relayLastError() error {
	s.turn, s.server.Timeout = expectsNothing, serverTimeout
	if h, err := s.server.Peek(); err == nil && h.Length > 0 && h.Data[0] == wire.MarkError {
		_ = s.server.Relay(s.client, wire.Edit{})
		_ = s.client.Flush()
	}
	return closing.Because(closing.Server, "the server closed the connection")
}
