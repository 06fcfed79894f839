// Package monitoring is the subsystem that observes the server: metrics, custom queries, query logs, and the detection
// of a hung server and of unlogged changes.
package monitoring

import (
	"cnmsql.co/operator/instance/internal/accounts/declared"
	"cnmsql.co/operator/instance/internal/clock"
	"cnmsql.co/operator/instance/internal/control/report"
	"cnmsql.co/operator/instance/internal/customqueries"
	"cnmsql.co/operator/instance/internal/liveness/hangwatch"
	"cnmsql.co/operator/instance/internal/verify/unlogged"
	"cnmsql.co/operator/instance/manager/internal/control"
	"cnmsql.co/operator/instance/manager/internal/credentials"
	"cnmsql.co/operator/instance/manager/internal/dbserver"
	"cnmsql.co/operator/instance/manager/internal/subsystem"
	"cnmsql.co/operator/instance/server"
)

// Options are the subsystem's inputs.
type Options struct {
	subsystem.Env
	Server      *dbserver.Subsystem
	Credentials *credentials.Store
	Control     *control.Subsystem
	// Declared creates the account of the custom queries.
	Declared *declared.Applier
	// Paused reports whether the server is paused for a volume snapshot, which is not a hang.
	Paused func() bool
}

// Subsystem observes the server.
type Subsystem struct {
	Options
	queries  *customqueries.Runner
	hangs    *hangwatch.Watcher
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
		Routes: func(c *server.Control) { c.Queries, c.Catalogs, c.Schemas = s.queries, s.unlogged, s.unlogged },
	}
}

func (s *Subsystem) newHangWatcher() *hangwatch.Watcher {
	p := s.Paths
	dirs := []string{p.Data} // in the order of report.Options.Volumes
	if p.BinlogVolume() {
		dirs = append(dirs, p.Binlog)
	}
	return hangwatch.New(hangwatch.Options{
		Instance: s.Instance, Process: s.Server.Supervisor, Socket: p.Socket(), Volumes: dirs, PendingWrite: s.Reports.PendingWrite,
		Paused:     s.Paused,
		Peers:      s.Control.Peers.Ask,
		Committing: s.Server.SQL.Committing,
		Cluster:    s.Cluster, Report: s.Reports.Report, Changed: s.Reports.Send, Clock: clock.Boot{}, Log: s.Log.WithName("hang"),
	})
}
