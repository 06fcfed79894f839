package jobs

import (
	"cmp"
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

const annotationDefaultClass = "storageclass.kubernetes.io/is-default-class"

// scratch takes only size and class from spec.storage: a pvcTemplate's volume name, selector or data source is meant
// for an instance.
func (b builder) scratch() *corev1.PersistentVolumeClaimTemplate {
	claim := &corev1.PersistentVolumeClaimTemplate{
		ObjectMeta: metav1.ObjectMeta{Labels: b.metadata().Labels},
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes:      []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			StorageClassName: scratchClass(b.cluster, b.template),
			Resources:        corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: b.scratchSize()}},
		},
	}
	if b.snapshot != nil {
		objects.FromSnapshot(&claim.Spec, *b.snapshot)
	}
	return claim
}

// scratchClass is nil for the default class. t may be nil.
func scratchClass(c *api.Cluster, t *api.JobTemplate) *string {
	class := c.Spec.Storage.StorageClass
	if claim := c.Spec.Storage.PVCTemplate; claim != nil {
		class = cmp.Or(class, claim.StorageClassName)
	}
	if s := c.Status.Storage; s != nil {
		class = cmp.Or(class, s.Data.StorageClass)
	}
	if t != nil && t.Scratch != nil {
		class = cmp.Or(t.Scratch.StorageClass, class)
	}
	return class
}

// ScratchWarning is the message of api.EventScratchRetained if the scratch volumes of these Jobs outlive them. It is
// empty if they do not, or if the classes cannot be read.
func (r *Runner) ScratchWarning(ctx context.Context, c *api.Cluster, t *api.JobTemplate) string {
	var classes storagev1.StorageClassList
	if err := r.Live.List(ctx, &classes); err != nil {
		if !apierrors.IsForbidden(err) {
			ctrl.LoggerFrom(ctx).Error(err, "cannot list storage classes to check the scratch volume")
		}
		return ""
	}
	class := findClass(classes.Items, scratchClass(c, t))
	if class == nil || class.ReclaimPolicy == nil || *class.ReclaimPolicy != corev1.PersistentVolumeReclaimRetain {
		return ""
	}
	return fmt.Sprintf("StorageClass %s has reclaimPolicy Retain, so each backup and verification leaves an emptied scratch volume behind; "+
		"set spec.backup.jobTemplate.scratch.storageClass to a class with reclaimPolicy Delete, and delete the Released PersistentVolumes", class.Name)
}

// findClass returns the named class. Without a name it returns the newest default class, as Kubernetes chooses.
func findClass(classes []storagev1.StorageClass, name *string) *storagev1.StorageClass {
	var found *storagev1.StorageClass
	for i := range classes {
		class := &classes[i]
		matches := name == nil && class.Annotations[annotationDefaultClass] == "true" || name != nil && class.Name == *name
		if matches && (found == nil || found.CreationTimestamp.Before(&class.CreationTimestamp)) {
			found = class
		}
	}
	return found
}
