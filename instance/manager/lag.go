package manager

import (
	"context"
	"path/filepath"

	"cnmsql.co/operator/instance/internal/async/heartbeat"
	"cnmsql.co/operator/instance/internal/clock"
	"cnmsql.co/operator/instance/internal/control/peers"
	"cnmsql.co/operator/instance/internal/mariadb/lag"
	"cnmsql.co/operator/instance/protocol"
)

// lagMeter provides Report.Heartbeat.
type lagMeter interface {
	Run(ctx context.Context) error
	Wake()
	State() *protocol.Heartbeat
}

// newLagMeter uses the heartbeat table if the flavor can keep its writes apart from other transactions.
func (m *manager) newLagMeter(others peers.Asker) lagMeter {
	log := m.log.WithName("heartbeat")
	if m.server.Dialect().Stamps {
		return heartbeat.New(heartbeat.Options{
			Server: m.server, Cluster: m.watcher.Cluster, Report: m.reporter.Report, Clock: clock.Boot{}, Log: log,
		})
	}
	return lag.New(lag.Options{
		Cluster: m.watcher.Cluster, Report: m.reporter.Report, Peers: others,
		File: filepath.Join(m.paths().Layout().State, "lag.json"), Clock: clock.Boot{}, Log: log,
	})
}
