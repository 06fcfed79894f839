package stores

import (
	"context"
	"fmt"
	"slices"
	"strings"

	snapshotv1 "github.com/kubernetes-csi/external-snapshotter/client/v8/apis/volumesnapshot/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

const (
	annotationProvisioner  = "volume.kubernetes.io/storage-provisioner"
	annotationDefaultClass = "snapshot.storage.kubernetes.io/is-default-class"
	fieldClass             = "spec.backup.volumeSnapshot.className"
)

// SnapshotClass is a VolumeSnapshotClass. A field is empty if it is not known; the snapshot controller then decides.
type SnapshotClass struct{ Name, Driver string }

// ClassFor returns the class that can snapshot a claim. wanted is the user's choice, or empty.
func (a SnapshotAPI) ClassFor(ctx context.Context, namespace, claimName, wanted string) (SnapshotClass, error) {
	if err := a.Live.List(ctx, &snapshotv1.VolumeSnapshotList{}, client.InNamespace(namespace), client.Limit(1)); err != nil {
		return SnapshotClass{}, explain("listing VolumeSnapshots", err)
	}
	claim := &corev1.PersistentVolumeClaim{}
	if err := a.Live.Get(ctx, client.ObjectKey{Namespace: namespace, Name: claimName}, claim); err != nil {
		return SnapshotClass{}, fmt.Errorf("reading PersistentVolumeClaim %s: %w", claimName, err)
	}
	driver := claim.Annotations[annotationProvisioner]
	var classes snapshotv1.VolumeSnapshotClassList
	if err := a.Live.List(ctx, &classes); apierrors.IsForbidden(err) {
		return SnapshotClass{Name: wanted, Driver: driver}, nil // The operator is restricted to some namespaces.
	} else if err != nil {
		return SnapshotClass{}, explain("listing VolumeSnapshotClasses", err)
	}
	return chooseClass(classes.Items, claimName, driver, wanted)
}

// chooseClass takes the wanted class, else the driver's default, else its only one. driver is empty for a static volume.
func chooseClass(classes []snapshotv1.VolumeSnapshotClass, claim, driver, wanted string) (SnapshotClass, error) {
	var all, defaults []string
	for i := range classes {
		class := &classes[i]
		fits := driver == "" || class.Driver == driver
		switch {
		case class.Name == wanted && fits:
			return SnapshotClass{Name: wanted, Driver: class.Driver}, nil
		case !fits:
			continue
		case class.Annotations[annotationDefaultClass] == "true":
			defaults = append(defaults, class.Name)
		}
		all = append(all, class.Name)
	}
	slices.Sort(all)
	switch {
	case len(all) == 0:
		return SnapshotClass{}, protocol.Failf(protocol.CauseSnapshotUnsupported, "no VolumeSnapshotClass has the driver %q of PVC %s; "+
			"create one if that driver supports snapshots, or use method clone", driver, claim)
	case wanted != "":
		return SnapshotClass{}, protocol.Failf(protocol.CauseSnapshotUnsupported,
			"%s: VolumeSnapshotClass %s does not exist or cannot snapshot PVC %s; use one of %s", fieldClass, wanted, claim, strings.Join(all, ", "))
	case driver == "":
		return SnapshotClass{}, nil
	case len(defaults) == 1:
		return SnapshotClass{Name: defaults[0], Driver: driver}, nil
	case len(all) == 1:
		return SnapshotClass{Name: all[0], Driver: driver}, nil
	}
	return SnapshotClass{}, protocol.Failf(protocol.CauseSnapshotUnsupported,
		"the driver %s has no single default VolumeSnapshotClass; set %s to one of %s", driver, fieldClass, strings.Join(all, ", "))
}

// RestorableBy is false if a storage class is known to be unable to create a volume from the snapshot. class may be nil.
func (s *VolumeSnapshot) RestorableBy(class *storagev1.StorageClass) bool {
	driver := s.Annotations[api.AnnotationSnapshotDriver]
	// An in-tree provisioner stands for a CSI driver of another name.
	return class == nil || driver == "" || class.Provisioner == driver || strings.HasPrefix(class.Provisioner, "kubernetes.io/")
}
