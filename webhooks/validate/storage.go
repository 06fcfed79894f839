package validate

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/requests"
)

func storage(c *api.Cluster) field.ErrorList {
	errs := volume(spec.Child("storage"), &c.Spec.Storage)
	if c.Spec.BinlogStorage != nil {
		errs = append(errs, volume(spec.Child("binlogStorage"), c.Spec.BinlogStorage)...)
	}
	return errs
}

func volume(path *field.Path, s *api.StorageConfiguration) field.ErrorList {
	var errs field.ErrorList
	if s.Size.Sign() <= 0 {
		errs = append(errs, field.Invalid(path.Child("size"), s.Size.String(), "set a size above zero, such as 10Gi"))
	}
	errs = append(errs, bytes(path.Child("size"), s.Size)...)
	if s.MaxSize != nil && s.MaxSize.Cmp(s.Size) < 0 {
		errs = append(errs, field.Invalid(path.Child("maxSize"), s.MaxSize.String(), fmt.Sprintf("must be at least size (%s): raise or remove it", &s.Size)))
	}
	if class := text(s.Class()); class != "" {
		errs = append(errs, named(path.Child("storageClass"), class)...)
	}
	if t := s.PVCTemplate; t != nil {
		if t.VolumeMode != nil && *t.VolumeMode != corev1.PersistentVolumeFilesystem {
			errs = append(errs, field.Invalid(path.Child("pvcTemplate", "volumeMode"), *t.VolumeMode, "must be Filesystem: remove it"))
		}
		if t.VolumeName != "" {
			errs = append(errs, field.Invalid(path.Child("pvcTemplate", "volumeName"), t.VolumeName, "instances cannot share a volume: remove "+
				"it"))
		}
		errs = append(errs, accessModes(path.Child("pvcTemplate", "accessModes"), t.AccessModes)...)
		errs = append(errs, selector(path.Child("pvcTemplate", "selector"), t.Selector)...)
		if class := text(t.VolumeAttributesClassName); class != "" {
			errs = append(errs, named(path.Child("pvcTemplate", "volumeAttributesClassName"), class)...)
		}
		if t.DataSource != nil || t.DataSourceRef != nil {
			errs = append(errs, field.Forbidden(path.Child("pvcTemplate", "dataSource"), "volumes must start empty: remove it"))
		}
	}
	return errs
}

// named refuses an invalid object name.
func named(path *field.Path, name string) field.ErrorList {
	var errs field.ErrorList
	for _, problem := range validation.IsDNS1123Subdomain(name) {
		errs = append(errs, field.Invalid(path, name, problem))
	}
	return errs
}

// accessModes requires a mode that lets the server write. The default is ReadWriteOnce.
func accessModes(path *field.Path, modes []corev1.PersistentVolumeAccessMode) field.ErrorList {
	var errs field.ErrorList
	known := []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce, corev1.ReadWriteOncePod, corev1.ReadWriteMany, corev1.ReadOnlyMany}
	writes := len(modes) == 0
	for i, m := range modes {
		if writes = writes || m != corev1.ReadOnlyMany; !slices.Contains(known, m) {
			errs = append(errs, field.NotSupported(path.Index(i), m, known))
		}
	}
	if !writes {
		errs = append(errs, field.Invalid(path, modes, "the volume must be writable: use ReadWriteOnce, or remove it"))
	}
	if len(modes) > 1 && slices.Contains(modes, corev1.ReadWriteOncePod) {
		errs = append(errs, field.Invalid(path, modes, "ReadWriteOncePod cannot be combined with other modes: remove it or the others"))
	}
	return errs
}

