package liveness

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// quietAfter is how long a replica may receive nothing before it tries to connect to the primary.
	quietAfter = flavor.HeartbeatPeriod + 500*time.Millisecond
	// checkEvery is the pause between two checks. reachedPause replaces it after the primary has responded.
	checkEvery   = 250 * time.Millisecond
	reachedPause = 3 * time.Second
)

// PartitionProbe finds out why a semi-sync replica receives nothing. It opens no connection while replication works.
type PartitionProbe struct {
	o      ProbeOptions
	report func() protocol.Report
	state  atomic.Pointer[protocol.Partition]
	logins sync.WaitGroup
}

// NewPartitionProbe returns a probe that is not running yet. report returns this instance's current report.
func NewPartitionProbe(o ProbeOptions, report func() protocol.Report) *PartitionProbe {
	return &PartitionProbe{o: o, report: report}
}

// Report returns Report.Partition. Callers must not modify it.
func (p *PartitionProbe) Report() *protocol.Partition { return p.state.Load() }

// Run probes until ctx is done.
func (p *PartitionProbe) Run(ctx context.Context) error {
	defer p.logins.Wait()
	for clock.Tick(ctx, checkEvery) {
		if c := p.o.Cluster(); p.quiet(c) {
			p.follow(ctx, c.Status.CurrentPrimaryGeneration)
			p.publish(nil)
		}
	}
	return nil
}

// quiet reports whether this instance should be receiving from the primary, and is not.
func (p *PartitionProbe) quiet(c *api.Cluster) bool {
	if c == nil || !c.SemiSyncEnabled() || c.Status.CurrentPrimary == "" || c.Status.CurrentPrimary == p.o.Instance ||
		slices.Contains(c.Status.DivergedInstances, p.o.Instance) {
		return false
	}
	r := p.report()
	if r.MySQL == nil {
		return false
	}
	channel := r.MySQL.Replication
	return channel == nil || !channel.Connected || protocol.HostInstance(channel.SourceHost) != c.Status.CurrentPrimary ||
		channel.HeartbeatAgeMillis >= quietAfter.Milliseconds()
}

// follow connects to the primary of a generation for as long as this instance receives nothing from it.
func (p *PartitionProbe) follow(ctx context.Context, generation int64) {
	var silence time.Duration
	for c := p.o.Cluster(); ctx.Err() == nil && p.quiet(c) && c.Status.CurrentPrimaryGeneration == generation; c = p.o.Cluster() {
		began := p.o.Clock.Now()
		if p.connect(ctx, c.Status.CurrentPrimary) != lost {
			silence = 0
			p.publish(nil)
			clock.Sleep(ctx, reachedPause)
			continue
		}
		// A longer attempt means that this process did not run.
		silence += min(p.o.Clock.Now()-began, dialTimeout)
		if silence >= protocol.PartitionTimeout(c) {
			p.publish(&protocol.Partition{Generation: generation, Reaches: p.reachedReplicas(ctx, c)})
			clock.Sleep(ctx, retryPause)
		} else if clock.Sleep(ctx, checkEvery) {
			silence += checkEvery
		}
	}
}

func (p *PartitionProbe) reachedReplicas(ctx context.Context, c *api.Cluster) []string {
	return slices.DeleteFunc(slices.Clone(c.Status.InstanceNames), func(name string) bool {
		return name == p.o.Instance || name == c.Status.CurrentPrimary || p.connect(ctx, name) != accepted
	})
}

// attempt is the outcome of connecting to a server.
type attempt int

const (
	// inconclusive means that the instance has no address, or that its server is not running.
	inconclusive attempt = iota
	accepted
	lost
)

func (p *PartitionProbe) connect(ctx context.Context, instance string) attempt {
	lookup, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	addresses, err := p.o.Resolve(lookup, instance)
	if err != nil || len(addresses) == 0 {
		return inconclusive
	}
	l := link{o: p.o, instance: instance}
	for _, address := range addresses {
		conn, err := l.dial(ctx, p.o.Server, address)
		if errors.Is(err, syscall.ECONNREFUSED) {
			return inconclusive
		}
		if err == nil {
			// mysqld would count a bare connection towards max_connect_errors.
			p.logins.Go(func() {
				if session, err := l.open(ctx, p.o.Server, conn, address); err == nil {
					_ = session.Close()
				}
			})
			return accepted
		}
	}
	return lost
}

func (p *PartitionProbe) publish(is *protocol.Partition) {
	was := p.state.Swap(is)
	if was == nil && is == nil || was != nil && is != nil && slices.Equal(was.Reaches, is.Reaches) {
		return
	}
	if is != nil {
		p.o.Log.Info("cannot connect to the primary", "reachableReplicas", is.Reaches)
	}
	p.o.Changed()
}
