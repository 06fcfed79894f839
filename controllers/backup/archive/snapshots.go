package archive

import (
	"context"
	"errors"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/recoverable"
)

// listSnapshots reads the Cluster's VolumeSnapshots. A Cluster that had none and has no snapshot Backup costs no
// request, and does not depend on the snapshot API.
func (p *pass) listSnapshots(ctx context.Context) (err error) {
	defer func() { p.snapshotsKnown = err == nil }()
	c := p.cluster
	expected := p.memory.hasSnapshots || slices.ContainsFunc(p.backups, func(b api.Backup) bool { return b.Status.VolumeSnapshots != nil })
	if p.memory.listedSnapshots && !expected {
		return nil
	}
	p.snapshots, err = p.Jobs.Snapshots().List(ctx, c.Namespace, c.Name)
	unavailable := protocol.CauseOf(err) == protocol.CauseSnapshotsUnavailable
	if err == nil || unavailable {
		p.memory.listedSnapshots = true
	}
	switch {
	case err == nil:
		p.memory.hasSnapshots = len(p.snapshots) > 0
		p.warnOfMissingSnapshot()
	case !expected:
	case unavailable:
		p.warn("snapshots", string(protocol.CauseSnapshotsUnavailable), "no snapshot backup can be restored: %s", err)
	default:
		return err
	}
	return nil
}

func (p *pass) warnOfMissingSnapshot() {
	names := stores.SnapshotNames(p.snapshots)
	missing := p.stored(func(b *api.Backup) bool {
		return b.Status.VolumeSnapshots != nil && !names.Has(b.Status.VolumeSnapshots.Data.Name)
	})
	if len(missing) == 0 {
		delete(p.memory.warned, "snapshots")
		return
	}
	b := slices.MaxFunc(missing, func(a, b *api.Backup) int { return stoppedAt(a).Compare(stoppedAt(b)) })
	p.warn("snapshots", string(protocol.CauseSnapshotMissing),
		"Backup %s cannot be restored, because VolumeSnapshot %s is deleted or has failed; take another backup, and delete this one",
		b.Name, b.Status.VolumeSnapshots.Data.Name)
}

// deleteSnapshots deletes the selected snapshots among those whose manifests are in this Cluster's archive.
func (p *pass) deleteSnapshots(ctx context.Context, list []stores.VolumeSnapshot, selects func(*stores.VolumeSnapshot) bool) (failed error) {
	c := p.cluster
	archive := stores.URL(c.BackupStore(), c.Name, string(c.UID))
	for i := range list {
		s := &list[i]
		if s.DeletionTimestamp != nil || s.Annotations[api.AnnotationSnapshotArchive] != archive || !selects(s) {
			continue
		}
		err := p.Jobs.Snapshots().Delete(ctx, s)
		if failed = errors.Join(failed, err); err == nil {
			p.emit(corev1.EventTypeNormal, api.EventSnapshotDeleted, "deleted VolumeSnapshot %s, whose backup is no longer kept", s.Name)
		}
	}
	return failed
}

// expireSnapshots follows a retention run.
func (p *pass) expireSnapshots(ctx context.Context, keptFrom time.Time) error {
	retention, _ := p.cluster.Spec.Backup.RetentionPolicy.Duration() // startPrune reports an error.
	return p.deleteSnapshots(ctx, p.snapshots, func(s *stores.VolumeSnapshot) bool {
		at, completed := s.ConsistentAt()
		return completed && recoverable.SnapshotExpired(at, keptFrom, p.now, retention)
	})
}

// reclaimSnapshots deletes the snapshots of an archive that was deleted.
func (p *pass) reclaimSnapshots(ctx context.Context) error {
	if err := p.listSnapshots(ctx); err != nil {
		return err
	}
	return p.deleteSnapshots(ctx, p.snapshots, func(*stores.VolumeSnapshot) bool { return true })
}
