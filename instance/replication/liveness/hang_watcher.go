package liveness

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/procfs"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role/hang"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// The code in hang*.go samples mysqld for package hang, and kills a hung server when that is due. It runs beside the role
// loop and waits for neither mysqld nor a volume, because those are what hangs.

// Process is the supervised mysqld.
type Process interface {
	State() mysqld.State
	Kill()
}

// HangOptions configure a HangWatcher.
type HangOptions struct {
	// Instance is this instance's name.
	Instance string
	Process  Process
	// Socket is the path of the server's Unix socket.
	Socket string
	// Committing returns the sessions that are in a commit and wait for no lock or acknowledgement.
	Committing func(context.Context) ([]uint64, error)
	// Volumes are the directories that the server writes to. PendingWrite returns how long the test write to one of them
	// has been running.
	Volumes      []string
	PendingWrite func(volume int) time.Duration
	// Paused reports whether a volume snapshot is being taken, for which the CSI driver may freeze the file system.
	Paused func() bool
	// Suspended reports whether the watchdog has paused the server, which is no hang. It may be nil.
	Suspended func() bool
	// Cluster returns the last seen Cluster, or nil.
	Cluster func() *api.Cluster
	// Peers returns the reports of those instances that answer within a bounded time.
	Peers func(ctx context.Context, instances []string) []protocol.Report
	// Report returns the current report. Changed is called when State has changed.
	Report  func() protocol.Report
	Changed func()
	Clock   clock.Clock
	Log     logr.Logger
}

// HangWatcher watches one instance's server across its restarts.
type HangWatcher struct {
	o HangOptions

	mu      sync.Mutex
	hang    protocol.Hang
	working bool
	answer  answer
	// wroteAt is when the server last wrote or committed, and hungAt when the present hang was detected.
	wroteAt, hungAt time.Duration

	kills    int
	killedAt time.Duration
}

// NewHangWatcher returns a HangWatcher that is not running yet.
func NewHangWatcher(o HangOptions) *HangWatcher { return &HangWatcher{o: o} }

// State returns how the server hangs, and otherwise whether it has lately been seen to work.
func (w *HangWatcher) State() (_ protocol.Hang, working bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.hang, w.working
}

// Run watches until ctx is done.
func (w *HangWatcher) Run(ctx context.Context) error {
	var probing sync.WaitGroup
	defer probing.Wait()
	probing.Go(func() { w.probe(ctx) })
	disks := openDisks(w.o.Volumes)
	for clock.Tick(ctx, hang.Every) {
		if st := w.o.Process.State(); st.Pid != 0 {
			w.follow(ctx, st.Pid, disks)
		}
		w.publish("", false)
	}
	return nil
}

// follow judges one process until it has exited. A killed one keeps its verdict for as long as it exists.
func (w *HangWatcher) follow(ctx context.Context, pid int, disks []disk) {
	var judge hang.Judge
	var executed gtid.Set
	p := process{mount: procfs.DefaultMountPoint, pid: pid}
	workedAt := w.o.Clock.Now()
	for st := w.o.Process.State(); st.Pid == pid && ctx.Err() == nil; st = w.o.Process.State() {
		pause := clock.Tick
		switch r := w.o.Report(); {
		case w.o.Suspended != nil && w.o.Suspended():
			judge, workedAt = hang.Judge{}, w.o.Clock.Now()
		case !st.Killed && r.Provision == nil:
			s, full := w.sample(&p, disks, st)
			if r.MySQL != nil && !r.MySQL.Executed.Equal(executed) {
				s.Wrote, executed = true, r.MySQL.Executed
			}
			if s.Wrote || s.Active || full {
				workedAt = s.At
			}
			if suspicious(s) {
				pause = clock.Sleep
			}
			w.noteWrite(s)
			v := judge.Observe(s)
			w.publish(v.Hang, v.Hang == "" && s.At-workedAt < hang.IdleAfter)
			if !hang.KeepsMajority(v, r.Group()) {
				w.killIfDue(v, p, s.At)
			}
		}
		pause(ctx, hang.Every)
	}
}

// suspicious reports whether one of the judge's timeouts may be running.
func suspicious(s hang.Sample) bool {
	return s.Stopped || s.Silent || len(s.Committing) > 0 || slices.ContainsFunc(s.Disks, func(d hang.Disk) bool { return d.Stalled })
}

// sample also reports whether the server has no free connection.
func (w *HangWatcher) sample(p *process, disks []disk, st mysqld.State) (_ hang.Sample, full bool) {
	w.mu.Lock()
	a := w.answer
	w.mu.Unlock()
	if st.Server != protocol.ServerRunning {
		a = answer{}
	}
	s := p.sample(w.o.Clock.Now(), a.silent || len(a.committing) > 0)
	s.Silent, s.Committing = a.silent, a.committing
	for n := range disks {
		s.Disks = append(s.Disks, disks[n].sample(w.o.PendingWrite(n) > 0 && !w.o.Paused()))
	}
	return s, a.full
}

func (w *HangWatcher) noteWrite(s hang.Sample) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if s.Wrote {
		w.wroteAt = s.At
	}
}

func (w *HangWatcher) publish(h protocol.Hang, working bool) {
	w.mu.Lock()
	changed := h != w.hang
	if changed {
		w.hungAt = w.o.Clock.Now()
	}
	w.hang, w.working = h, working
	w.mu.Unlock()
	if !changed {
		return
	}
	if h != "" {
		w.o.Log.Info("mysqld hangs", "evidence", h.Describe())
	}
	w.o.Changed()
}

func (w *HangWatcher) killIfDue(v hang.Verdict, p process, now time.Duration) {
	if now-w.killedAt >= hang.ForgetAfter {
		w.kills = 0
	}
	if !hang.KillDue(v, w.o.Cluster(), w.o.Instance, w.kills) || w.awaitsPeer(v.Hang) {
		return
	}
	w.kills, w.killedAt = w.kills+1, now
	w.o.Log.Info("killing mysqld because it hangs", "evidence", v.Hang.Describe(), "threads", p.describeThreads())
	w.o.Process.Kill()
}

// awaitsPeer reports whether the other members' disks may have paused too.
func (w *HangWatcher) awaitsPeer(h protocol.Hang) bool {
	needed := hang.NeedsPeer(h, w.o.Cluster())
	w.mu.Lock()
	defer w.mu.Unlock()
	return needed && !w.answer.peerWrote
}
