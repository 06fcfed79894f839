package facts

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"cnmsql.co/operator/api/schedule"
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/volumes/claims"
	"cnmsql.co/operator/internal/protocol"
)

// growsOnline reports whether a PVC is being expanded under its running Pod, with no error from the storage driver.
func growsOnline(storage *api.StorageConfiguration, claim *corev1.PersistentVolumeClaim) bool {
	return !storage.ResizesOffline() && claims.Resizing(claim) && !claims.Infeasible(claim) && !claims.Failing(claim)
}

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
		switch {
		case !claims.StopsPod(claim, f.pods[i.Name]):
		case f.expansionWaits(i.Name):
			i.Volumes[n].AwaitsWindow = true
		default:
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
	}) && !f.expansionWaits(instance)
}

// expansionWaits reports whether an instance's stop for an offline expansion waits for a maintenance window. It is a
// repair if the instance does not start, or if any volume is full: a full primary needs a replica with disk space.
func (f *Facts) expansionWaits(instance string) bool {
	for name, sight := range f.Sights {
		r := sight.Report
		if r != nil && (name == instance && r.Server.FailedStarts > 0 || slices.ContainsFunc(r.Volumes, func(v protocol.Volume) bool { return v.Full })) {
			return false
		}
	}
	return !schedule.MaintenanceAt(f.Cluster.Spec.MaintenanceWindows, f.Now).Open
}
