// Package inplace is the subsystem of the in-place upgrade: it saves the state of the other subsystems, and replaces
// the manager with an uploaded binary while mysqld keeps running.
// The files binary*.go receive and check that binary.
package inplace

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"sync"

	"cnmsql.co/operator/instance/config"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/internal/protocol"
)

// Reporter is what an exec needs of the report.Reporter.
type Reporter interface {
	Fresh(ctx context.Context) protocol.Report
	Freeze(exec func(report.Handover) error) error
}

// Program describes how a manager runs its successor.
type Program struct {
	// Manage is the command that takes over, and SelfTest the one that checks whether it can.
	Manage, SelfTest string
	// SelfTestPassed is the output of a manager that can.
	SelfTestPassed string
	// Keep stay open across an exec.
	Keep []*os.File
}

// Options are the subsystem's inputs.
type Options struct {
	subsystem.Env
	// Program is nil for a manager that cannot be upgraded in place.
	Program *Program
	// Inherited is nil unless this manager has replaced another.
	Inherited *subsystem.State
	// Subsystems are saved before an exec.
	Subsystems subsystem.List
	Reporter   Reporter
	// BeforeExec runs before anything is paused. An error refuses the exec.
	BeforeExec func(context.Context) error
	// Paused reports whether the server is paused for a volume snapshot.
	Paused func() bool
	// Readiness returns why a report is not that of a ready instance.
	Readiness func(protocol.Report) string
}

// Subsystem replaces the manager.
type Subsystem struct {
	Options
	upgrader *Upgrader // nil without a Program
	// work is held for reading by control requests and by a shutdown, and for writing by an exec.
	work sync.RWMutex
}

// Dir is where an uploaded binary and the record of its start are kept.
func Dir(p config.Paths) Directory { return Directory(filepath.Join(p.Run, "upgrade")) }

// New builds the subsystem.
func New(o Options) *Subsystem {
	s := &Subsystem{Options: o}
	if o.Program == nil {
		return s
	}
	hash := ""
	if o.Inherited != nil {
		hash = o.Inherited.Hash
	}
	s.upgrader = NewUpgrader(UpgraderOptions{
		Instance: o.Instance, Dir: Dir(o.Paths), Reaper: o.Reaper, Cluster: o.Cluster, Exec: s.exec,
		TestArgs: []string{o.Program.SelfTest, subsystem.StateFormat}, TestOutput: o.Program.SelfTestPassed,
		Changed: o.Reports.Wake, Log: o.Log.WithName("in-place"),
	}, hash)
	return s
}

// Hooks connects the subsystem to the manager.
func (s *Subsystem) Hooks() subsystem.Hooks {
	if s.upgrader == nil {
		return subsystem.Hooks{}
	}
	return subsystem.Hooks{
		Report: func(o *report.Options) { o.Executable = s.upgrader.Report },
		Routes: func(c *control.Control) { c.Executables = s.upgrader },
	}
}

// Run carries out upgrades until ctx is done. It runs beside the HTTP servers that receive them.
func (s *Subsystem) Run(ctx context.Context) error {
	if s.upgrader == nil {
		return nil
	}
	if s.Inherited != nil && s.awaitReport(ctx, decided) {
		Dir(s.Paths).Settled()
		s.Log.Info("took over the running server", "pid", s.Inherited.Server.Pid, "hash", s.Inherited.Hash)
	}
	return s.upgrader.Run(ctx)
}

// GuardRequests keeps an exec from cutting a request short, such as a copy or a lease confirmation. Clients of the
// status reconnect.
func (s *Subsystem) GuardRequests(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != protocol.PathStatus {
			s.work.RLock()
			defer s.work.RUnlock()
		}
		next.ServeHTTP(w, r)
	})
}

// GuardSignals passes the signals on. The first one rules out an exec for good, or is left to the successor if an exec
// has begun.
func (s *Subsystem) GuardSignals(ctx context.Context, signals <-chan os.Signal) <-chan os.Signal {
	out := make(chan os.Signal, 2)
	go func() {
		for range cap(out) {
			select {
			case <-ctx.Done():
				return
			case signal := <-signals:
				s.work.RLock()
				out <- signal
			}
		}
	}()
	return out
}
