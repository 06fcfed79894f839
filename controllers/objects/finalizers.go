package objects

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

// This file finds what holds back a deletion. A user or another tool may add a finalizer to protect an object,
// so the operator destroys none of that object's data while one remains.
//
// The package is pure.

// routine are the finalizers that Kubernetes removes by itself.
var routine = []string{metav1.FinalizerDeleteDependents, metav1.FinalizerOrphanDependents, "kubernetes.io/pvc-protection"}

// HoldingFinalizers names the finalizers of others that keep a deleted object, with the remedy; empty if there are none.
func HoldingFinalizers(kind string, o metav1.Object) string {
	if o.GetDeletionTimestamp() == nil {
		return ""
	}
	names := slices.DeleteFunc(slices.Clone(o.GetFinalizers()), func(name string) bool {
		return slices.Contains(routine, name) || strings.HasPrefix(name, api.GroupVersion.Group+"/")
	})
	if len(names) == 0 {
		return ""
	}
	return "the deletion of " + kind + " " + o.GetName() + " waits until " + strings.Join(names, ", ") + " is removed from its metadata.finalizers"
}
