package manager

import (
	"context"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/backup/archiver/supervisor"
	"cnmsql.co/operator/instance/internal/control/kube"
	"cnmsql.co/operator/instance/internal/control/peers"
	"cnmsql.co/operator/instance/mycnf"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/instance/provision"
)

// confirmTimeout bounds the archiver's read of the Cluster.
const confirmTimeout = 5 * time.Second

// RunArchiver is the process that Config.Archiver starts. It returns when ctx ends or after its final upload.
func RunArchiver(ctx context.Context, log logr.Logger) error { return supervisor.RunArchiver(ctx, log) }

// assembleArchiving creates the parts of continuous archiving. They idle in a Cluster without it.
func (m *manager) assembleArchiving(client kube.API, others *peers.Client) {
	m.archiving = &supervisor.Source{
		ClusterName: m.Cluster, ClusterUID: m.ClusterUID, Instance: m.Instance, Dialect: m.Dialect,
		Cluster: m.watcher.Cluster, Read: m.read, Ask: m.server.Ask, FromPeer: others.Binlog,
		LiveCluster: func(ctx context.Context) (*api.Cluster, error) {
			ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
			defer cancel()
			return client.Cluster(ctx)
		},
		BinlogDir: func() string { return m.configurer.Layout().Binlog },
		Version:   func() string { return m.reporter.Report().Server.Version },
		Changed:   func() { m.reporter.Wake() },

		ReadOnlyPrimary: func() bool { return m.reporter.Report().Role.ReadOnlyPrimary }, AppliedUntil: m.appliedUntil,
	}
	m.archiver = &supervisor.Process{
		Source: m.archiving, Command: m.Archiver, RunDir: m.Paths.Run, StoreDir: m.Paths.Store, Reaper: m.reaper, Log: m.log.WithName("archiver"),
		Leads: func() bool { return m.instance.Running() && new(m.reporter.Report()).Leads() },
	}
	m.purger = &supervisor.Purger{
		Source: m.archiving, Execute: m.server.Execute, Peers: others,
		ReadRetention: m.readRetention, Configure: m.configurer.SetArchiving, Log: m.log.WithName("purge"),
		ServerSince: func() time.Time {
			if !m.instance.Running() {
				return time.Time{}
			}
			return m.supervisor.State().Since
		},
	}
}

func (m *manager) readRetention(ctx context.Context) (r mycnf.BinlogRetention, err error) {
	r.ExpireSeconds, r.MaxSize, err = m.server.BinlogSettings(ctx)
	return r, err
}

// loadRecovered reads Report.Recovered, once the data is complete.
func (m *manager) loadRecovered() {
	recovered, err := provision.ReadRecovered(m.configurer.Layout().State)
	if err != nil {
		m.log.Error(err, "the report lacks the outcome of the recovery")
	}
	m.recovered.Store(recovered)
}

// backupReport is the part of the report that concerns backups.
func (m *manager) backupReport() (*protocol.Archive, *protocol.Recovered) {
	return m.archiving.Status(), m.recovered.Load()
}
