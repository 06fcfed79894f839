package reload

import (
	"context"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
)

// DriftInterval is the usual time between two readings.
const DriftInterval = 30 * time.Second

// DriftWatcher reads the settings of each server that a supervisor starts. Set the exported fields before Run.
type DriftWatcher struct {
	// Server is mysqld.Supervisor.Watch, Read is mysql.Server.Settings.
	Server func() (mysqld.State, <-chan struct{})
	Read   func(context.Context) (mysql.Settings, error)
	// OptionFile is the path of the my.cnf that the server was started with.
	OptionFile string
	// Dialect is that of the server's flavor; nil means flavor.Default.
	Dialect *flavor.Dialect
	// Interval is the time between two readings.
	Interval time.Duration
	Log      logr.Logger

	report atomic.Pointer[protocol.Settings]
	once   sync.Once
	wake   clock.Signal

	mu sync.Mutex
	// reloaded are the variables of the reloads since the last reading; nil if there was none.
	reloaded []string
	// process belongs to Run, which changes its baseline only under mu.
	process process
}

func (w *DriftWatcher) wakeups() clock.Signal {
	w.once.Do(func() { w.wake = clock.NewSignal() })
	return w.wake
}

// Refresh discards the latest result and reads again at once.
func (w *DriftWatcher) Refresh() {
	w.report.Store(nil)
	w.wakeups().Set()
}

// Reloaded reports that my.cnf has been replaced, and that these variables were set to match it.
func (w *DriftWatcher) Reloaded(variables []string) {
	w.mu.Lock()
	w.reloaded = append(append([]string{}, w.reloaded...), variables...)
	w.mu.Unlock()
	w.wakeups().Set()
}

// forgetReloaded removes what a reload has outdated. It precedes a reading, which might otherwise be older than the
// reload.
func (w *DriftWatcher) forgetReloaded(p *process) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.reloaded != nil {
		p.options = nil
	}
	for _, name := range w.reloaded {
		delete(p.baseline, name)
	}
	w.reloaded = nil
}

// Report returns the latest result, or nil if the running server has not been read. Callers must not modify it.
func (w *DriftWatcher) Report() *protocol.Settings { return w.report.Load() }

// process is what is remembered of one run of mysqld.
type process struct {
	pid      int
	options  map[string]mycnf.Requested
	baseline map[string]string
}

// Run reads until ctx ends.
func (w *DriftWatcher) Run(ctx context.Context) error {
	p := &w.process
	for ctx.Err() == nil {
		state, changed := w.Server()
		if state.Pid != p.pid {
			w.mu.Lock()
			*p = process{pid: state.Pid}
			w.mu.Unlock()
			w.report.Store(nil)
		}
		wait := w.Interval
		if state.Server == protocol.ServerRunning {
			if err := w.read(ctx, p); err != nil {
				w.Log.V(1).Info("cannot read the settings", "error", err.Error())
			}
			if w.Report() == nil {
				wait = min(wait, time.Second)
			}
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-w.wakeups():
		case <-time.After(wait):
		}
	}
	return nil
}

func (w *DriftWatcher) read(ctx context.Context, p *process) error {
	w.forgetReloaded(p)
	now, err := w.Read(ctx)
	if err != nil {
		return err
	}
	if p.options == nil {
		text, err := os.ReadFile(w.OptionFile)
		if err != nil {
			return fmt.Errorf("reading my.cnf: %w", err)
		}
		p.options = mycnf.UserOptions(string(text))
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if p.baseline == nil {
		p.baseline = map[string]string{}
	}
	// An extension that is installed later brings more variables.
	for name, value := range now.Variables {
		if _, known := p.baseline[name]; !known {
			p.baseline[name] = value
		}
	}
	w.report.Store(compare(w.Dialect.OrDefault(), p.options, p.baseline, now))
	return nil
}
