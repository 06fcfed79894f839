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

// annotationDefaultClass marks the storage class of claims that name none.
const annotationDefaultClass = "storageclass.kubernetes.io/is-default-class"

// annotationSelectedNode is set by the scheduler on a claim that is to have its volume now, on that node.
const annotationSelectedNode = "volume.kubernetes.io/selected-node"

// storageClasses are those that exist.
type storageClasses struct {
	names []string
	of    map[string]*storagev1.StorageClass
	// standard is the one of claims that name none; empty when there is none.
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

// waits tells that a claim has no volume yet.
func waits(claim *corev1.PersistentVolumeClaim) bool {
	return claim.Status.Phase == corev1.ClaimPending
}

// NeverBound tells that a claim never had a volume: the API server lets nobody change the name of one again.
func NeverBound(claim *corev1.PersistentVolumeClaim) bool {
	return waits(claim) && claim.Spec.VolumeName == ""
}

// misfit tells that a claim that never had a volume was made with another specification than it would be now. What the API
// server filled in is no difference.
func misfit(c *api.Cluster, claim *corev1.PersistentVolumeClaim) bool {
	// A restored PVC gets its data when it is bound.
	restored := c.Status.Adopting() || claim.Spec.DataSource != nil || claim.Spec.DataSourceRef != nil
	return NeverBound(claim) && !restored && slices.ContainsFunc(objects.PVCs(c, claim.Labels[api.LabelInstance]), func(now *corev1.PersistentVolumeClaim) bool {
		return now.Name == claim.Name && now.Annotations[api.AnnotationTemplateHash] != claim.Annotations[api.AnnotationTemplateHash]
	})
}

// former tells that a claim belongs to an earlier Cluster of this name. There is one at a time.
func former(c *api.Cluster, claim *corev1.PersistentVolumeClaim) bool {
	owner := metav1.GetControllerOf(claim)
	return owner != nil && owner.Kind == "Cluster" && owner.Name == c.Name && owner.UID != c.UID
}

// volumeFacts is what matters of a claim for an instance's data, or for its binary logs; pod is the instance's,
// nil when there is none.
func (s *storageClasses) volumeFacts(c *api.Cluster, claim *corev1.PersistentVolumeClaim, pod *corev1.Pod, w *patience) snapshot.Volume {
	v := snapshot.Volume{
		Name: claim.Name, UID: string(claim.UID), Ours: objects.BelongsTo(claim, c), Terminating: claim.DeletionTimestamp != nil,
		Former: former(c, claim), Misfit: misfit(c, claim),
	}
	what, field := asked(c, claim)
	if has := claim.Spec.Resources.Requests[corev1.ResourceStorage]; has.Cmp(what.Size) < 0 && claim.Status.Capacity.Storage().Cmp(what.Size) < 0 {
		v.Small = fmt.Sprintf("requests %s but %s.size is %s", has.String(), field, what.Size.String())
	}
	if claim.Status.Phase == corev1.ClaimLost {
		v.Trouble = "its volume is lost"
	}
	if waits(claim) && s != nil && !v.Terminating {
		field := classField(c, claim)
		if v.Trouble = s.missing(c, claim, field); v.Trouble == "" {
			v.Trouble = s.unserved(claim, field, pod, w)
		}
	}
	return v
}

// asked is what the specification says of the volume of a claim, and where.
func asked(c *api.Cluster, claim *corev1.PersistentVolumeClaim) (what *api.StorageConfiguration, field string) {
	if c.Spec.BinlogStorage != nil && claim.Name == api.BinlogPVCName(claim.Labels[api.LabelInstance]) {
		return c.Spec.BinlogStorage, "spec.binlogStorage"
	}
	return &c.Spec.Storage, "spec.storage"
}

// classField is the field that names the class of a claim, or would.
func classField(c *api.Cluster, claim *corev1.PersistentVolumeClaim) string {
	what, field := asked(c, claim)
	if what.StorageClass == nil && what.PVCTemplate != nil && what.PVCTemplate.StorageClassName != nil {
		return field + ".pvcTemplate.storageClassName"
	}
	return field + ".storageClass"
}

// missing is why no volume can come: the class is not there. It can be corrected as long as there are no data.
func (s *storageClasses) missing(c *api.Cluster, claim *corev1.PersistentVolumeClaim, field string) string {
	there := "available: none"
	if len(s.names) > 0 {
		there = "available: " + strings.Join(s.names, ", ")
	}
	correct := ", or correct " + field
	if c.Established() {
		correct = ""
	}
	switch class := claim.Spec.StorageClassName; {
	case class == nil && s.standard == "":
		return fmt.Sprintf("%s is not set, and there is no default storage class; %s; mark a class as the default%s", field, there, correct)
	case class != nil && *class != "" && s.of[*class] == nil:
		return fmt.Sprintf("the storage class %s (%s) does not exist; %s; create that class%s", *class, field, there, correct)
	}
	return ""
}

// unserved is that a volume does not come although it was asked for. Before a claim that waits for its Pod has a
// node, the Pod tells.
func (s *storageClasses) unserved(claim *corev1.PersistentVolumeClaim, field string, pod *corev1.Pod, w *patience) string {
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
		// The node was chosen after the Pod was made; when, nobody tells.
		if made := pod.CreationTimestamp.Time; made.After(since) {
			since = made
		}
	}
	if !w.over(since, volumePatience) {
		return ""
	}
	return fmt.Sprintf("the provisioner %s of the storage class %s (%s) has not created its volume: check that it is running, and see kubectl describe pvc %s",
		class.Provisioner, name, field, claim.Name)
}
