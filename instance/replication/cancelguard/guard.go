package cancelguard

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/control/peers"
	"cnmsql.co/operator/instance/replication/liveness"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// Options configure a Guard.
type Options struct {
	Server *mysql.Server
	// Running reports whether mysqld accepts connections.
	Running func() bool
	// Contact has this instance's name, the Cluster, and the ways to connect to another instance.
	Contact liveness.ProbeOptions
	Peers   peers.Asker
	// StateDir gets the record of a lapse.
	StateDir string
	// Changed is called when the result of Guard.Lapse has changed.
	Changed func()
	Log     logr.Logger
}

// server is what a Guard does with mysqld.
type server struct {
	counters    func(context.Context) (mysql.AckCounters, error)
	position    func(context.Context) (string, error)
	limitLogins func(ctx context.Context, limit bool) error
	disconnect  func(context.Context) error
	requestAck  func(context.Context) error
	streamPorts func(context.Context) ([]uint16, error)
	sockets     func() (string, error)
}

// Guard watches the commits of one server. It does nothing on a flavor where a kill does not end a commit's wait.
type Guard struct {
	o      Options
	server server
	// source is true if the semi-sync source was enabled when the role loop last read the server.
	source                    atomic.Bool
	wake, unstored, uncovered clock.Signal

	// stall, probe and undelivered belong to Run. undelivered counts the readings in a row at which streamsRetransmit.
	stall       role.CommitStall
	probe       *probe
	undelivered int

	// limiting is held while the limit is changed, and across an exec. It guards unlimited, which is true if the server
	// is known to have no limit.
	limiting  sync.Mutex
	unlimited bool
	// disconnected is true once the clients from before the present limit are gone. It is guarded by limiting too.
	disconnected bool

	mu    sync.Mutex
	watch role.LapseWatch
	// lapse is nil unless watch is open. unreported is the number of readings until it is reported.
	lapse      *protocol.Lapse
	unreported int
	// inherited is true until the first reading of a server from before an exec.
	inherited bool
}

// New returns a Guard that is not running yet.
func New(o Options) *Guard {
	s := o.Server
	return &Guard{o: o, wake: clock.NewSignal(), unstored: clock.NewSignal(), uncovered: clock.NewSignal(), server: server{
		counters:    func(ctx context.Context) (mysql.AckCounters, error) { return mysql.ReadAckCounters(ctx, s) },
		limitLogins: func(ctx context.Context, limit bool) error { return mysql.LimitLogins(ctx, s, limit) },
		disconnect:  func(ctx context.Context) error { return mysql.DisconnectSoftly(ctx, s) },
		requestAck:  func(ctx context.Context) error { return mysql.RequestAck(ctx, s) },
		streamPorts: func(ctx context.Context) ([]uint16, error) { return mysql.StreamPorts(ctx, s) },
		sockets:     readSockets,
		position: func(ctx context.Context) (string, error) {
			m, err := s.Read(ctx)
			if err != nil {
				return "", err
			}
			return m.Executed.String(), nil
		},
	}}
}

func (g *Guard) applies() bool { return g.o.Server.Dialect().KillEndsAckWait }

// Observe takes each state of the server that the role loop acts on. m may be nil.
func (g *Guard) Observe(m *protocol.MySQL) {
	if m == nil {
		return
	}
	if on := m.SemiSync.SourceEnabled; g.source.Swap(on) != on {
		g.wake.Set()
	}
	if g.Lapsed() && g.settled(m) {
		g.forget()
	}
}

// Run works until ctx is done. It sends no queries to a replica or to a primary without semi-sync.
func (g *Guard) Run(ctx context.Context) error {
	if !g.applies() {
		return nil
	}
	g.Load()
	var group sync.WaitGroup
	defer group.Wait()
	group.Go(func() { g.keepStored(ctx) })
	group.Go(func() { g.requestAcks(ctx) })
	// idle is true once the server has been read after the source was disabled.
	for idle := false; ctx.Err() == nil; {
		source := g.source.Load()
		if g.o.Running() && (source || !idle) {
			err := g.check(ctx)
			if idle = err == nil && !source && !g.stall.Pending(); err != nil {
				g.o.Log.V(1).Info("cannot check the waiting commits", "error", err.Error())
			}
		}
		if idle && !source {
			g.wake.Wait(ctx, pace.FactsEvery)
		} else {
			clock.Tick(ctx, pace.AcksEvery)
		}
	}
	return nil
}

// check reads the server once, and acts on that.
func (g *Guard) check(ctx context.Context) error {
	read, stop := context.WithTimeout(ctx, pace.ReadTimeout)
	defer stop()
	now, err := g.server.counters(read)
	if err != nil {
		return err
	}
	g.trackStall(ctx, now)
	err = g.setLimit(ctx, g.stall.Limited)
	g.trackLapse(ctx, now, g.stall.Limited)
	if g.Lapsed() && now.Active && now.Replicas > 0 {
		g.uncovered.Set()
	}
	return err
}

// trackStall updates the stall, and runs the probe that it calls for.
func (g *Guard) trackStall(ctx context.Context, now mysql.AckCounters) {
	before, earlier := g.stall, g.probe
	g.stall = before.Observe(role.LapseReading(now), g.contact(ctx))
	if g.probe != nil && !g.stall.Probes() {
		g.probe.stop()
		g.probe = nil
	}
	if g.stall.StartsProbe() {
		g.probe = g.startProbe(ctx, earlier)
	}
	switch {
	case g.stall.Limited && !before.Limited:
		g.o.Log.Info("commits are waiting and no semi-sync replica answers; disconnecting clients and limiting logins, because a KILL QUERY would report success")
	case before.Limited && !g.stall.Limited:
		g.o.Log.Info("commits are no longer blocked; accepting new client connections")
	}
}

// setLimit sets or lifts the login limit. It sets it at every call, because admitting clients lifts it too. Then it
// disconnects the earlier clients, which could cancel a commit on an open connection.
func (g *Guard) setLimit(ctx context.Context, limit bool) error {
	g.limiting.Lock()
	defer g.limiting.Unlock()
	if !limit && g.unlimited {
		return nil
	}
	err := g.server.limitLogins(ctx, limit)
	g.unlimited, g.disconnected = err == nil && !limit, g.disconnected && limit
	if err == nil && limit && !g.disconnected {
		err = g.server.disconnect(ctx)
		g.disconnected = err == nil
	}
	return err
}

// Freeze keeps logins unlimited until release is called. It fails if they are limited or a lapse is open, because the
// next manager may be a release that knows neither.
func (g *Guard) Freeze() (release func(), err error) {
	g.limiting.Lock()
	if g.applies() && (!g.unlimited || g.Lapsed()) {
		g.limiting.Unlock()
		return nil, errors.New("commits are waiting for a semi-sync acknowledgement, or finished without one")
	}
	return g.limiting.Unlock, nil
}

// Resume precedes Run for a server from before an exec. What its counters show so far is no open lapse; see Freeze.
func (g *Guard) Resume() { g.inherited = true }
