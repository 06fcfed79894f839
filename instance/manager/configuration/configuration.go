// Package configuration is the subsystem that keeps the server in line with spec.mysql: my.cnf, reloads, drift, time
// zones, the buffer pool, and the checks before a change of version.
package configuration

import (
	"context"
	"errors"

	"cnmsql.co/operator/instance/config"
	"cnmsql.co/operator/instance/config/reload"
	"cnmsql.co/operator/instance/config/upgrade"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/control/peers"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/manager/dbserver"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// Options are the subsystem's inputs.
type Options struct {
	subsystem.Env
	Server *dbserver.Subsystem
	Peers  *peers.Client
	// MemoryLimit is in bytes, 0 without a limit.
	MemoryLimit uint64
	// Mysqld returns the command that runs the server binary.
	Mysqld func(args ...string) mysqld.Command
}

// Subsystem is the server's configuration.
type Subsystem struct {
	Options
	Configurer *config.Configurer
	Settings   *reload.DriftWatcher

	durability *config.DurabilityKeeper
	timeZones  *zoneLoader
	bufferPool *BufferPoolKeeper
	versions   *upgrade.Guard
	inspector  *upgrade.Inspector
	tables     *upgrade.TableOpener
}

// New builds the subsystem.
func New(o Options) *Subsystem {
	s := &Subsystem{Options: o}
	s.Configurer = &config.Configurer{Options: config.Options{
		Instance: o.Instance, Port: o.Port(o.Instance), MemoryLimit: o.MemoryLimit, Paths: o.Paths, Dialect: o.Dialect,
		Mysqld: o.Mysqld, Reaper: o.Reaper, Cluster: o.Cluster, Changed: o.Reports.Wake, Log: o.Log,
	}}
	s.Settings = s.newSettingsWatcher()
	s.timeZones = s.newTimeZoneLoader()
	// Configurer.Reloader closes this subsystem's one cycle. The reloader writes the Configurer's files and waits for the
	// time zone tables, while the Configurer reports its outcome and the loader sets time_zone through it.
	s.Configurer.Reloader = s.newReloader()
	s.bufferPool, s.durability = s.newBufferPoolKeeper(), s.newDurabilityKeeper()
	s.versions = &upgrade.Guard{
		StateDir: func() string { return o.Layout.State }, Log: o.Log.WithName("upgrade"),
		Expected: func(image flavor.Server) bool { return upgrade.Expected(o.Cluster(), o.Instance, image) },
	}
	s.inspector, s.tables = s.newInspector(), s.newTableOpener()
	return s
}

// Hooks connects the subsystem to the manager.
func (s *Subsystem) Hooks() subsystem.Hooks {
	return subsystem.Hooks{
		Loops: []subsystem.Loop{s.Settings.Run, s.inspector.Run, s.tables.Run, s.Configurer.Reloader.Run, s.timeZones.Run, s.bufferPool.Run, s.durability.Run},
		Report: func(o *report.Options) {
			o.Configuration, o.Settings = s.Configurer.Configuration, s.settingsReport
			o.Upgrade, o.BufferPoolLoad = s.upgradeReport, s.bufferPool.Report
		},
		Routes: func(c *control.Control) { c.Definitions, c.BufferPool = s, s.warmUpServer() },
		Save:   s.save,
		Resume: s.resume,
	}
}

func (s *Subsystem) save(e *subsystem.Exec) error {
	saved, release, ok := s.Configurer.Handover()
	if !ok {
		return errors.New("my.cnf is being written")
	}
	e.OnFailure(release)
	e.State.Config, e.State.Settings = saved, s.Settings.Baseline()
	return nil
}

func (s *Subsystem) resume(from *subsystem.State) error {
	running, err := s.Configurer.Resume(from.Config)
	if err != nil {
		return err
	}
	if err := s.versions.BeforeStart(running); err != nil {
		s.Log.Error(err, "the report lacks the version of the data")
	}
	s.Settings.Resume(from.Server.Pid, from.Settings)
	return nil
}

// BeforeStart writes my.cnf, checks that the image may open the data, and returns the server's command.
func (s *Subsystem) BeforeStart(ctx context.Context) (mysqld.Command, error) {
	command, err := s.Configurer.Prepare(ctx)
	if err != nil {
		return command, err
	}
	return command, s.checkVersion(ctx)
}

// Answered is called when the server that was started last accepts connections.
func (s *Subsystem) Answered() {
	s.Configurer.Answered()
	s.versions.Answered()
}

// RecordVersion records the version of the data, once that is complete.
func (s *Subsystem) RecordVersion() { s.versions.Record() }

// ClusterChanged retries a start that the change may have fixed, and checks for a reload.
func (s *Subsystem) ClusterChanged() {
	if s.Configurer.WorthRetrying() {
		s.Server.Process.Retry()
	}
	s.Configurer.Reloader.Wake()
}
