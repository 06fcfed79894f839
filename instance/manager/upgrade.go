package manager

import (
	"context"

	"cnmsql.co/operator/instance/internal/config/upgrade"
	"cnmsql.co/operator/instance/protocol"
)

func (m *manager) assembleUpgrade() {
	m.versions = &upgrade.Guard{StateDir: func() string { return m.configurer.Layout().State }, Log: m.log.WithName("upgrade")}
	m.inspector = &upgrade.Inspector{Ask: m.server.Ask, Dialect: m.Dialect, Interval: upgrade.Interval, Wanted: func() bool {
		c := m.watcher.Cluster()
		return c != nil && c.Status.Rollout.Open() && c.Status.CurrentPrimary == m.Instance && m.instance.Running()
	}}
}

func (m *manager) upgradeReport() *protocol.Upgrade {
	r := m.inspector.Report()
	r.DataVersion = m.versions.DataVersion()
	return &r
}

// checkVersion runs before anything opens the data.
func (m *manager) checkVersion(ctx context.Context) error {
	server, err := m.configurer.ImageServer(ctx)
	if err != nil {
		return err
	}
	return m.versions.BeforeStart(server)
}
