package manager

import (
	"context"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/backup/pause"
	"cnmsql.co/operator/instance/internal/backup/snapshot"
	"cnmsql.co/operator/instance/internal/control/kube"
	"cnmsql.co/operator/instance/protocol"
)

func newPauser(m *manager) *pause.Pauser {
	return pause.New(pause.Options{
		Server: m.server, Volume: snapshot.Volume(m.Paths.Data), SharedVolume: !m.paths().BinlogVolume(),
		Cluster: m.data.cluster, Report: func() protocol.Report { return m.reporter.Report() },
		AwaitStep: func(ctx context.Context) error {
			resume, err := m.mode.Pause(ctx)
			if err == nil {
				resume()
			}
			return err
		},
		Changed: m.wake, Log: m.log.WithName("snapshot"),
	})
}

// recoverySnapshot implements provision.Recovery.Snapshot.
func (d *data) recoverySnapshot(ctx context.Context) (string, error) {
	c, err := kube.Await(ctx, d.cluster, func(c *api.Cluster) bool { return c != nil })
	if err != nil || !awaitsRecovery(c) || c.Status.RecoverySnapshot == nil {
		return "", err
	}
	return c.Status.RecoverySnapshot.Name, nil
}
