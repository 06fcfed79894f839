package proxy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sync/semaphore"

	"cnmsql.co/operator/internal/proxy/rolestream"
)

// Defaults of Options.
const (
	DefaultHoldTimeout    = 30 * time.Second
	DefaultMaxConnections = 2000
	defaultClientTimeout  = 30 * time.Second
	defaultLinger         = 100 * time.Millisecond
)

// concurrentMoves limits the sessions that connect at once, and those that leave, so that back_log does not overflow.
const concurrentMoves = 16

// Options configure a Proxy. Zero limits have defaults.
type Options struct {
	// CAFile verifies the servers. ClientCertDir and ListenCertDir, if set, have the certificates for servers and clients.
	CAFile, ClientCertDir, ListenCertDir string
	// Secrets are the accounts whose sessions can move.
	Secrets []LoginSecret
	// HoldTimeout is how long clients wait for a primary.
	HoldTimeout time.Duration
	// ClientTimeout is how long a client may pause within its login or a packet.
	ClientTimeout time.Duration
	// Linger is how long a drain waits for a client that may ask for its last statement's warnings.
	Linger         time.Duration
	MaxConnections int
	Log            logr.Logger
}

// Proxy relays sessions to a Cluster's primary.
type Proxy struct {
	options       Options
	authenticator *Authenticator
	router        *router
	directory     directory
	variables     variableCatalog
	primed        atomic.Bool
	hangups       *peerCloseWatcher
	metrics       *metrics

	clients, arriving, leaving, statementBytes *semaphore.Weighted
}

// New returns a Proxy that has no primary yet.
func New(o Options) (*Proxy, error) {
	o.HoldTimeout, o.ClientTimeout = cmp.Or(o.HoldTimeout, DefaultHoldTimeout), cmp.Or(o.ClientTimeout, defaultClientTimeout)
	o.Linger, o.MaxConnections = cmp.Or(o.Linger, defaultLinger), cmp.Or(o.MaxConnections, DefaultMaxConnections)
	authenticator, err := NewAuthenticator(LoginOptions{CAFile: o.CAFile, ClientCertDir: o.ClientCertDir, ListenCertDir: o.ListenCertDir, Secrets: o.Secrets})
	if err != nil {
		return nil, err
	}
	m := newMetrics()
	return &Proxy{
		options: o, authenticator: authenticator, metrics: m, router: newRouter(o.HoldTimeout, m),
		directory: directory{entries: map[uint32]*entry{}},
		clients:   semaphore.NewWeighted(int64(o.MaxConnections)), statementBytes: semaphore.NewWeighted(maxStatementBytes),
		arriving: semaphore.NewWeighted(concurrentMoves), leaving: semaphore.NewWeighted(concurrentMoves),
	}, nil
}

// SetRoute applies a change of the Cluster. It does not block.
func (p *Proxy) SetRoute(r rolestream.Route) { p.router.set(r) }

// Serve accepts clients until ctx ends. Then it closes the listener and all sessions.
func (p *Proxy) Serve(ctx context.Context, listener net.Listener) (err error) {
	if p.hangups, err = watchPeerClose(); err != nil {
		return err
	}
	defer p.hangups.Close()
	var sessions sync.WaitGroup
	defer sessions.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	for ctx.Err() == nil {
		switch socket, err := listener.Accept(); {
		case err == nil:
			sessions.Go(func() { p.serveClient(ctx, socket) })
		case ctx.Err() != nil:
		case errors.Is(err, net.ErrClosed):
			return fmt.Errorf("accepting clients: %w", err)
		default: // such as too many open files
			p.options.Log.Error(err, "Cannot accept a client")
			time.Sleep(time.Second)
		}
	}
	return nil
}
