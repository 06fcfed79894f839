package archive

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestAnExpiredFullBackupStaysWhileADifferentialOneNeedsIt(t *testing.T) {
	f := &facts{cluster: &api.Cluster{}}
	f.cluster.Spec.Backup = &api.BackupConfiguration{Store: api.Store{VolumeStore: &api.VolumeStore{ClaimName: "nfs"}}}
	for _, pair := range [][2]string{{"old", ""}, {"old-daily", "old"}, {"full", ""}, {"daily", "full"}} {
		b := api.Backup{Status: api.BackupStatus{Phase: api.BackupCompleted, Store: f.cluster.BackupStore(), BackupID: pair[0], BaseBackupID: pair[1]}}
		b.Name = pair[0]
		f.backups = append(f.backups, b)
	}
	got := withoutBases(f, f.stored(func(b *api.Backup) bool { return b.Name != "daily" }))
	if len(got) != 2 || got[0].Name != "old" || got[1].Name != "old-daily" {
		t.Errorf("deletes %v", got)
	}
}
