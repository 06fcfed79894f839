package manager

import "cnmsql.co/operator/instance/internal/config/drift"

func (m *manager) newSettingsWatcher() *drift.Watcher {
	return &drift.Watcher{
		Server: m.supervisor.Watch, Read: m.server.Settings, OptionFile: m.configurer.File(),
		Dialect: m.configurer.Dialect, Interval: drift.Interval, Log: m.log.WithName("settings"),
	}
}
