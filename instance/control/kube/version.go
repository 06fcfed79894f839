package kube

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/resourceversion"
)

// Supersedes reports whether a is b or a later version of it. A watch may still deliver a version from before our own
// update. The versions of one object are ordered, also across a deletion. A version that cannot be parsed counts as
// later.
func Supersedes(a, b metav1.Object) bool {
	order, err := resourceversion.CompareResourceVersion(a.GetResourceVersion(), b.GetResourceVersion())
	return err != nil || order >= 0
}
