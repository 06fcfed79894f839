package group

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/role/member"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// Loop keeps an instance in its replication group.
type Loop struct {
	o       Options
	wake    clock.Signal
	record  record
	history history
	// replicating is held by a step that starts or stops replication threads, and by Pause.
	replicating *semaphore.Weighted
	// hurried is set by a second signal. mayExit is set once the server may stop without a restart.
	hurried atomic.Bool
	mayExit clock.Signal

	reasserts atomic.Int64

	mu       sync.Mutex
	finished []finished

	// The rest belongs to Run's goroutine.
	memory  member.Memory
	journal journal
	// writersDue is when to look for refused writers again.
	writersDue time.Duration
}

// finished is a step that has ended.
type finished struct {
	step   member.Step
	result member.Result
	took   time.Duration
}

// New returns a Loop that is not running yet.
func New(o Options) *Loop {
	return &Loop{
		o: o, wake: clock.NewSignal(), mayExit: clock.NewSignal(), replicating: semaphore.NewWeighted(1),
		record: record{path: filepath.Join(o.StateDir, recordFile)}, journal: journal{log: o.Log},
		history: history{path: filepath.Join(o.StateDir, historyFile)},
	}
}

// Wake makes the loop decide again now.
func (l *Loop) Wake() { l.wake.Set() }

// Pause waits until no step starts or stops replication, and blocks such steps until resume is called.
func (l *Loop) Pause(ctx context.Context) (resume func(), err error) {
	if err := l.replicating.Acquire(ctx, 1); err != nil {
		return nil, fmt.Errorf("waiting for the running step to finish: %w", err)
	}
	return func() { l.replicating.Release(1) }, nil
}

// Run decides until ctx is done. It does not wait for running steps, since one may hang on the volume.
func (l *Loop) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		l.wake.Wait(ctx, l.decide(ctx))
	}
	return nil
}

// decide makes one decision, starts its steps and returns the pause before the next.
func (l *Loop) decide(ctx context.Context) time.Duration {
	l.collect()
	readAt := l.o.Clock.Now()
	facts, intent := l.observe(ctx)
	if ctx.Err() != nil {
		return 0
	}
	d := member.Decide(&l.memory, facts, intent)
	// An answer to a bootstrap is withdrawn before the step that invalidates it starts.
	l.o.Publish(facts.MySQL, readAt, report.Decision{Role: d.Role, Doing: d.Why, Errant: d.Errant, Membership: &d.Membership, Hold: d.Hold})
	l.journal.decided(d)
	for _, s := range d.Steps {
		go l.run(ctx, s, facts)
	}
	if d.Exit {
		l.mayExit.Set()
	}
	return d.Again
}

// collect passes the finished steps to the memory. It precedes the read of the server, which then shows their effect.
func (l *Loop) collect() {
	l.mu.Lock()
	done := l.finished
	l.finished = nil
	l.mu.Unlock()
	for _, f := range done {
		now := l.o.Clock.Now()
		l.memory.Finish(f.step, f.result, now)
		l.journal.finished(f, now)
	}
}

// observe reads the input of a decision. The Cluster comes last, because reading the server may be slow.
func (l *Loop) observe(ctx context.Context) (member.Facts, member.Intent) {
	st, _ := l.o.Instance.Stage()
	f := member.Facts{Instance: l.o.Name, Server: st.Server, Process: st.Pid, Held: st.Held}
	if l.o.Instance.Running() && f.Server == protocol.ServerRunning {
		f.MySQL, f.Silent = l.read(ctx)
		f.ApplierLocked = f.MySQL != nil && l.memory.WatchesApplier(l.o.Clock.Now()) && l.applierLocked(ctx)
		f.RefusedWriters = f.MayBeMisrouted() && l.refusedWriters(ctx)
	}
	if after, _ := l.o.Instance.Stage(); after.Pid != st.Pid || after.Server != st.Server {
		f = member.Facts{Instance: l.o.Name, Server: after.Server, Process: after.Pid, Held: after.Held}
	}
	f.NoRoom, f.StaleLogin, f.Stopping = l.o.NoRoom(), l.o.StaleLogin(), l.o.Stopping.Requested()
	i := member.IntentOf(l.o.Watcher.Cluster(), l.o.Name)
	i.NoSwitchover = i.NoSwitchover || l.o.Watcher.Deleted() || l.hurried.Load()
	if i.Bootstrap != nil && f.MySQL != nil {
		f.Recorded, f.RecordDamaged = l.record.last()
	}
	if f.MySQL != nil {
		f.History = l.history.read()
		f.NoHistory = f.History == nil
	}
	if l.o.Proxies != nil {
		f.Proxies = l.o.Proxies()
	}
	f.Now = l.o.Clock.Now()
	return f, i
}

func (l *Loop) read(ctx context.Context) (m *protocol.MySQL, timedOut bool) {
	serving, end := l.o.Instance.Serving(ctx)
	defer end()
	bounded, cancel := context.WithTimeout(serving, pace.ReadTimeout)
	defer cancel()
	m, err := l.o.Server.Read(bounded)
	if err != nil {
		l.o.Log.V(1).Info("cannot read the server", "error", err.Error())
		return nil, errors.Is(err, context.DeadlineExceeded) || errors.Is(bounded.Err(), context.DeadlineExceeded)
	}
	return m, false
}

func (l *Loop) applierLocked(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, report.ReadTimeout)
	defer cancel()
	locked, err := l.o.Server.ApplierLocked(ctx)
	if err != nil {
		l.o.Log.V(1).Info("cannot check whether the applier waits for a lock", "error", err.Error())
	}
	return locked
}

// refusedWriters checks only once per pace.RestPause, because such clients reconnect at once while their route is
// stale.
func (l *Loop) refusedWriters(ctx context.Context) bool {
	now := l.o.Clock.Now()
	if now < l.writersDue {
		return false
	}
	l.writersDue = now + pace.RestPause
	ctx, cancel := context.WithTimeout(ctx, report.ReadTimeout)
	defer cancel()
	sessions, err := l.o.Server.RefusedWriters(ctx)
	if err != nil {
		l.o.Log.V(1).Info("cannot list the sessions with refused writes", "error", err.Error())
	}
	return len(sessions) > 0
}