// immutable refuses changes that existing servers and volumes cannot apply.
func immutable(before, after *api.Cluster) field.ErrorList {
	var errs field.ErrorList
	if before.Spec.Flavor != after.Spec.Flavor {
		errs = append(errs, field.Forbidden(spec.Child("flavor"), fmt.Sprintf("is immutable: set it back to %s", before.Spec.Flavor)))
	}
	if before.Spec.Replication.Mode != after.Spec.Replication.Mode {
		errs = append(errs, field.Forbidden(spec.Child("replication", "mode"), fmt.Sprintf("is immutable: set it back to %s", before.Spec.Replication.Mode)))
	}
	if (before.Spec.BinlogStorage == nil) != (after.Spec.BinlogStorage == nil) {
		errs = append(errs, field.Forbidden(spec.Child("binlogStorage"), "cannot be added or removed later, because "+
			"existing instances would lose their binary and relay logs: revert the change"))
	}
	return errs
}

// storageChange refuses an edit that the operator would not notice, because status.storage does not have the earlier
// values yet. Before there is data, the PVCs are recreated instead.
func storageChange(before, after *api.Cluster) field.ErrorList {
	if s := before.Status.Storage; !before.Established() || s != nil && s.Data.Bytes > 0 {
		return nil
	}
	// The class may have been deleted, or mistyped in a Cluster that adopted its volumes.
	unbound := slices.ContainsFunc(before.Status.Conditions, func(c metav1.Condition) bool { return c.Reason == api.ReasonVolumeNotBound })
	data, binlog := before.Status.ReachedStorage.Sizes()
	errs := volumeChange(spec.Child("storage"), &before.Spec.Storage, &after.Spec.Storage, data, unbound)
	if before.Spec.BinlogStorage != nil && after.Spec.BinlogStorage != nil {
		errs = append(errs, volumeChange(spec.Child("binlogStorage"), before.Spec.BinlogStorage, after.Spec.BinlogStorage, binlog, unbound)...)
	}
	return errs
}

func volumeChange(path *field.Path, before, after *api.StorageConfiguration, reached *resource.Quantity, anyClass bool) field.ErrorList {
	var errs field.ErrorList
	least := &before.Size
	if reached != nil && reached.Cmp(*least) < 0 {
		least = reached
	}
	if after.Size.Cmp(*least) < 0 {
		errs = append(errs, field.Forbidden(path.Child("size"), fmt.Sprintf("cannot shrink from %s to %s until the operator has written status.storage: retry then", least, &after.Size)))
	}
	if was, is := before.Class(), after.Class(); !anyClass && (text(was) != text(is) || (was == nil) != (is == nil)) {
		where := path.Child("storageClass")
		if after.StorageClass == nil && before.StorageClass == nil {
			where = path.Child("pvcTemplate", "storageClassName")
		}
		errs = append(errs, field.Forbidden(where, "cannot change until the operator has written status.storage: retry then"))
	}
	return errs
}

// storageMove warns of an edit that replaces the instances. The earlier spec may be one that the operator has refused.
func storageMove(before, after *api.Cluster) (warnings []string) {
	warn := func(name string, sizes requests.ResizeAnnotation, accepted api.AcceptedStorage, was, is *api.StorageConfiguration) {
		if was == nil || is == nil || was.Size.Equal(is.Size) && equality.Semantic.DeepEqual(was.Class(), is.Class()) {
			return
		}
		has := api.StorageConfiguration{StorageClass: accepted.StorageClass, Size: *resource.NewQuantity(accepted.Bytes, resource.BinarySI)}
		if requested := sizes.Undone(after); requested > 0 {
			has.Size = is.Size
			warnings = append(warnings, fmt.Sprintf("spec.%s.size: undoes a resize, and volumes that have grown keep their size. Set it to %s",
				name, resource.NewQuantity(requested, resource.BinarySI)))
		}
		for _, change := range volumeChange(spec.Child(name), &has, is, nil, is.Class() == nil) {
			warnings = append(warnings, change.Field+": instances whose volumes differ are replaced one at a time under new names, with one switchover, "+
				"and their old PVCs are deleted. The condition UpToDate reports the progress, a missing class or a size that is too small")
		}
	}
	if s := before.Status.Storage; s != nil {
		warn("storage", requests.DataVolume, s.Data, &before.Spec.Storage, &after.Spec.Storage)
		warn("binlogStorage", requests.BinlogVolume, s.Binlog, before.Spec.BinlogStorage, after.Spec.BinlogStorage)
	}
	return warnings
}

func text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}
