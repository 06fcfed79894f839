// Package monitoring is the subsystem that observes the server: metrics, custom queries, query logs, and the detection
// of a hung server and of unlogged changes.
package monitoring

import (
	"cnmsql.co/operator/instance/accounts/declared"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/dump/unlogged"
	"cnmsql.co/operator/instance/manager/controlapi"
	"cnmsql.co/operator/instance/manager/credentials"
	"cnmsql.co/operator/instance/manager/dbserver"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/instance/monitoring"
	"cnmsql.co/operator/instance/replication/liveness"
	"cnmsql.co/operator/instance/replication/watchdog"
	"cnmsql.co/operator/internal/clock"
)

// Options are the subsystem's inputs.
type Options struct {
	subsystem.Env
	Server      *dbserver.Subsystem
	Credentials *credentials.Store
	Control     *controlapi.Subsystem
	// Declared creates the account of the custom queries.
	Declared *declared.Applier
	// Paused reports whether the server is paused for a volume snapshot, which is not a hang.
	Paused func() bool
	// Watchdog is nil if it is disabled.
	Watchdog *watchdog.Guard
}

// Subsystem observes the server.
type Subsystem struct {
	Options
	queries  *monitoring.QueryRunner
	hangs    *liveness.HangWatcher
	unlogged *unlogged.Watcher
}

// New builds the subsystem.
func New(o Options) *Subsystem {
	s := &Subsystem{Options: o}
	s.queries = s.newQueries()
	s.hangs = s.newHangWatcher()
	s.unlogged = s.newUnloggedWatcher()
	return s
}

// Hooks connects the subsystem to the manager.
func (s *Subsystem) Hooks() subsystem.Hooks {
	return subsystem.Hooks{
		Loops: []subsystem.Loop{s.hangs.Run, s.queries.Run, s.runQueryLogs, s.unlogged.Run},
		Report: func(o *report.Options) {
			o.Hang, o.Queries, o.Schemas = s.hangs.State, s.queries.Report, s.unlogged.Report
		},
		Routes: func(c *control.Control) { c.Queries, c.Catalogs, c.Schemas = s.queries, s.unlogged, s.unlogged },
	}
}

func (s *Subsystem) newHangWatcher() *liveness.HangWatcher {
	p := s.Paths
	dirs := []string{p.Data} // in the order of report.Options.Volumes
	if p.BinlogVolume() {
		dirs = append(dirs, p.Binlog)
	}
	return liveness.NewHangWatcher(liveness.HangOptions{
		Instance: s.Instance, Process: s.Server.Supervisor, Socket: p.Socket(), Volumes: dirs, PendingWrite: s.Reports.PendingWrite,
		Paused:     s.Paused,
		Suspended:  func() bool { return s.Watchdog != nil && s.Watchdog.Paused() },
		Peers:      s.Control.Peers.Ask,
		Committing: s.Server.SQL.Committing,
		Cluster:    s.Cluster, Report: s.Reports.Report, Changed: s.Reports.Send, Clock: clock.Boot{}, Log: s.Log.WithName("hang"),
	})
}
