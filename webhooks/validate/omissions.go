package validate

import (
	"fmt"

	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
)

// harmfulOmissions refuses the removal of a field if that does permanent harm. A warning would not do, because GitOps
// tools show none. It reads the specs as they are written.
func harmfulOmissions(before, after *api.Cluster) field.ErrorList {
	if !before.BackupStore().IsSet() || !after.BackupStore().IsSet() {
		return nil
	}
	return append(omittedRetention(before, after), omittedEncryptionKey(before, after)...)
}

// omittedRetention refuses a fallback to the profile's retention if that is shorter.
func omittedRetention(before, after *api.Cluster) field.ErrorList {
	if before.Spec.Profile == "" || after.Spec.Profile == "" || after.Spec.Backup.RetentionPolicy != "" {
		return nil
	}
	was, is := before.Spec.Backup.RetentionPolicy, after.Resolved().Spec.Backup.RetentionPolicy
	kept, _ := was.Duration() // an empty or invalid period keeps nothing longer
	if left, _ := is.Duration(); left >= kept {
		return nil
	}
	return field.ErrorList{field.Required(backupPath.Child("retentionPolicy"), fmt.Sprintf(
		"without it, the profile would delete backups after %s instead of %s: set it again, or set %s to confirm that", is, was, is))}
}

// omittedEncryptionKey refuses plain data in an archive that has encrypted data. A recovery would reject one of the two.
func omittedEncryptionKey(before, after *api.Cluster) field.ErrorList {
	b, a := before.Status.Backup, before.Status.ContinuousArchiving
	if (b == nil || b.LastSuccessful == nil) && (a == nil || a.LastArchivedTime == nil) {
		return nil
	}
	required := func(store string) field.ErrorList {
		return field.ErrorList{field.Required(backupPath.Child(store, "encryptionKey"),
			"without it, unencrypted data would be added to an encrypted archive: set it again, or also change path to start an unencrypted archive")}
	}
	if was, is := before.BackupStore().ObjectStore, after.BackupStore().ObjectStore; was != nil && is != nil &&
		was.EncryptionKey != nil && is.EncryptionKey == nil && was.Endpoint == is.Endpoint && was.Bucket == is.Bucket && was.Path == is.Path {
		return required("objectStore")
	}
	if was, is := before.BackupStore().VolumeStore, after.BackupStore().VolumeStore; was != nil && is != nil &&
		was.EncryptionKey != nil && is.EncryptionKey == nil && was.ClaimName == is.ClaimName && was.Path == is.Path {
		return required("volumeStore")
	}
	return nil
}
