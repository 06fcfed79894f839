package configuration

import (
	"context"
	"fmt"
	"os"

	"cnmsql.co/operator/instance/config"
	"cnmsql.co/operator/instance/config/reload"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

func (s *Subsystem) newSettingsWatcher() *reload.DriftWatcher {
	return &reload.DriftWatcher{
		Server: s.Server.Supervisor.Watch, Read: s.Server.SQL.Settings, OptionFile: s.Configurer.File(),
		Dialect: s.Configurer.Dialect, Interval: reload.DriftInterval, Log: s.Log.WithName("settings"),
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

func (s *Subsystem) newDurabilityKeeper() *config.DurabilityKeeper {
	return &config.DurabilityKeeper{
		Server: s.Server.SQL, Configured: s.configured, SetGlobal: s.Configurer.Reloader.Set, Changed: s.Reports.Wake, Log: s.Log.WithName("durability"),
		Serving: func() bool {
			r := s.Reports.Report()
			return r.MySQL != nil && r.Provision == nil && !r.Stopping
		},
	}
}

// configured returns the values that the running my.cnf and this instance's revision give an option.
func (s *Subsystem) configured(option string) (values []string, _ error) {
	text, err := os.ReadFile(s.Configurer.File())
	if err != nil {
		return nil, fmt.Errorf("reading my.cnf: %w", err)
	}
	if value, set := mycnf.Value(nil, map[string]string{"": string(text)}, option); set {
		values = append(values, value)
	}
	if c := s.Cluster(); c != nil {
		own := c.ForInstance(s.Instance).Spec.MySQL
		if value, set := mycnf.Value(own.Parameters, own.AdditionalConfigFiles, option); set {
			values = append(values, value)
		}
	}
	return values, nil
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
