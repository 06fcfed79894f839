package recoverymodel

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/protocol"
)

// A full backup's "page hashes" are its data. A differential backup stores how much of that it shares, and the rest.

// claimBase makes the running backup a differential one, if the shipped code finds a base.
func (c *cluster) claimBase() {
	w, b := c.world, c.running
	base, err := c.open(w.bucket, b.key).ClaimBase(w.ctx, b.manifest.ID)
	if !b.orFull(w, err) {
		b.base = &base
		w.logf("backup %s is compared with %s", b.manifest.ID, base.ID)
	}
}

// orFull reports whether an error has made the backup a full one.
func (b *backup) orFull(w *world, err error) bool {
	noBase, is := errors.AsType[*repository.NoBaseError](err)
	if !is {
		check(err)
		return false
	}
	b.base = nil
	w.logf("backup %s is full, because %s", b.manifest.ID, noBase.Because)
	return true
}

// firstPart returns what a backup stores of the data. It follows package basebackup.
func (b *backup) firstPart(w *world, r *repository.Repository) string {
	m, data := &b.manifest, b.state.data
	if b.base != nil {
		var listed string
		var err error
		for piece, failed := range r.Hashes(w.ctx, *b.base) {
			listed, err = listed+string(piece), failed
		}
		if err == nil {
			err = r.CheckBase(w.ctx, *b.base)
		}
		if err != nil && !w.damaged {
			w.violate(baseRemoved, "backup %s was running, and needed %s: %v", m.ID, b.base.ID, err)
		}
		if !b.orFull(w, err) {
			shared := 0
			for shared < min(len(data), len(listed)) && data[shared] == listed[shared] {
				shared++
			}
			m.Base = b.base.AsBase()
			return fmt.Sprintf("%08d%s", shared, data[shared:])
		}
	}
	m.Hashes = []format.Part{must(r.PutHashes(w.ctx, m.ID, 0, []byte(data)))}
	return data
}

// merged returns the data of a plan's base, given its first part. Like a restore, it reads all parts of a full backup.
func (w *world) merged(repo *repository.Repository, base format.Manifest, first string) (string, error) {
	if base.Base == nil {
		return first, nil
	}
	var full []byte
	for n, p := range slices.Backward(base.Base.Parts) {
		var err error
		if full, err = repo.Part(w.ctx, nil, base.Base.ID, n, p); err != nil {
			return "", err
		}
	}
	var shared int
	must(fmt.Sscanf(first[:8], "%d", &shared))
	return string(full[:shared]) + first[8:], nil
}

func takeDifferential(w *world, c *cluster) {
	c.startBackup(pick(w, c.primary, c.donor()))
	c.claimBase()
	if base := c.running.base; base != nil && w.chance(25) {
		c.deleteAmong(slices.DeleteFunc(slices.Clone(w.backups), func(b *backup) bool { return b.manifest.ID != base.ID }))
	}
	if w.chance(60) {
		c.finishBackup()
	}
}

func deleteBackup(w *world, c *cluster) { c.deleteAmong(w.backups) }

// deleteAmong deletes one of some Backups with reclaimPolicy Delete.
func (c *cluster) deleteAmong(backups []*backup) {
	w, prefix := c.world, clusterName+"/"+c.info.ID+"/"
	own := slices.DeleteFunc(slices.Clone(backups), func(b *backup) bool {
		return b.deleted || !slices.Contains(w.bucket.Keys(), prefix+format.ManifestKey(b.manifest.ID))
	})
	if len(own) == 0 {
		return
	}
	b, job := pick(w, own...), protocol.DeleteJob{Live: true, Retention: retention}
	if job.BackupID = b.manifest.ID; c.running != nil {
		job.Running = c.running.manifest.ID
	}
	result, err := c.open(w.bucket, w.key).Delete(w.ctx, job, time.Now())
	w.logf("Backup %s is deleted: %+v (error: %v)", b.manifest.ID, result, err)
	c.revision++
	if err == nil && !result.Kept {
		c.deleteSnapshots(func(other *backup) bool { return other == b })
	}
	if b.deleted = err == nil; b.deleted && (!result.Kept || result.NeededBy != "") {
		// The latest point may have been this backup's, and the archive may have relied on it to bridge a gap.
		w.backedUpAt, w.staleUntil = time.Time{}, time.Now().Add(checkInterval)
		w.forgetArchived()
	}
	c.checkBases()
}

// damageBackup truncates a part or the manifest of a full backup that a differential one needs, or its hashes.
func damageBackup(w *world, c *cluster) {
	differentials := slices.DeleteFunc(slices.Clone(w.backups), func(b *backup) bool { return b.manifest.Base == nil })
	if len(differentials) == 0 {
		return
	}
	// The objects get shorter. Only a verification is certain to find damage to a part that keeps its size.
	id := pick(w, differentials...).manifest.Base.ID
	key := clusterName + "/" + c.info.ID + "/" + pick(w, format.PartKey(id, w.random.IntN(2)), format.ManifestKey(id), format.HashesKey(id, 0))
	if data := slices.Clone(w.bucket.Bytes(key)); len(data) > 0 {
		time.Sleep(time.Second)
		w.logf("%s is damaged", key)
		w.bucket.Set(key, data[:len(data)/2])
		w.damaged, w.backedUpAt, w.staleUntil = true, time.Time{}, time.Now().Add(checkInterval)
		w.forgetArchived()
	}
}

// checkBases requires the base of each differential backup that has not expired.
func (c *cluster) checkBases() {
	w := c.world
	if w.damaged {
		return
	}
	repo := c.open(w.bucket, w.key)
	var catalog format.Catalog
	must(repo.Refresh(w.ctx, &catalog))
	for _, need := range catalog.Differentials() {
		if _, err := repo.Manifest(w.ctx, need.BaseID); err != nil {
			w.violate(baseRemoved, "backup %s needs %s: %v", need.ID, need.BaseID, err)
		}
	}
}

// checkReleased runs retention twice, and then requires that no expired backup remains unless it is needed.
func (c *cluster) checkReleased() {
	w := c.world
	if w.damaged || c.kept == nil && !slices.ContainsFunc(w.backups, func(b *backup) bool { return b.base != nil }) {
		return
	}
	var before format.Catalog
	repo := c.open(w.bucket, w.key)
	c.prune()
	must(repo.Refresh(w.ctx, &before))
	time.Sleep(format.Grace)
	c.prune()
	for _, b := range before.Expired.Bases {
		dir := clusterName + "/" + c.info.ID + "/" + format.BaseDir(b.ID)
		if before.Differentials().Of(b.ID) == "" && !c.holds(b.ID) && slices.ContainsFunc(w.bucket.Keys(), func(key string) bool { return strings.HasPrefix(key, dir) }) {
			w.violate(baseLeft, "backup %s has expired, and no backup needs it", b.ID)
		}
	}
}
