package view

import api "cnmsql.co/operator/api/v1alpha1"

// snapshotOf is the VolumeSnapshot of a Backup; empty for another method.
func snapshotOf(b *api.Backup) string {
	if s := b.Status.VolumeSnapshots; s != nil {
		return s.Data.Name
	}
	return ""
}

// snapshotRemark continues a sentence about a backup. It is empty without a snapshot.
func snapshotRemark(name string) string {
	if name == "" {
		return ""
	}
	return "; data in VolumeSnapshot " + name
}
