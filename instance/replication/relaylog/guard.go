package relaylog

import (
	"context"
	"fmt"
	"path/filepath"
	"sync/atomic"

	"github.com/go-logr/logr"
	"golang.org/x/sync/semaphore"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replication/rewind"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/nodata"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Options configure a Guard.
type Options struct {
	Server *mysql.Server
	// StateDir gets the record of a loss. LogDir has the relay logs and the binary logs.
	StateDir, DataDir, LogDir string
	// Lapsed returns role.Crash.Lapsed; nil for never.
	Lapsed func() bool
	// Primary returns the facts of the current primary, which may be this instance; nil if it is unreachable or does not lead.
	Primary func(context.Context) *protocol.MySQL
	// Cache identifies the page cache that holds the volume's unflushed writes. It must not be empty.
	Cache string
	// Policy returns the Cluster's policy. known is false before the Cluster is read and while the server is not running.
	Policy func() (p Policy, known bool)
	// PauseRole waits for the role's running step and blocks the next one until resume is called.
	PauseRole func(context.Context) (resume func(), err error)
	// Rewinder is set on MySQL. Live reads the Cluster from the API server.
	Rewinder *rewind.Rewinder
	Live     func(context.Context) (*api.Cluster, error)
	// Cluster returns the cached Cluster, or nil. Without it, transactions without data are not removed.
	Cluster func() *api.Cluster
	// Changed is called when StartDelay changes. It may be nil.
	Changed func()
	Log     logr.Logger
}

// Guard is a Server whose facts include the relay log on the volume, and whose steps do not discard it.
type Guard struct {
	*mysql.Server

	o           Options
	record      record
	flusher     flusher
	withoutData withoutData
	// turn is held for a scan, a step and a change of the mark, so that none overlaps another. It protects files and failedAt.
	turn  *semaphore.Weighted
	files files
	// failedAt is the executed set when the applier last failed to read the relay log; nil if it has not.
	failedAt *gtid.Set
	// flushFailed is the result of the last flush.
	flushFailed atomic.Bool
	// checked is set by the first CheckFiles. Until then another manager may own the volume.
	checked atomic.Bool
	// last has the position, the channel and the semi-sync state of the last read; nil before the first.
	last atomic.Pointer[protocol.MySQL]
	// replay is the end of the backlog from when the channel leaves GTID mode until it returns.
	replay atomic.Pointer[gtid.Set]
	// seen is the received position at the last read; nil if it was executed.
	seen atomic.Pointer[gtid.Set]
	// truncating is set from a start that truncates until the server answers.
	truncating atomic.Bool
	// delay is the result of StartDelay.
	delay atomic.Pointer[string]
}

// NewGuard reads nothing yet.
func NewGuard(o Options) *Guard {
	return &Guard{
		Server: o.Server, o: o, turn: semaphore.NewWeighted(1),
		record: record{path: filepath.Join(o.StateDir, recordFile), changed: clock.NewSignal()}, files: files{dir: o.LogDir},
		flusher:     flusher{dir: o.LogDir, sync: syncFile},
		withoutData: withoutData{finder: nodata.Finder{Dir: o.LogDir, Log: o.Log}, reading: semaphore.NewWeighted(allReaders)},
	}
}

func stopped(m *protocol.MySQL) bool {
	return m.Replication != nil && !m.Replication.IORunning && !m.Replication.SQLRunning
}

// hidesBacklog reports whether only the files show what the server has received.
func (g *Guard) hidesBacklog(m *protocol.MySQL) bool { return !g.Dialect().KeepsRelayLog && stopped(m) }

// Read reads the server's facts. While a scan takes longer than ctx allows, it fails rather than report too little.
func (g *Guard) Read(ctx context.Context) (*protocol.MySQL, error) {
	seen := g.seen.Load()
	m, err := g.readRunning(ctx)
	if err == nil && g.hidesBacklog(m) {
		m, err = g.readStopped(ctx)
	}
	if err == nil {
		err = g.noteTruncation(ctx, m)
	}
	if err != nil {
		return nil, err
	}
	if seen != nil && !m.Held().Contains(*seen) {
		// For example, a user stopped and started replication.
		g.lose(debt{Position: *seen}, "the server discarded it")
	}
	if m.Unapplied().IsEmpty() {
		g.seen.Store(nil)
	} else {
		g.seen.Store(new(m.Replication.Received))
	}
	d, _, err := g.record.get()
	if err != nil {
		return nil, err
	}
	if g.unreadable(m) && !d.Damaged {
		d = debt{Unknown: true, Damaged: true}
		g.lose(d, fmt.Sprintf("the applier stopped with error %d", m.Replication.SQLErrno))
	}
	m.RelayLogLost = d.Unknown || !m.Held().Contains(d.Position) || m.TruncatedAt != nil
	return m, nil
}

// readRunning returns facts that are complete unless both threads are stopped.
func (g *Guard) readRunning(ctx context.Context) (*protocol.MySQL, error) {
	end := g.replay.Load()
	m, _, err := g.readData(ctx)
	if err != nil {
		return nil, err
	}
	g.last.Store(&protocol.MySQL{Executed: m.Executed, Replication: m.Replication, SemiSync: m.SemiSync})
	r := m.Replication
	if r == nil || r.Connected {
		g.replay.CompareAndSwap(end, nil) // A user may have reconfigured the channel.
		return m, nil
	}
	if later := g.replay.Load(); later != nil {
		end = later
	}
	if end != nil && r.SQLRunning {
		r.Received = *end
		r.Replaying = !m.Unapplied().IsEmpty()
	}
	return m, nil
}

// readStopped lets the scan finish when ctx ends, so that a later call finds its result.
func (g *Guard) readStopped(ctx context.Context) (*protocol.MySQL, error) {
	if err := g.turn.Acquire(ctx, 1); err != nil {
		return nil, fmt.Errorf("waiting to read the relay log: %w", err)
	}
	var m *protocol.MySQL
	done := make(chan error, 1)
	go func() {
		defer g.turn.Release(1)
		var err error
		m, _, err = g.inspect(ctx)
		done <- err
	}()
	select {
	case err := <-done:
		return m, err
	case <-ctx.Done():
		return nil, fmt.Errorf("reading the relay log: %w", ctx.Err())
	}
}

// inspect returns complete facts, and the backlog if both threads are stopped. The caller holds turn.
func (g *Guard) inspect(ctx context.Context) (*protocol.MySQL, backlog, error) {
	m, err := g.readRunning(ctx)
	if err != nil || !g.hidesBacklog(m) {
		return m, backlog{}, err
	}
	b, fresh, err := g.files.backlog(m.Executed)
	if err != nil {
		return nil, backlog{}, err
	}
	if fresh && b.loss != "" {
		g.lose(debt{Unknown: true}, b.loss)
	}
	m.Replication.Received = b.received
	return m, b, nil
}

// lose records a loss. If the volume is full, the loss is still reported, and no step runs until it is saved.
func (g *Guard) lose(d debt, why string) {
	g.o.Log.Info("received transactions may be missing from the relay log; this instance does not count as a semi-sync "+
		"acknowledging replica in a failover until it has caught up", "reason", why)
	if err := g.record.add(d); err != nil {
		g.o.Log.Error(err, "recording the loss of the relay log")
	}
}
