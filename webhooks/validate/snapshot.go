package validate

import (
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
)

const offlineSnapshot = "offline snapshots are not supported: remove it; a replica's applier is paused instead"

// snapshotOptions checks a Backup or a ScheduledBackup with method volumeSnapshot.
func snapshotOptions(o *api.BackupOptions) field.ErrorList {
	if o.Method == api.BackupMethodVolumeSnapshot && o.Online != nil && !*o.Online {
		return field.ErrorList{field.Invalid(spec.Child("online"), false, offlineSnapshot)}
	}
	return nil
}

// volumeSnapshot checks spec.backup.volumeSnapshot, which may be nil.
func volumeSnapshot(path *field.Path, v *api.VolumeSnapshotConfiguration) field.ErrorList {
	if v == nil {
		return nil
	}
	errs := metadata(path, &api.EmbeddedMetadata{Labels: v.Labels, Annotations: v.Annotations})
	if v.ClassName != "" && len(validation.IsDNS1123Subdomain(v.ClassName)) > 0 {
		errs = append(errs, field.Invalid(path.Child("className"), v.ClassName, "must be the name of a VolumeSnapshotClass"))
	}
	if v.Online != nil && !*v.Online {
		errs = append(errs, field.Invalid(path.Child("online"), false, offlineSnapshot))
	}
	return errs
}
