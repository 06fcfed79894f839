package sweeps

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestSweepWrongClassAtAnAdoption(t *testing.T) {
	extended(featureOperations).Parallel(t)
	sweep{
		name: "adoption", flavor: api.FlavorMariaDB, instances: 1,
		initial: func(s *api.ClusterSpec) { s.VolumeRetention = api.VolumesRetain },
		mistakes: []mistake{{
			name: "apply a deleted Cluster with a mistyped class",
			commit: func(t *testing.T, r *sweepRun) {
				// The second adoption finds the unbound PVC that the first one left.
				for _, unbound := range []string{"PVC demo-2", "PVC demo-3"} {
					again := &api.Cluster{Spec: status(t, r.e, r.cluster).Spec}
					again.Namespace, again.Name = r.cluster.Namespace, r.cluster.Name
					again.Spec.Instances, again.Spec.Storage.StorageClass = 2, new("absent")
					r.types(t, "kubectl delete mysql demo --cascade=foreground")
					must(t, r.e.Client.Create(t.Context(), again))
					r.reports(t, unbound, "correct spec.storage.storageClass")
				}
			},
			correct: func(t *testing.T, r *sweepRun) {
				r.typesSpec(t, `{"storage":{"storageClass":null}}`)
				r.settles(t)
				r.typesSpec(t, `{"instances":1}`)
				r.settles(t)
				// The operator would keep a Pod whose PVC is deleted before it.
				r.types(t, "kubectl wait --for=delete pod/demo-2 pod/demo-3 --timeout=2m")
				r.types(t, "kubectl delete pvc demo-2 demo-3 --ignore-not-found")
			},
		}},
	}.run(t)
}
