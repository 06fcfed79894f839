package objects

import (
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// SetRetention ties a PVC or a generated password Secret to its Cluster as spec.volumeRetention requires: by an owner
// reference, so that it is deleted with the Cluster, or by an annotation, so that it is not. Other owners are kept.
func SetRetention(c *api.Cluster, o metav1.Object) {
	owners, annotations := slices.Clone(o.GetOwnerReferences()), maps.Clone(o.GetAnnotations())
	if c.RetainsVolumes() {
		owners = slices.DeleteFunc(owners, func(r metav1.OwnerReference) bool { return r.UID == c.UID })
		if annotations == nil {
			annotations = map[string]string{}
		}
		annotations[api.AnnotationClusterUID] = string(c.UID)
	} else {
		if !metav1.IsControlledBy(o, c) {
			owners = append(owners, Owner(c))
		}
		delete(annotations, api.AnnotationClusterUID)
		delete(annotations, api.AnnotationClusterRecord)
	}
	o.SetOwnerReferences(owners)
	o.SetAnnotations(annotations)
}

// BelongsTo reports whether an object belongs to the Cluster, as its dependent or as a retained object. Use it instead of
// metav1.IsControlledBy for PVCs and password Secrets.
func BelongsTo(o metav1.Object, c *api.Cluster) bool {
	if owner := metav1.GetControllerOfNoCopy(o); owner != nil {
		return owner.UID == c.UID
	}
	uid := o.GetAnnotations()[api.AnnotationClusterUID]
	return uid != "" && uid == string(c.UID)
}
