package lag

import (
	"context"
	"sync"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/peers"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// Options configure a Meter.
type Options struct {
	// Cluster returns the last seen Cluster with its defaults, or nil.
	Cluster func() *api.Cluster
	// Report returns this instance's current report.
	Report func() protocol.Report
	Peers  peers.Asker
	// Locked reports whether a session waits for a lock that blocks all writes. It may be nil.
	Locked func(context.Context) bool
	// File keeps the newest executed sample across restarts.
	File  string
	Clock clock.Clock
	Log   logr.Logger
}

// Meter measures the lag of a replica, and how long the commits of a primary have been waiting for acknowledgements or a global lock.
type Meter struct {
	o          Options
	wake, save clock.Signal

	mu      sync.Mutex
	samples samples
	enabled bool
	// replica reports whether the server responds and does not serve as the primary.
	replica bool
	stall   clock.Stall
	waiting time.Duration
	// lock and locked are the same for a global lock.
	lock   clock.Stall
	locked time.Duration
}

// New returns a Meter that is not running yet.
func New(o Options) *Meter { return &Meter{o: o, wake: clock.NewSignal(), save: clock.NewSignal()} }

// Wake makes the Meter check for a role change now.
func (m *Meter) Wake() { m.wake.Set() }

// State returns the measurements, or nil while the heartbeat is disabled.
func (m *Meter) State() *protocol.Heartbeat {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.enabled {
		return nil
	}
	out := &protocol.Heartbeat{Passive: true, WaitingMillis: max(m.waiting, m.locked).Milliseconds(), Unacknowledged: m.waiting > 0}
	if s := m.samples.executed; s != nil && m.replica {
		out.LagMillis = new((m.o.Clock.Now() - s.at).Milliseconds())
	}
	return out
}

// Run measures until ctx is done.
func (m *Meter) Run(ctx context.Context) error {
	go m.persist(ctx) // not awaited: a hung volume would keep the manager from exiting
	var group sync.WaitGroup
	group.Go(func() {
		for ctx.Err() == nil {
			m.checkLock(ctx)
			clock.Sleep(ctx, m.samplePrimary(ctx))
		}
	})
	for ctx.Err() == nil {
		m.wake.Wait(ctx, m.observe())
	}
	group.Wait()
	return nil
}

// longestInterval keeps a long heartbeat interval from delaying the first reading after a start or a failover.
const longestInterval = 5 * time.Second

// interval returns the time between two samples, and whether c asks for any.
func interval(c *api.Cluster) (every time.Duration, enabled bool) {
	if c == nil || !c.HeartbeatEnabled() {
		return api.DefaultHeartbeatInterval, false
	}
	return min(c.HeartbeatInterval(), longestInterval), true
}

// samplePrimary requests the position of the primary, if that is another instance, and returns when to do so again.
func (m *Meter) samplePrimary(ctx context.Context) time.Duration {
	c, own := m.o.Cluster(), m.o.Report()
	every, enabled := interval(c)
	if !enabled || c.Status.CurrentPrimary == "" || c.Status.CurrentPrimary == own.Instance {
		return every
	}
	at := m.o.Clock.Now() // the primary reads its position after this
	for _, r := range m.o.Peers.Ask(ctx, []string{c.Status.CurrentPrimary}) {
		if report.LeadingPrimary(r) && r.ClusterUID == own.ClusterUID {
			m.add(sample{at, r.MySQL.Executed})
		}
	}
	return max(every-(m.o.Clock.Now()-at), 0)
}

// checkLock measures how long a primary has committed nothing while a session waits for a global lock.
func (m *Meter) checkLock(ctx context.Context) {
	var locked bool
	var commits uint64
	if r := m.o.Report(); m.o.Locked != nil && report.LeadingPrimary(r) && r.MySQL.Writable() {
		locked, commits = m.o.Locked(ctx), r.MySQL.Executed.Count()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.locked = m.lock.Track(locked, commits, m.o.Clock.Now())
}

func (m *Meter) add(s sample) {
	m.mu.Lock()
	m.samples.add(s)
	m.mu.Unlock()
	m.wake.Set()
}

// observe compares the samples with this instance's position, and returns when to do so again.
func (m *Meter) observe() time.Duration {
	c, r, now := m.o.Cluster(), m.o.Report(), m.o.Clock.Now()
	every, enabled := interval(c)
	primary := report.LeadingPrimary(r)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.enabled, m.replica, m.waiting = enabled, r.MySQL != nil && !primary, 0
	if enabled && primary {
		s := r.MySQL.SemiSync
		m.waiting = m.stall.Track(s.Waiting > 0 || !s.CanAcknowledge(), s.Done, now)
		// After a step-down this sample gives the lag until the next primary is writable.
		m.samples.add(sample{now, r.MySQL.Executed})
	} else {
		m.stall.Reset()
	}
	if enabled && r.MySQL != nil && m.samples.advance(protocol.TimelineOf(&c.Status), r.MySQL.Executed) {
		m.save.Set()
	}
	return every
}
