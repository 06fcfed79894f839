package manager

import (
	"context"

	"cnmsql.co/operator/instance/internal/clock"
	"cnmsql.co/operator/instance/internal/hangwatch"
)

// newHangWatcher needs the watcher and the reporter.
func newHangWatcher(m *manager) *hangwatch.Watcher {
	p := m.paths()
	dirs := []string{p.Data} // in the order of volumes
	if p.BinlogVolume() {
		dirs = append(dirs, p.Binlog)
	}
	return hangwatch.New(hangwatch.Options{
		Instance: m.Instance, Process: m.supervisor, Socket: p.Socket(), Volumes: dirs, PendingWrite: m.reporter.PendingWrite,
		Paused:     m.pauser.Active,
		Committing: func(ctx context.Context) ([]uint64, error) { return m.server.Committing(ctx) },
		Cluster:    m.watcher.Cluster, Report: m.reporter.Report, Changed: m.reporter.Send, Clock: clock.Boot{}, Log: m.log.WithName("hang"),
	})
}
