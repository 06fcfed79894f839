package objects

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
)

// PVCs are the volume claims of one instance: its data, and its binary logs where they have a volume of
// their own.
func PVCs(c *api.Cluster, instance string) []*corev1.PersistentVolumeClaim {
	var grown api.GrownStorage
	if c.Status.GrownStorage != nil {
		grown = *c.Status.GrownStorage
	}
	claims := []*corev1.PersistentVolumeClaim{pvc(c, instance, instance, &c.Spec.Storage, grown.Size)}
	if s := c.Status.RecoverySnapshot; s != nil && !c.Established() {
		FromSnapshot(&claims[0].Spec, *s)
	}
	if c.Spec.BinlogStorage != nil {
		claims = append(claims, pvc(c, instance, api.BinlogPVCName(instance), c.Spec.BinlogStorage, grown.BinlogSize))
	}
	return claims
}

func pvc(c *api.Cluster, instance, name string, s *api.StorageConfiguration, grown *resource.Quantity) *corev1.PersistentVolumeClaim {
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: instanceMeta(c, instance, name)}
	if s.PVCTemplate != nil {
		s.PVCTemplate.DeepCopyInto(&claim.Spec)
	}
	if len(claim.Spec.AccessModes) == 0 {
		claim.Spec.AccessModes = []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}
	}
	if s.StorageClass != nil {
		claim.Spec.StorageClassName = new(*s.StorageClass)
	}
	if claim.Spec.Resources.Requests == nil {
		claim.Spec.Resources.Requests = corev1.ResourceList{}
	}
	claim.Spec.Resources.Requests[corev1.ResourceStorage] = s.Size
	if grown != nil && grown.Cmp(s.Size) > 0 {
		claim.Spec.Resources.Requests[corev1.ResourceStorage] = *grown
	}
	SetRetention(c, claim)
	if claim.Annotations == nil {
		claim.Annotations = map[string]string{}
	}
	claim.Annotations[api.AnnotationTemplateHash] = hash(&claim.Spec)
	return claim
}
