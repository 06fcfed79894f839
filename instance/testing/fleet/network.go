package fleet

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"time"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// dialTimeout is how long a manager waits for a peer on a lost node.
const dialTimeout = time.Second

// peers connects the managers of a Fleet to each other.
type peers struct{ fleet *Fleet }

func (p peers) Ask(ctx context.Context, instances []string) (reports []protocol.Report) {
	var delay time.Duration
	for _, name := range instances {
		switch m := p.fleet.manager(name); {
		case m == nil:
		case m.lost.Load():
			delay = dialTimeout
		default:
			reports = append(reports, m.reporter.Fresh(ctx))
		}
	}
	clock.Sleep(ctx, delay)
	return reports
}

func (p peers) Vouch(ctx context.Context, instance string, q protocol.VouchQuestion) (protocol.VouchAnswer, error) {
	if m := p.fleet.manager(instance); m != nil && !m.lost.Load() {
		return m.holder.Vouch(q), nil
	}
	clock.Sleep(ctx, dialTimeout)
	return protocol.VouchAnswer{}, errors.New("the instance is unreachable")
}

// lossyListener accepts connections that go silent once lost is set. A refused connection would tell the operator of
// the failure at once, which a lost node does not.
type lossyListener struct {
	net.Listener
	lost *atomic.Bool
}

func (l lossyListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return lossyConn{conn, l.lost}, err
}

type lossyConn struct {
	net.Conn
	lost *atomic.Bool
}

func (c lossyConn) Read(p []byte) (int, error) {
	for {
		if n, err := c.Conn.Read(p); err != nil || !c.lost.Load() {
			return n, err
		}
	}
}

func (c lossyConn) Write(p []byte) (int, error) {
	if c.lost.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}
