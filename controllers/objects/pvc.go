package objects

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	api "cnmsql.co/operator/api/v1alpha1"
)

// PVCs are the volume claims of one instance: its data, and its binary logs where they have a volume of
// their own.
func PVCs(c *api.Cluster, instance string) []*corev1.PersistentVolumeClaim {
	data, binlog := c.VolumeSizes()
	claims := []*corev1.PersistentVolumeClaim{pvc(c, instance, instance, &c.Spec.Storage, data)}
	if s := c.Status.RecoverySnapshot; s != nil && !c.Established() {
		FromSnapshot(&claims[0].Spec, *s)
	}
	if c.Spec.BinlogStorage != nil {
		claims = append(claims, pvc(c, instance, api.BinlogPVCName(instance), c.Spec.BinlogStorage, binlog))
	}
	return claims
}

func pvc(c *api.Cluster, instance, name string, s *api.StorageConfiguration, size resource.Quantity) *corev1.PersistentVolumeClaim {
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
	claim.Spec.Resources.Requests[corev1.ResourceStorage] = size
	SetRetention(c, claim)
	if claim.Annotations == nil {
		claim.Annotations = map[string]string{}
	}
	claim.Annotations[api.AnnotationTemplateHash] = hash(&claim.Spec)
	return claim
}
