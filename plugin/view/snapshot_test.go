package view

import (
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func TestASnapshotBackupIsShownWithItsVolumeSnapshot(t *testing.T) {
	const name = "nightly-data1-1a2b3"
	b := api.Backup{Status: api.BackupStatus{Phase: api.BackupCompleted, VolumeSnapshots: &api.BackupSnapshots{Data: api.BackupSnapshot{Name: name}}}}
	stored := protocol.StoredBackup{ID: "id", Snapshot: name}
	for _, text := range []string{
		NewBackups("", []api.Backup{b}).Text(Screen{}), TypeRemark(&b),
		Catalog{Backups: []protocol.StoredBackup{stored}}.Text(Screen{}), Plan(protocol.PlanAnswer{Base: stored})[0],
	} {
		if !strings.Contains(text, name) {
			t.Errorf("%q does not name the snapshot", text)
		}
	}
}
