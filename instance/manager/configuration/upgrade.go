package configuration

import (
	"context"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/config/upgrade"
	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/rehearsal"
)

func (s *Subsystem) newInspector() *upgrade.Inspector {
	return &upgrade.Inspector{Ask: s.Server.SQL.Ask, Dialect: s.Dialect, Interval: upgrade.Interval, Wanted: func() bool {
		c := s.Cluster()
		return c != nil && needsUpgradeFacts(c.Status.Rollout) && c.Status.CurrentPrimary == s.Instance && s.Server.Process.Running()
	}}
}

// needsUpgradeFacts spares the primary days of queries while a rollout waits. Only a change of series depends on them.
func needsUpgradeFacts(r *api.RolloutStatus) bool {
	if !r.Open() || r.State != api.RolloutWaiting {
		return r.Open()
	}
	return changesSeries(r)
}

func changesSeries(r *api.RolloutStatus) bool {
	target, noTarget := flavor.Detect(r.Version)
	stable, noStable := flavor.Detect(r.StableVersion)
	return noTarget == nil && (noStable != nil || !target.Version.ClonesFrom(stable.Version))
}

func (s *Subsystem) newTableOpener() *upgrade.TableOpener {
	return &upgrade.TableOpener{
		Wanted: func() bool {
			c := s.Cluster()
			return c != nil && isUpgrading(c.Status.Rollout, s.Instance) && s.Server.Process.Running()
		},
		Open: func(ctx context.Context) (protocol.TableCheck, error) {
			db := mysql.OpenPool(s.Server.SQL)
			defer db.Close()
			return dump.OpenTables(ctx, db)
		},
	}
}

func isUpgrading(r *api.RolloutStatus, instance string) bool {
	return r.Open() && r.Step != nil && r.Step.Instance == instance && changesSeries(r)
}

// ReadDefinitions implements control.Definitions.
func (s *Subsystem) ReadDefinitions(ctx context.Context, report func(rehearsal.Progress)) (rehearsal.Definitions, error) {
	db := mysql.OpenPool(s.Server.SQL)
	defer db.Close()
	return dump.ReadDefinitions(ctx, db, s.Dialect, report)
}

func (s *Subsystem) upgradeReport() *protocol.Upgrade {
	r := s.inspector.Report()
	r.DataVersion, r.Tables = s.versions.DataVersion(), s.tables.Report()
	return &r
}

// checkVersion runs before anything opens the data.
func (s *Subsystem) checkVersion(ctx context.Context) error {
	server, err := s.Configurer.ImageServer(ctx)
	if err != nil {
		return err
	}
	return s.versions.BeforeStart(server)
}
