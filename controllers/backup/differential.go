package backup

import (
	"context"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/internal/protocol"
)

// IsFull reports whether a Backup has stored all files of a data directory. Those of earlier versions have no type.
func IsFull(b *api.Backup) bool {
	return b.Status.Phase == api.BackupCompleted && b.Status.Method == api.BackupMethodClone && b.Status.Type != api.BackupDifferential
}

// baseDonor returns the instance whose pages a differential Backup will be compared with; empty if that is not known.
func (r *reconciler) baseDonor(ctx context.Context, b *api.Backup, c *api.Cluster) (string, error) {
	if b.Spec.Type != api.BackupDifferential {
		return "", nil
	}
	all, err := r.list(ctx, b, IndexCluster)
	return baseDonorIn(all, b, c), err
}

// baseDonorIn is the donor of the newest full backup. If its Backup is gone, the donor of a differential one stands in:
// that one's pages were similar too.
func baseDonorIn(all []api.Backup, b *api.Backup, c *api.Cluster) string {
	var newest *api.BackupStatus
	for i := range all {
		s := &all[i].Status
		if (IsFull(&all[i]) || s.BaseBackupID != "") && s.ArchiveID == string(c.UID) && stores.SameLocation(s.Store, storeOf(b, c)) &&
			(newest == nil || newest.ConsistentAt.Before(s.ConsistentAt)) {
			newest = s
		}
	}
	if newest == nil {
		return ""
	}
	for i := range all {
		if s := &all[i].Status; newest.BaseBackupID != "" && s.BackupID == newest.BaseBackupID {
			return s.InstanceName
		}
	}
	return newest.InstanceName
}

// donor prefers the base's donor among the eligible replicas, because another instance's pages mostly differ.
func (s snapshot) donor(target api.BackupTarget) string {
	primary := s.cluster.Status.CurrentPrimary
	if base := s.reports[s.baseDonor]; base != nil && s.baseDonor != primary &&
		chooseDonor(s.cluster, target, reports{primary: s.reports[primary], s.baseDonor: base}) == s.baseDonor {
		return s.baseDonor
	}
	return chooseDonor(s.cluster, target, s.reports)
}

// recordType adds to the status of a completed Backup what kind of backup was stored, and returns that for a message.
func recordType(next *api.BackupStatus, result *protocol.BackupResult) (remark string) {
	if next.Method != api.BackupMethodClone {
		return ""
	}
	next.Type, next.BaseBackupID, next.FullBecause = api.BackupFull, result.BaseID, result.FullBecause
	switch {
	case result.BaseID != "":
		next.Type = api.BackupDifferential
		return "; it needs the full backup " + result.BaseID
	case result.FullBecause != "":
		return "; it is a full backup, because " + result.FullBecause
	}
	return ""
}

// updateBaseChecksum precedes the completion of a differential Backup, whose Job may have rewritten the manifest of the
// full backup.
func (r *reconciler) updateBaseChecksum(ctx context.Context, b *api.Backup, result *protocol.BackupResult) error {
	if result.BaseSHA256 == "" {
		return nil
	}
	all, err := r.list(ctx, b, IndexCluster)
	if err != nil {
		return err
	}
	for i := range all {
		if s := &all[i].Status; s.BackupID != result.BaseID || s.SHA256 == result.BaseSHA256 {
			continue
		}
		base := all[i].DeepCopy()
		base.Status.SHA256 = result.BaseSHA256
		if err := r.client.Status().Patch(ctx, base, client.MergeFrom(&all[i]), client.FieldOwner(Manager)); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("writing the checksum of Backup %s: %w", base.Name, err)
		}
	}
	return nil
}

// runningID is the backup ID of the running Backup of b's Cluster; empty if there is none.
func (r *reconciler) runningID(ctx context.Context, b *api.Backup) (string, error) {
	list, err := r.list(ctx, b, indexRunning)
	if len(list) == 0 {
		return "", err
	}
	return list[0].Status.BackupID, nil
}
