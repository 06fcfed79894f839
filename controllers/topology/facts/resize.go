package facts

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/internal/volumes/claims"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// offlineResize records that an instance's Pod must be deleted, or not be recreated yet, for the expansion of a volume.
func (f *Facts) offlineResize(i *snapshot.Instance) {
	// The volumes reconciler starts the timeout. If it cannot write, the wait would have no end.
	if c := meta.FindStatusCondition(f.Cluster.Status.Conditions, api.ConditionVolumesReady); c != nil && c.Reason == api.ReasonApplyFailed {
		return
	}
	for n := range i.Volumes {
		claim := f.claims[i.Volumes[n].Name]
		if storage, _ := asked(f.Cluster, claim); !storage.ResizesOffline() {
			continue
		}
		if claims.StopsPod(claim, f.pods[i.Name]) {
			i.Pod.Due = cmp.Or(i.Pod.Due, "PVC "+claim.Name+" must be expanded offline")
			i.Volumes[n].StopsPod = true
		}
		i.Volumes[n].Expanding = claims.OfflineLeft(claim, f.Now) > 0
	}
}

// stopsForResize reports whether an instance's Pod is to be deleted for an offline expansion.
func (f *Facts) stopsForResize(instance string) bool {
	return slices.ContainsFunc([]string{instance, api.BinlogPVCName(instance)}, func(name string) bool {
		return f.claims[name] != nil && claims.StopsPod(f.claims[name], f.pods[instance])
	})
}
