package archivefeed

import (
	"context"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sync/semaphore"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replicacluster"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// staleAfter is the age at which a poll no longer shows that nothing is missing.
const staleAfter = 10 * time.Second

// Archive answers requests, one at a time; see Reader.
type Archive interface {
	Read(ctx context.Context, q Request) Reply
	// Close releases what Read needs, until the next call.
	Close()
}

// Options configure a Feed.
type Options struct {
	Archive Archive
	Server  *mysql.Server
	// Cluster returns the last seen Cluster, or nil.
	Cluster func() *api.Cluster
	// Leads reports whether the instance is the primary of a replica cluster. No relay log file is started otherwise.
	Leads func() bool
	// StoreFile holds the source's store. BinlogDir holds the server's binary and relay logs.
	StoreFile string
	BinlogDir func() string
	// Changed is called when Observe has news.
	Changed func()
	Log     logr.Logger
}

// Feed is the replicacluster.Feed of an archive. It does nothing without Run.
type Feed struct {
	o       Options
	channel channel
	wake    clock.Signal
	// turn is held while the channel is created or removed.
	turn *semaphore.Weighted

	mu sync.Mutex
	// applying is true from Start until Stop or a failure of the applier. receiving also ends with Drain.
	applying, receiving bool
	delay               time.Duration
	// pending are the transactions of the relay log file that is being applied.
	pending gtid.Set
	// failure is why the applier stopped. undelivered is why the last download failed.
	failure, undelivered *protocol.SourceProblem
	// last is the last poll, which began at polledAt. polled is closed after the next one.
	last     Reply
	polledAt time.Time
	polled   chan struct{}
	// readAt is when the last Read returned.
	readAt               time.Time
	reading, downloading bool
}

var _ replicacluster.Feed = (*Feed)(nil)

// NewFeed returns a stopped Feed.
func NewFeed(o Options) *Feed {
	return &Feed{
		o: o, channel: channel{server: o.Server, dir: o.BinlogDir},
		wake: clock.NewSignal(), turn: semaphore.NewWeighted(1), polled: make(chan struct{}),
	}
}

func (f *Feed) locked(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

// publish records a poll and wakes Read. It is called with the mutex held.
func (f *Feed) publish(reply Reply, began time.Time) {
	close(f.polled)
	f.last, f.polledAt, f.polled = reply, began, make(chan struct{})
}

// Version implements replicacluster.Feed. New settings of the same source's store take effect with the next poll.
func (f *Feed) Version() protocol.SourceAccessVersion {
	if c := f.o.Cluster(); c != nil && c.Spec.Replica != nil {
		return protocol.SourceAccessVersion("archive/" + c.Spec.Replica.Source)
	}
	return ""
}

// Read implements replicacluster.Feed. It waits for the next poll that reaches the end of the archive, because a forced promotion
// applies only what one Read returns. If a download outlasts ctx, the store works, and the poll before it counts.
func (f *Feed) Read(ctx context.Context) (protocol.SourceState, *protocol.SourceProblem) {
	began := time.Now()
	f.locked(func() { f.reading = true })
	defer f.locked(func() { f.reading, f.readAt = false, time.Now() })
	f.wake.Set()
	for {
		f.mu.Lock()
		last, polled := f.last, f.polled
		fresh := f.polledAt.After(began) && !last.More || f.downloading && ctx.Err() != nil
		f.mu.Unlock()
		switch {
		case fresh && last.Read:
			return protocol.SourceState{Archive: true, Executed: last.Archived}, nil
		case fresh:
			return protocol.SourceState{}, last.Problem
		case ctx.Err() != nil:
			return protocol.SourceState{}, &protocol.SourceProblem{Reason: api.ReasonSourceUnreachable, Message: "the source's store does not answer in time"}
		}
		select {
		case <-polled:
		case <-ctx.Done():
		}
	}
}

// Observe implements replicacluster.Feed.
func (f *Feed) Observe(ctx context.Context) (*role.Channel, error) {
	if c := f.state(); c.Applying || c.ApplierFailed {
		return c, nil
	}
	exists, running, err := f.channel.find(ctx)
	if !exists {
		return nil, err
	}
	return &role.Channel{Applying: running}, nil
}

func (f *Feed) state() *role.Channel {
	f.mu.Lock()
	defer f.mu.Unlock()
	c := &role.Channel{
		Receiving: f.receiving, Applying: f.applying, Connected: f.receiving && f.last.Read, Received: f.pending,
		Delay: f.delay, Delayed: f.last.Held && f.pending.IsEmpty(), ApplierFailed: f.failure != nil,
	}
	for _, p := range []*protocol.SourceProblem{f.undelivered, f.last.Problem, f.failure} {
		if p != nil {
			c.Problem = p
		}
	}
	switch {
	case !f.last.Oldest.IsZero():
		c.Lag = new(max(time.Since(f.last.Oldest), 0))
	case f.last.Read && f.last.Problem == nil && time.Since(f.polledAt) < staleAfter:
		c.Lag = new(time.Duration(0))
	}
	return c
}

// AppliedUntil is a time up to which the server has every commit of the source; zero if that is unknown.
func (f *Feed) AppliedUntil() time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.last.Until
}

// Start implements replicacluster.Feed. A problem of the archive is retried with every poll, so it outlasts Start.
func (f *Feed) Start(ctx context.Context, o replicacluster.StartOptions) error {
	if c := f.state(); !c.Applying || c.ApplierFailed {
		if err := f.Remove(ctx); err != nil {
			return err
		}
	}
	f.locked(func() {
		if o.Delay != f.delay {
			f.last.Held = false // A forced promotion must not take it for the effect of the new delay.
		}
		f.applying, f.receiving, f.delay = true, true, o.Delay
	})
	f.wake.Set()
	return nil
}

// Drain implements replicacluster.Feed. Only transactions whose delay is over are ever received.
func (f *Feed) Drain(_ context.Context, delay time.Duration) error {
	f.locked(func() { f.receiving, f.delay = false, delay })
	return nil
}

// Stop implements replicacluster.Feed. It is Remove, because the archive still has what the relay log had.
func (f *Feed) Stop(ctx context.Context) error { return f.Remove(ctx) }

// Remove implements replicacluster.Feed.
func (f *Feed) Remove(ctx context.Context) error {
	f.locked(func() { f.receiving = false })
	if err := f.turn.Acquire(ctx, 1); err != nil {
		return err
	}
	defer f.turn.Release(1)
	if err := f.channel.remove(ctx); err != nil {
		return err
	}
	f.locked(func() { f.applying, f.pending, f.failure, f.undelivered = false, gtid.Set{}, nil, nil })
	return nil
}
