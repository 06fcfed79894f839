package liveness

import (
	"context"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// The code in probe*.go measures how long a replica has been unable to reach the primary (protocol.PrimaryContact).
//
// The probe escalates, so that it is cheap while all is well:
//
//  1. It pings the primary's manager on a kept connection. That ping also carries the grant.
//  2. While a ping is overdue, it also connects to the manager's port. The primary's kernel accepts that connection, so
//     a starved manager counts as contact. That ends when neither process has responded for 4 s, as in a frozen Pod.
//  3. While the manager does not respond, it logs in to the primary's mysqld and pings that. It completes the
//     login, because mysqld counts a bare connection as aborted and blocks the host after max_connect_errors of them.
//
// A refused connection is not contact: nothing listens on that port. The probe remembers the primary's addresses, so it
// needs DNS only to find new ones, and it reports nothing until it knows one. It never calls the API server.
//
// When in doubt, the probe reports contact. A failover then waits for the primary's lease.
//
// PartitionProbe is for a primary that keeps its lease; see protocol.Partition.

const (
	// A round of probes starts every tenth of the failure timeout, and at least every maxInterval. The silence counts
	// from the last round that reached the primary, so it starts at most one interval before the real loss.
	roundsPerTimeout = 10
	maxInterval      = 200 * time.Millisecond
	// idleInterval is how often an instance that probes nothing checks whether it should.
	idleInterval = time.Second
)

// ProbeOptions configure a Probe.
type ProbeOptions struct {
	// Instance is this instance's name.
	Instance string
	// Cluster returns the last seen Cluster, or nil.
	Cluster func() *api.Cluster
	// Resolve returns the addresses of an instance.
	Resolve func(ctx context.Context, instance string) ([]netip.Addr, error)
	// Manager and Server connect to an instance's manager and to its mysqld.
	Manager, Server Endpoint
	// Withheld returns Report.Withheld. It may be nil.
	Withheld func() api.RevocationID
	Clock    clock.Clock
	// Changed is called when a report must be sent at once.
	Changed func()
	Log     logr.Logger
}

// Probe probes the current primary of a Cluster that fences by acknowledgements.
type Probe struct {
	o     ProbeOptions
	state atomic.Pointer[protocol.PrimaryContact]
	// withheld belongs to Run.
	withheld api.RevocationID
}

// NewProbe returns a Probe that is not running yet.
func NewProbe(o ProbeOptions) *Probe { return &Probe{o: o} }

// Report returns Report.PrimaryContact. Callers must not modify it.
func (p *Probe) Report() *protocol.PrimaryContact { return p.state.Load() }

// target is the primary to probe. The zero value is none.
type target struct {
	instance   string
	generation int64
	timeout    time.Duration
}

func (p *Probe) target() target {
	c := p.o.Cluster()
	if c == nil || !c.FencesByAcknowledgements() || c.Status.CurrentPrimary == "" || c.Status.CurrentPrimary == p.o.Instance {
		return target{}
	}
	return target{c.Status.CurrentPrimary, c.Status.CurrentPrimaryGeneration, c.Spec.FailureTimeout()}
}

// contact returns the report for a silence of this length.
func (t target) contact(silence time.Duration) *protocol.PrimaryContact {
	c := &protocol.PrimaryContact{Instance: t.instance, Generation: t.generation, TimedOut: silence >= t.timeout}
	if silence >= t.timeout/2 {
		c.SilentMillis = silence.Milliseconds()
	}
	return c
}

// Run probes until ctx is done.
func (p *Probe) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		if t := p.target(); t != (target{}) {
			p.follow(ctx, t)
			continue
		}
		p.publish(nil)
		clock.Tick(ctx, idleInterval)
	}
	return nil
}

// follow probes one primary until the target changes or ctx is done.
func (p *Probe) follow(ctx context.Context, t target) {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	l := newLink(p.o, t.instance)
	l.start(ctx, &running)

	interval := min(t.timeout/roundsPerTimeout, maxInterval)
	next := time.NewTimer(interval)
	defer next.Stop()
	began := p.o.Clock.Now()
	for p.target() == t {
		p.noteWithheld()
		if silence, known := l.silence(); known {
			p.publish(t.contact(silence))
		} else {
			p.publish(nil)
		}
		select {
		case <-ctx.Done():
			return
		case <-l.resumed:
		case <-next.C:
			// A late round means that this process did not run. Responses may be waiting to be read.
			now := p.o.Clock.Now()
			if now-began <= 2*interval {
				l.count(interval)
			}
			began = now
			next.Reset(interval)
			l.probe(ctx, &running)
		}
	}
}

// noteWithheld has a report sent when the last grant has run out during a revocation.
func (p *Probe) noteWithheld() {
	if p.o.Withheld == nil {
		return
	}
	if id := p.o.Withheld(); id != p.withheld {
		p.withheld = id
		p.o.Changed()
	}
}

// publish stores the state, and has it sent at once if more than the length of the silence has changed.
func (p *Probe) publish(c *protocol.PrimaryContact) {
	was, is := p.state.Swap(c).Coarse(), c.Coarse()
	if was == nil && is == nil || was != nil && is != nil && *was == *is {
		return
	}
	p.o.Changed()
	switch {
	case is == nil:
	case is.TimedOut:
		p.o.Log.Info("the primary is unreachable", "primary", c.Instance, "silentMillis", c.SilentMillis)
	case was != nil && was.TimedOut && was.Generation == is.Generation && is.SilentMillis == 0:
		p.o.Log.Info("the primary is reachable again", "primary", c.Instance)
	}
}
