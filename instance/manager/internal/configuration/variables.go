package configuration

import (
	"context"

	"cnmsql.co/operator/instance/internal/config/drift"
	"cnmsql.co/operator/instance/internal/config/reload"
)

func (s *Subsystem) newSettingsWatcher() *drift.Watcher {
	return &drift.Watcher{
		Server: s.Server.Supervisor.Watch, Read: s.Server.SQL.Settings, OptionFile: s.Configurer.File(),
		Dialect: s.Configurer.Dialect, Interval: drift.Interval, Log: s.Log.WithName("settings"),
	}
}

func (s *Subsystem) newReloader() *reload.Reloader {
	return reload.New(reload.Options{
		Files: s.Configurer.Files(), Server: s.Server.SQL, Ask: s.Server.SQL.Ask, Dialect: s.Dialect, Record: s.Configurer.ReloadRecord(),
		Settled:   func() bool { return s.settledInRole() && s.timeZones.Knows(s.wantedTimeZone()) },
		PauseRole: s.Role.PauseForReload,
		Applied:   s.Settings.Reloaded,
		Changed:   s.Reports.Wake,
		Log:       s.Log.WithName("reload"),
	})
}

func (s *Subsystem) settledInRole() bool {
	c, r := s.Cluster(), s.Reports.Report()
	return c != nil && c.Status.PrimaryTransition == nil && !r.Stopping && (r.MySQL.Settled() || r.Leads())
}

func (s *Subsystem) newBufferPoolKeeper() *BufferPoolKeeper {
	return NewBufferPoolKeeper(BufferPoolOptions{
		Server: s.Server.Supervisor.Watch, Ask: s.Server.SQL.Ask, WarmUp: s.warmUp, Changed: s.Reports.Wake, Log: s.Log.WithName("buffer-pool"),
		SetGlobal: func(ctx context.Context, statement string) error {
			if s.Reports.NoRoom() {
				return nil
			}
			return s.Configurer.Reloader.Set(ctx, statement, "innodb_buffer_pool_dump_now")
		},
	})
}
