package backup

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestABackupToItsClustersLocationUsesThatKey(t *testing.T) {
	key, c := &api.SecretKeySelector{Name: "key", Key: "age"}, &api.Cluster{}
	c.Spec.Backup = &api.BackupConfiguration{Store: api.Store{ObjectStore: &api.ObjectStore{Bucket: "own", EncryptionKey: key}}}
	for bucket, encrypted := range map[string]bool{"own": true, "other": false} {
		b := &api.Backup{}
		b.Spec.ObjectStore = &api.ObjectStore{Bucket: bucket}
		if got := storeOf(b, c).ObjectStore.EncryptionKey; (got != nil) != encrypted || b.Spec.ObjectStore.EncryptionKey != nil {
			t.Errorf("a Backup to bucket %s has the key %v", bucket, got)
		}
	}
}
