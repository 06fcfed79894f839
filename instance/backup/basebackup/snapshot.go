package basebackup

import (
	"context"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/pack"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/backup/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// takeSnapshot describes the snapshot from which the scratch volume was created. It opens it exactly as a recovery
// does, so a snapshot with a manifest restores.
func (b *taker) takeSnapshot(ctx context.Context) (protocol.BackupResult, error) {
	q, m := b.job.Snapshot, &b.manifest
	mark := snapshot.Volume(b.work.Volume).Mark()
	if mark.Snapshot != q.Name {
		return protocol.BackupResult{}, protocol.Failf(protocol.CauseSnapshotInconsistent,
			"the volume from VolumeSnapshot %s does not show that it was cut while %s was prepared for it; "+
				"check that the CSI driver reports a snapshot only after it is cut, and restores it into new volumes", q.Name, b.job.Donor.Instance)
	}
	m.Method, m.Snapshot, m.Timeline = format.MethodVolumeSnapshot, q.Name, mark.Timeline
	m.StartedAt, m.ConsistentAt = q.ConsistentAt.UTC(), q.ConsistentAt.UTC()
	b.progress.Start(protocol.StepRestarting, 0)
	if _, err := snapshot.Open(ctx, b.work.Host, q.Name, b.copyDir, b.work.LogDir); err != nil {
		return protocol.BackupResult{}, err
	}
	if err := b.inspect(ctx, func(context.Context, *scratch.Server) error { return nil }); err != nil {
		return protocol.BackupResult{}, err
	}
	files, err := pack.List(b.copyDir, regenerated)
	if err != nil {
		return protocol.BackupResult{}, err
	}
	m.DataSize = files.Size
	err = b.commit(ctx)
	return b.result, err
}
