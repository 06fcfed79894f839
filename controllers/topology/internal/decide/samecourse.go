package decide

import (
	"maps"

	"k8s.io/apimachinery/pkg/api/equality"

	api "cnmsql.co/operator/api/v1alpha1"
)

// SameCourse reports whether two readings of one Cluster ask for the same and name the same roles, so that Decision.First follows
// from the one as from the other. What other reconcilers tell in the status changes several times while a role moves.
func SameCourse(a, b *api.Cluster) bool {
	return a.UID == b.UID && a.Generation == b.Generation && maps.Equal(a.Annotations, b.Annotations) && equality.Semantic.DeepEqual(own(&a.Status), own(&b.Status))
}

// own is what no other reconciler writes of a status.
func own(s *api.ClusterStatus) api.ClusterStatus {
	o := *s
	o.Conditions, o.PrimaryLease, o.SemiSync, o.Certificates = nil, nil, nil, nil
	return o
}
