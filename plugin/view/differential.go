package view

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
)

// TypeRemark continues a sentence about a completed Backup. It is empty for one that was requested as full.
func TypeRemark(b *api.Backup) string {
	return typeRemark(b.Status.BaseBackupID, b.Status.FullBecause) + snapshotRemark(snapshotOf(b))
}

func typeRemark(base, fullBecause string) string {
	switch {
	case base != "":
		return "; differential, needs " + base
	case fullBecause != "":
		return "; full, because " + fullBecause
	}
	return ""
}

// remark names the base by its Backup, if that still exists.
func (l Backups) remark(b Backup) string {
	if b.Phase != api.BackupCompleted {
		return ""
	}
	base := b.BaseBackupID
	if i := slices.IndexFunc(l.Backups, func(other Backup) bool { return base != "" && other.ID == base }); i >= 0 {
		base = l.Backups[i].Name
	}
	return typeRemark(base, b.FullBecause) + snapshotRemark(b.VolumeSnapshot)
}
