package recoverymodel

import (
	"slices"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/recoverable"
)

// elsewhere are the VolumeSnapshots of a recovery in another namespace.
const elsewhere protocol.SnapshotNames = "unrelated"

func (w *world) snapshotNames() protocol.SnapshotNames {
	var names []string
	for _, b := range w.snapshots {
		names = append(names, b.manifest.Snapshot)
	}
	return protocol.SnapshotNamesOf(names...)
}

// cutSnapshot makes the running backup a snapshot backup.
func (c *cluster) cutSnapshot() {
	w, b := c.world, c.running
	m := &b.manifest
	m.Method, m.Snapshot, m.StartedAt = format.MethodVolumeSnapshot, m.ID+"-data", m.ConsistentAt
	b.archive, w.snapshots = c.info.ID, append(w.snapshots, b)
	w.logf("backup %s is a VolumeSnapshot", m.ID)
	c.mountSecret()
}

func takeSnapshotBackup(w *world, c *cluster) {
	c.startBackup(pick(w, c.primary, c.donor(), c.donor()))
	if c.cutSnapshot(); w.chance(60) {
		c.finishBackup()
	}
}

// parts returns what a backup puts into the store.
func (b *backup) parts(w *world, r *repository.Repository) []string {
	if b.manifest.Snapshot != "" {
		return nil
	}
	return []string{b.firstPart(w, r), "executed " + b.state.executed.String()}
}

// snapshotContent returns the data of a snapshot backup, in the form of parts; nil for another backup.
func (w *world) snapshotContent(base format.Manifest, available protocol.SnapshotNames) []string {
	if base.Snapshot == "" {
		return nil
	}
	if !available.Has(base.Snapshot) {
		w.violate(snapshotMisused, "backup %s is in %s", base.ID, base.Snapshot)
	}
	b := w.snapshots[slices.IndexFunc(w.snapshots, func(b *backup) bool { return b.manifest.Snapshot == base.Snapshot })]
	return []string{b.state.data, "executed " + b.state.executed.String()}
}

func (c *cluster) deleteSnapshots(selects func(*backup) bool) {
	w := c.world
	w.snapshots = slices.DeleteFunc(w.snapshots, func(b *backup) bool {
		if selects(b) {
			w.logf("VolumeSnapshot %s is deleted", b.manifest.Snapshot)
		}
		return selects(b)
	})
	c.mountSecret()
}

// expireSnapshots follows a retention run, and requires that it deletes exactly those whose backups it has expired.
func (c *cluster) expireSnapshots(keptFrom time.Time) {
	w := c.world
	own := func(b *backup) bool { return b.archive == c.info.ID && b != c.running }
	before := slices.Clone(w.snapshots)
	c.deleteSnapshots(func(b *backup) bool {
		return own(b) && recoverable.SnapshotExpired(b.manifest.ConsistentAt, keptFrom, time.Now(), retention)
	})
	if len(before) == 0 || w.damaged {
		return
	}
	var catalog format.Catalog
	must(c.open(w.bucket, w.key).Refresh(w.ctx, &catalog))
	for _, b := range before {
		switch exists, kept := slices.Contains(w.snapshots, b), catalog.Has(b.manifest.ID); {
		case own(b) && exists && !kept:
			w.violate(snapshotLeft, "backup %s is gone", b.manifest.ID)
		case kept && !exists:
			w.violate(snapshotRemoved, "backup %s has not expired", b.manifest.ID)
		}
	}
}

// loseSnapshot is a user or a driver that destroys one. The operator tells the archiver at once.
func loseSnapshot(w *world, c *cluster) {
	if len(w.snapshots) == 0 {
		return
	}
	lost := pick(w, w.snapshots...)
	w.damaged, w.backedUpAt = true, time.Time{}
	c.deleteSnapshots(func(b *backup) bool { return b == lost })
}
