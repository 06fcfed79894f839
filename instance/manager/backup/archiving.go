package backup

import (
	"context"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/archiver"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// confirmTimeout bounds the archiver's read of the Cluster.
const confirmTimeout = 5 * time.Second

// assembleArchiving creates the parts of continuous archiving. They idle in a Cluster without it.
func (s *Subsystem) assembleArchiving() {
	s.archiving = &archiver.Source{
		ClusterName: s.ClusterName, ClusterUID: s.ClusterUID, Instance: s.Instance, Dialect: s.Dialect,
		Cluster: s.Cluster, Read: s.Role.ReadServer, Ask: s.Server.SQL.Ask, FromPeer: s.Peers.Binlog,
		LiveCluster: func(ctx context.Context) (*api.Cluster, error) {
			ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
			defer cancel()
			c, err := s.API.Cluster(ctx)
			if err != nil {
				return nil, err
			}
			return c.Resolved(), nil
		},
		BinlogDir: func() string { return s.Layout.Binlog },
		Version:   func() string { return s.Reports.Report().Server.Version },
		Changed:   s.Reports.Wake,

		ReadOnlyPrimary: func() bool { return s.Reports.Report().Role.ReadOnlyPrimary }, AppliedUntil: s.AppliedUntil,
	}
	s.Archiver = &archiver.Process{
		Source: s.archiving, Command: s.ArchiverCommand, RunDir: s.Paths.Run, StoreDir: s.Paths.Store,
		Reaper: s.Reaper, Log: s.Log.WithName("archiver"),
		Leads: func() bool { return s.Server.Process.Running() && new(s.Reports.Report()).Leads() },
	}
	s.Purger = &archiver.Purger{
		Source: s.archiving, Execute: s.Server.SQL.Execute, Peers: s.Peers,
		ReadRetention: s.readRetention, Configure: s.Configurer.SetArchiving, Log: s.Log.WithName("purge"),
		ServerSince: func() time.Time {
			if !s.Server.Process.Running() {
				return time.Time{}
			}
			return s.Server.Supervisor.State().Since
		},
	}
}

func (s *Subsystem) readRetention(ctx context.Context) (r mycnf.BinlogRetention, err error) {
	r.ExpireSeconds, r.MaxSize, err = s.Server.SQL.BinlogSettings(ctx)
	return r, err
}
