package facts

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// annotationDefaultClass marks the default storage class.
const annotationDefaultClass = "storageclass.kubernetes.io/is-default-class"

// annotationSelectedNode is set by the scheduler on a PVC to request that its volume be provisioned on that node.
const annotationSelectedNode = "volume.kubernetes.io/selected-node"

// storageClasses holds the existing storage classes.
type storageClasses struct {
	names []string
	of    map[string]*storagev1.StorageClass
	// standard is the default class; empty if there is none.
	standard string
}

// classesOf is nil when the classes are not known.
func classesOf(list *storagev1.StorageClassList) *storageClasses {
	if list == nil {
		return nil
	}
	s := &storageClasses{of: map[string]*storagev1.StorageClass{}}
	for i := range list.Items {
		class := &list.Items[i]
		s.names = append(s.names, class.Name)
		s.of[class.Name] = class
		if class.Annotations[annotationDefaultClass] == "true" {
			s.standard = class.Name
		}
	}
	slices.Sort(s.names)
	return s
}

// waits reports whether a PVC is still pending.
func waits(claim *corev1.PersistentVolumeClaim) bool {
	return claim.Status.Phase == corev1.ClaimPending
}

// NeverBound reports whether a PVC never had a volume. The API server keeps volumeName immutable once it is set.
func NeverBound(claim *corev1.PersistentVolumeClaim) bool {
	return waits(claim) && claim.Spec.VolumeName == ""
}

// misfit reports whether a PVC that was never bound was created from a different spec than the current one. Fields that
// the API server defaulted do not count.
func misfit(c *api.Cluster, claim *corev1.PersistentVolumeClaim) bool {
	// A restored PVC gets its data when it is bound.
	restored := c.Status.Adopting() || claim.Spec.DataSource != nil || claim.Spec.DataSourceRef != nil
	return NeverBound(claim) && !restored && slices.ContainsFunc(objects.PVCs(c, claim.Labels[api.LabelInstance]), func(now *corev1.PersistentVolumeClaim) bool {
		return now.Name == claim.Name && now.Annotations[api.AnnotationTemplateHash] != claim.Annotations[api.AnnotationTemplateHash]
	})
}

// former reports whether a PVC belongs to an earlier Cluster of this name. Only one Cluster has a name at a time.
func former(c *api.Cluster, claim *corev1.PersistentVolumeClaim) bool {
	owner := metav1.GetControllerOf(claim)
	return owner != nil && owner.Kind == "Cluster" && owner.Name == c.Name && owner.UID != c.UID
}

// volumeFacts extracts the relevant state of an instance's data or binary log PVC. pod is the instance's Pod, or nil.
func (s *storageClasses) volumeFacts(c *api.Cluster, claim *corev1.PersistentVolumeClaim, pod *corev1.Pod, w *timeouts) snapshot.Volume {
	v := snapshot.Volume{
		Name: claim.Name, UID: string(claim.UID), Ours: objects.BelongsTo(claim, c), Terminating: claim.DeletionTimestamp != nil,
		Former: former(c, claim), Misfit: misfit(c, claim),
	}
	what, field := asked(c, claim)
	v.Growing = growsOnline(what, claim)
	if has := claim.Spec.Resources.Requests[corev1.ResourceStorage]; has.Cmp(what.Size) < 0 && claim.Status.Capacity.Storage().Cmp(what.Size) < 0 {
		v.Small = fmt.Sprintf("requests %s but %s.size is %s", has.String(), field, what.Size.String())
	}
	if has, wanted := claim.Spec.StorageClassName, what.Class(); has != nil && wanted != nil && *has != *wanted && !waits(claim) {
		v.OtherClass = fmt.Sprintf("has the class %q but %s is %q", *has, classField(c, claim), *wanted)
	}
	if claim.Status.Phase == corev1.ClaimLost {
		v.Trouble = "its volume is lost"
	}
	// Without the classes, a selected node still shows that the Pod waits for the volume and not for the scheduler.
	if waits(claim) && s == nil && !v.Terminating && claim.Annotations[annotationSelectedNode] != "" && pod != nil &&
		w.over(claim.CreationTimestamp.Time, volumeTimeout) && w.over(pod.CreationTimestamp.Time, volumeTimeout) {
		v.Trouble = fmt.Sprintf("its volume has not been created: check that the storage class supports %[1]s.size and %[1]s.pvcTemplate, "+
			"and see kubectl describe pvc %[2]s", field, claim.Name)
	}
	if waits(claim) && s != nil && !v.Terminating {
		class := classField(c, claim)
		if v.Trouble = s.missing(claim, class); v.Trouble == "" {
			v.Trouble = s.unprovisioned(claim, class, field, pod, w)
		}
	}
	return v
}

// asked returns the storage configuration for a PVC, and its field path in the spec.
func asked(c *api.Cluster, claim *corev1.PersistentVolumeClaim) (what *api.StorageConfiguration, field string) {
	if c.Spec.BinlogStorage != nil && claim.Name == api.BinlogPVCName(claim.Labels[api.LabelInstance]) {
		return c.Spec.BinlogStorage, "spec.binlogStorage"
	}
	return &c.Spec.Storage, "spec.storage"
}

// classField is the spec field that sets, or would set, a PVC's storage class.
func classField(c *api.Cluster, claim *corev1.PersistentVolumeClaim) string {
	what, field := asked(c, claim)
	if what.StorageClass == nil && what.PVCTemplate != nil && what.PVCTemplate.StorageClassName != nil {
		return field + ".pvcTemplate.storageClassName"
	}
	return field + ".storageClass"
}

// missing explains that a PVC cannot be bound because its storage class does not exist.
func (s *storageClasses) missing(claim *corev1.PersistentVolumeClaim, field string) string {
	there := "available: none"
	if len(s.names) > 0 {
		there = "available: " + strings.Join(s.names, ", ")
	}
	correct := ", or correct " + field
	switch class := claim.Spec.StorageClassName; {
	case class == nil && s.standard == "":
		return fmt.Sprintf("%s is not set, and there is no default storage class; %s; mark a class as the default%s", field, there, correct)
	case class != nil && *class != "" && s.of[*class] == nil:
		return fmt.Sprintf("the storage class %s (%s) does not exist; %s; create that class%s", *class, field, there, correct)
	}
	return ""
}

// unprovisioned explains that a requested volume was not provisioned. With WaitForFirstConsumer, the Pod reports the problem
// until it has a node.
func (s *storageClasses) unprovisioned(claim *corev1.PersistentVolumeClaim, field, storage string, pod *corev1.Pod, w *timeouts) string {
	name := s.standard
	if claim.Spec.StorageClassName != nil {
		name = *claim.Spec.StorageClassName
	}
	class := s.of[name]
	if class == nil {
		return ""
	}
	since := claim.CreationTimestamp.Time
	if mode := class.VolumeBindingMode; mode != nil && *mode == storagev1.VolumeBindingWaitForFirstConsumer {
		if claim.Annotations[annotationSelectedNode] == "" || pod == nil {
			return ""
		}
		// The node was selected at an unknown time after the Pod was created.
		if made := pod.CreationTimestamp.Time; made.After(since) {
			since = made
		}
	}
	if !w.over(since, volumeTimeout) {
		return ""
	}
	return fmt.Sprintf("the provisioner %s of the storage class %s (%s) has not created its volume: "+
		"check that it is running and supports %s.size and %s.pvcTemplate, and see kubectl describe pvc %s",
		class.Provisioner, name, field, storage, storage, claim.Name)
}
