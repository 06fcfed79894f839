package decide

import (
	"maps"

	"k8s.io/apimachinery/pkg/api/equality"

	api "cnmsql.co/operator/api/v1alpha1"
)

// SameCourse reports whether two readings of a Cluster have the same requests and roles, so that Decision.First is
// valid for both. It ignores the status fields of other reconcilers, which change several times during a promotion.
func SameCourse(a, b *api.Cluster) bool {
	return a.UID == b.UID && a.Generation == b.Generation && maps.Equal(a.Annotations, b.Annotations) && equality.Semantic.DeepEqual(own(&a.Status), own(&b.Status))
}

// own returns the part of a status that no other reconciler writes.
func own(s *api.ClusterStatus) api.ClusterStatus {
	o := *s
	o.Conditions, o.PrimaryLease, o.SemiSync, o.Certificates = nil, nil, nil, nil
	o.Rollout = nil
	o.ResizingPVC, o.GrownStorage, o.ReachedStorage = nil, nil, nil
	return o
}
