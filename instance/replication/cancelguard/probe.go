package cancelguard

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

const (
	// managerPings is how often a replica's manager must respond before a silent mysqld beside it counts as stopped.
	// The two share one container's CPU.
	managerPings = 3
	// loginTimeout bounds a login, which may outlast its probe: mysqld logs each one that is aborted.
	loginTimeout = 5 * time.Second
)

// probe finds out whether a replica could acknowledge commits. The primary cannot tell by itself: it counts a
// partitioned replica as connected, and gets no acknowledgement while it sends a large transaction.
type probe struct {
	replicas map[string]*evidence
	stop     context.CancelFunc
}

// evidence is what has been seen of one replica.
type evidence struct {
	// connected is set once the port of its mysqld has accepted a connection, and greeted once mysqld has sent on it.
	connected, greeted atomic.Bool
	// managerRuns is set after managerPings.
	managerRuns atomic.Bool
	report      *peerReport
}

// peerReport is what a replica's manager has reported in this stall. A query may outlast several probes.
type peerReport struct {
	asking atomic.Bool
	// noAcker is true if the last report showed that the replica does not acknowledge this primary's commits.
	noAcker atomic.Bool
}

func (e *evidence) contact() role.ReplicaContact {
	switch {
	case e.report.noAcker.Load() || !e.connected.Load():
		return role.NoContact
	case e.greeted.Load():
		return role.Answered
	case e.managerRuns.Load():
		return role.NoContact
	}
	return role.Mute
}

// found returns the result so far. p may be nil.
func (p *probe) found() role.ReplicaContact {
	best := role.NoContact
	if p != nil {
		for _, e := range p.replicas {
			best = max(best, e.contact())
		}
	}
	return best
}

// startProbe probes the other instances in the background, until ctx is done or the probe is stopped. earlier is the
// previous probe of this stall, or nil.
func (g *Guard) startProbe(ctx context.Context, earlier *probe) *probe {
	connecting, stop := context.WithCancel(ctx)
	p := &probe{replicas: map[string]*evidence{}, stop: stop}
	c := g.o.Contact.Cluster()
	if c == nil {
		return p
	}
	for _, instance := range c.Status.InstanceNames {
		if instance == g.o.Contact.Instance {
			continue
		}
		e := &evidence{report: &peerReport{}}
		if earlier != nil && earlier.replicas[instance] != nil {
			e.report = earlier.replicas[instance].report
		}
		p.replicas[instance] = e
		go g.connect(connecting, instance, e)
		if !e.report.asking.Swap(true) {
			go g.ask(ctx, instance, e.report)
		}
	}
	return p
}

func (g *Guard) ask(ctx context.Context, instance string, r *peerReport) {
	defer r.asking.Store(false)
	r.noAcker.Store(slices.ContainsFunc(g.o.Peers.Ask(ctx, []string{instance}), g.noAcker))
}

// noAcker reports whether a peer is known not to acknowledge this instance's commits.
func (g *Guard) noAcker(peer protocol.Report) bool {
	m := peer.MySQL
	if m == nil {
		return false
	}
	return !receivesFrom(m, g.o.Contact.Instance) || !m.SemiSync.ReplicaActive || peer.NoRoom() != ""
}

func receivesFrom(m *protocol.MySQL, instance string) bool {
	r := m.Replication
	return r != nil && r.Connected && protocol.HostInstance(r.SourceHost) == instance
}

func (g *Guard) connect(ctx context.Context, instance string, e *evidence) {
	addresses, err := g.o.Contact.Resolve(ctx, instance)
	if err != nil {
		g.o.Log.V(1).Info("cannot resolve a replica", "replica", instance, "error", err.Error())
	}
	for _, address := range addresses {
		go g.logIn(ctx, instance, address, e)
		go func() {
			if g.managerRuns(ctx, instance, address) {
				e.managerRuns.Store(true)
			}
		}()
	}
}

// logIn connects to a replica's mysqld. Its greeting is the evidence, so the outcome of the login does not matter.
func (g *Guard) logIn(ctx context.Context, instance string, address netip.Addr, e *evidence) {
	conn, err := g.o.Contact.Server.Dial(ctx, instance, address)
	if err != nil {
		return
	}
	defer func() { _ = conn.Close() }()
	e.connected.Store(true)
	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), loginTimeout)
	defer stop()
	if session, err := g.o.Contact.Server.Open(ctx, instance, greetedConn{conn, e}); err == nil {
		_ = session.Close()
	}
}

// managerRuns reports whether a replica's manager responds to managerPings in a row.
func (g *Guard) managerRuns(ctx context.Context, instance string, address netip.Addr) bool {
	conn, err := g.o.Contact.Manager.Dial(ctx, instance, address)
	if err != nil {
		return false
	}
	defer func() { _ = conn.Close() }()
	session, err := g.o.Contact.Manager.Open(ctx, instance, conn)
	if err != nil {
		return false
	}
	defer func() { _ = session.Close() }()
	for range managerPings {
		if !clock.Sleep(ctx, pace.AcksEvery) || session.Ping(ctx) != nil {
			return false
		}
	}
	return true
}

// greetedConn records that the peer has sent something.
type greetedConn struct {
	net.Conn
	evidence *evidence
}

func (c greetedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.evidence.greeted.Store(true)
	}
	return n, err
}
