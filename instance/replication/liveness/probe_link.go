package liveness

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"cnmsql.co/operator/internal/clock"
)

const (
	// dialTimeout bounds a TCP connection attempt, and exchangeTimeout a DNS lookup, a login or a ping.
	dialTimeout     = time.Second
	exchangeTimeout = 5 * time.Second
	// retryPause is the minimum time between two DNS lookups, and between two sessions with the manager.
	retryPause = time.Second
	// rejectedPause is how long a login that mysqld rejected counts as contact. No other is attempted meanwhile, because
	// mysqld counts each.
	rejectedPause = 15 * time.Second
	// The manager's port is tried in the second round without a response to a ping, and mysqld in the third round
	// without any contact with the manager.
	connectFromRound = 2
	serverFromRound  = 3
	// While neither process responds, mysqld is tried after serverAfter. A connection that only the kernel has accepted
	// counts as contact until frozenAfter.
	serverAfter = 2 * retryPause
	frozenAfter = 4 * time.Second
)

// link holds the connections to one primary, and measures its silence.
type link struct {
	o        ProbeOptions
	instance string
	// These signals wake the link's goroutines.
	lookUp, pingManager, pingServer clock.Signal
	// resumed is set when contact follows a round without any.
	resumed clock.Signal

	mu       sync.Mutex
	resolved []netip.Addr // the last answer from DNS
	verified netip.Addr   // where the primary last proved its identity
	// unanswered counts the rounds since the manager answered a ping, and unreached those since any contact with it.
	unanswered, unreached int
	// inLogin is true while a login to mysqld runs, and during the pause after a rejected one.
	inLogin bool
	// rejected is true during that pause.
	rejected bool
	// managerMute is how long the manager has not responded, and mute how long neither process has.
	managerMute, mute time.Duration
	silent            time.Duration
}

func newLink(o ProbeOptions, instance string) *link {
	return &link{
		o: o, instance: instance,
		lookUp: clock.NewSignal(), pingManager: clock.NewSignal(), pingServer: clock.NewSignal(), resumed: clock.NewSignal(),
	}
}

// start runs the link's goroutines until ctx is done.
func (l *link) start(ctx context.Context, running *sync.WaitGroup) {
	l.lookUp.Set()
	running.Go(func() { l.resolve(ctx) })
	running.Go(func() { l.keepManager(ctx) })
	running.Go(func() { l.keepServer(ctx) })
}

// silence returns how long the primary has not been reached. known is false while it has no known address.
func (l *link) silence() (silence time.Duration, known bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.silent, len(l.resolved) > 0
}

// count adds a finished round to the silence.
func (l *link) count(round time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.resolved) == 0 {
		return
	}
	l.managerMute += round
	if !l.rejected {
		l.mute += round
	}
	if !l.inLogin || l.frozen() {
		l.silent += round
	}
}

// frozen needs the lock.
func (l *link) frozen() bool { return l.mute > frozenAfter }

// probe starts a round.
func (l *link) probe(ctx context.Context, running *sync.WaitGroup) {
	l.mu.Lock()
	l.unanswered++
	l.unreached++
	overdue := l.unanswered >= connectFromRound
	l.mu.Unlock()
	l.pingManager.Set()
	if !overdue {
		return
	}
	l.lookUp.Set()
	// Each round has its own attempt, because the kernel repeats a lost SYN only after a second.
	for _, address := range l.addresses() {
		running.Go(func() {
			if conn, err := l.dial(ctx, l.o.Manager, address); err == nil {
				l.reachedManager(false)
				_ = conn.Close()
			}
		})
	}
	if l.needsServer() {
		l.pingServer.Set()
	}
}

// resolve looks up the primary's addresses on request. A failed lookup keeps the known ones.
func (l *link) resolve(ctx context.Context) {
	for await(ctx, l.lookUp) {
		bounded, cancel := context.WithTimeout(ctx, exchangeTimeout)
		addresses, err := l.o.Resolve(bounded, l.instance)
		cancel()
		if err != nil {
			l.o.Log.V(1).Info("cannot resolve the primary", "primary", l.instance, "error", err.Error())
		} else if len(addresses) > 0 {
			l.mu.Lock()
			l.resolved = addresses
			l.mu.Unlock()
		}
		clock.Sleep(ctx, retryPause)
	}
}

