package cmd

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestADifferentialBackupShowsItsBaseOrWhyItIsFull(t *testing.T) {
	for want, status := range map[string]api.BackupStatus{
		"; differential, needs 1234": {Phase: api.BackupCompleted, BaseBackupID: "1234"},
		"; full, because of the key": {Phase: api.BackupCompleted, FullBecause: "of the key"},
	} {
		w := newBackupWorld(t, storedCluster())
		progress(w, func(b *api.Backup) bool { return b.Spec.Type == api.BackupDifferential }, func(b *api.Backup) { b.Status = status })
		out, err := w.line("backup c1 --type differential --wait --timeout 5s")
		wantAll(t, out, err, want)
		_, err = w.line("backup c1 --type incremental")
		wantError(t, err, "--type incremental")

		listed := &api.Backup{Status: status}
		listed.Namespace, listed.Name, listed.Spec.Cluster.Name = "a", "b1", "c1"
		out, err = newBackupWorld(t, storedCluster(), listed).line("backup list c1")
		wantAll(t, out, err, want)
	}
}
