package apply

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

// Restored reports whether the operator created an object for an earlier Cluster of the same name, and a restore or an
// orphaning deletion left it without an owner. Only a Cluster that adopts volumes takes such objects over, directly or
// through an owner that it controls.
func Restored(o, owner client.Object) bool {
	cluster := owner.GetLabels()[api.LabelCluster]
	if c, ok := owner.(*api.Cluster); ok {
		if !c.RetainsVolumes() {
			return false
		}
		cluster = c.Name
	}
	labels := o.GetLabels()
	return len(o.GetOwnerReferences()) == 0 && o.GetDeletionTimestamp() == nil &&
		cluster != "" && labels[api.LabelCluster] == cluster && labels[objects.LabelManagedBy] == objects.ManagedBy
}

// writable reports whether Apply may write to an existing object.
func writable(o, owner client.Object) bool {
	return metav1.IsControlledBy(o, owner) || Restored(o, owner)
}