// addresses returns where the primary may be. DNS may give an older address than the one that was last verified.
func (l *link) addresses() []netip.Addr {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.verified.IsValid() || slices.Contains(l.resolved, l.verified) {
		return l.resolved
	}
	return append(slices.Clone(l.resolved), l.verified)
}

// keepManager keeps a session with the manager, and pings it in each round.
func (l *link) keepManager(ctx context.Context) {
	for await(ctx, l.pingManager) {
		for _, address := range l.addresses() {
			if err := l.pingManagerAt(ctx, address); err != nil {
				l.o.Log.V(1).Info("no session with the primary's manager", "address", address, "error", err.Error())
			}
		}
		clock.Sleep(ctx, retryPause)
	}
}

func (l *link) pingManagerAt(ctx context.Context, address netip.Addr) error {
	conn, err := l.dial(ctx, l.o.Manager, address)
	if err != nil {
		return err
	}
	l.reachedManager(false)
	session, err := l.open(ctx, l.o.Manager, conn, address)
	if errors.Is(err, errRejected) {
		l.managerResponded()
	}
	if err != nil {
		return err
	}
	defer func() { _ = session.Close() }()
	for {
		if err := ping(ctx, session); err != nil {
			return err
		}
		l.managerResponded()
		l.reachedManager(true)
		if !await(ctx, l.pingManager) {
			return nil
		}
	}
}

// keepServer keeps a session with mysqld for as long as the manager is not reached.
func (l *link) keepServer(ctx context.Context) {
	for await(ctx, l.pingServer) {
		for _, address := range l.addresses() {
			if !l.needsServer() {
				break
			}
			if err := l.pingServerAt(ctx, address); err != nil {
				l.o.Log.V(1).Info("no session with the primary's mysqld", "address", address, "error", err.Error())
			}
		}
	}
}

func (l *link) pingServerAt(ctx context.Context, address netip.Addr) error {
	conn, err := l.dial(ctx, l.o.Server, address)
	if err != nil {
		return err
	}
	l.reachedServer(true)
	session, err := l.open(ctx, l.o.Server, conn, address)
	if errors.Is(err, errRejected) {
		l.mu.Lock()
		l.rejected, l.mute = true, 0
		l.endSilence()
		l.mu.Unlock()
		clock.Sleep(ctx, rejectedPause)
	}
	l.mu.Lock()
	l.inLogin, l.rejected = false, false
	l.mu.Unlock()
	if err != nil {
		return err
	}
	defer func() { _ = session.Close() }()
	for ctx.Err() == nil && l.needsServer() {
		if err := ping(ctx, session); err != nil {
			return err
		}
		l.reachedServer(false)
		l.pingServer.Wait(ctx, retryPause)
	}
	return nil
}

func (l *link) needsServer() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.unreached >= serverFromRound || l.managerMute > serverAfter
}

// managerResponded records that the manager's process runs.
func (l *link) managerResponded() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.managerMute, l.mute = 0, 0
}

// reachedManager records contact with the manager's port, or its response to a ping.
func (l *link) reachedManager(answered bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.endSilence()
	l.unreached, l.inLogin = 0, false
	if answered {
		l.unanswered = 0
	}
}

// reachedServer records contact with mysqld.
func (l *link) reachedServer(inLogin bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !inLogin {
		l.mute = 0
	}
	l.endSilence()
	l.inLogin = inLogin
}

// endSilence needs the lock.
func (l *link) endSilence() {
	if l.frozen() {
		return
	}
	if l.silent > maxInterval {
		l.resumed.Set()
	}
	l.silent = 0
}

func (l *link) dial(ctx context.Context, e Endpoint, address netip.Addr) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	return e.Dial(ctx, l.instance, address)
}

// open starts a session on conn, or closes conn.
func (l *link) open(ctx context.Context, e Endpoint, conn net.Conn, address netip.Addr) (Session, error) {
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	session, err := e.Open(ctx, l.instance, conn)
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.verified = address
	return session, nil
}

func ping(ctx context.Context, s Session) error {
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	return s.Ping(ctx)
}

// await waits for a signal. It returns false if ctx is done.
func await(ctx context.Context, s clock.Signal) bool {
	select {
	case <-ctx.Done():
	case <-s:
	}
	return ctx.Err() == nil
}
