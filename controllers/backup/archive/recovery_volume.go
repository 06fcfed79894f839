package archive

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/bootstrap"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/internal/protocol"
)

// volumeRetry is the least age of a PVC from a snapshot before it is replaced by another from the same one.
const volumeRetry = time.Minute

// sourceSnapshots are the VolumeSnapshots from which a recovering Cluster can create its data volume.
type sourceSnapshots struct{ list []stores.VolumeSnapshot }

func (s *sourceSnapshots) find(name string) *stores.VolumeSnapshot {
	if i := slices.IndexFunc(s.list, func(s stores.VolumeSnapshot) bool { return s.Name == name }); i >= 0 {
		return &s.list[i]
	}
	return nil
}

// listSourceSnapshots returns none after an error, so that a recovery from an ordinary backup does not depend on them.
func (p *pass) listSourceSnapshots(ctx context.Context, source string) protocol.SnapshotNames {
	list, err := p.Jobs.SourceSnapshots(ctx, p.cluster, source)
	if err != nil {
		p.warn("source snapshots", string(protocol.CauseSnapshotsUnavailable), "the recovery cannot use snapshot backups for now: %s", err)
		return ""
	}
	p.sourceSnapshots = &sourceSnapshots{list}
	return stores.SnapshotNames(list)
}

// provideRecoveryVolume gives the first instance a data volume from the snapshot that its plan has chosen. It records
// the snapshot in one pass and deletes the PVC in a later one, because the PVC is recreated from the stored status.
func (p *pass) provideRecoveryVolume(ctx context.Context) error {
	if !bootstrap.Recovering(p.cluster) {
		p.next.RecoverySnapshot = nil
		return nil
	}
	// A Cluster that began with initdb may already have replicas, which wait for the first instance.
	t := p.cluster.Status.PendingTransition()
	bootstrapping := t != nil && t.Cause == api.CauseBootstrap && slices.Index(p.cluster.Status.InstanceNames, t.To) == 0
	if p.sourceSnapshots == nil || len(p.cluster.Status.InstanceNames) != 1 && !bootstrapping {
		return nil
	}
	instance, stored := p.cluster.Status.InstanceNames[0], p.cluster.Status.RecoverySnapshot
	var needed *stores.VolumeSnapshot
	report := p.reports[instance]
	if report != nil && report.Provision != nil {
		needed = p.sourceSnapshots.find(report.Provision.Snapshot)
	}
	switch {
	case needed != nil && (stored == nil || stored.Name != needed.Name):
		p.next.RecoverySnapshot = new(needed.Reference())
		p.requeue(scope.StaleAgain)
	case needed != nil:
		return p.replaceVolume(ctx, instance, "the recovery starts from VolumeSnapshot "+needed.Name, func(claim *corev1.PersistentVolumeClaim, pod *corev1.Pod) bool {
			recent := snapshotOf(claim) == needed.Name && p.now.Sub(claim.CreationTimestamp.Time) < volumeRetry
			return string(pod.UID) == report.PodUID && !recent
		})
	case stored != nil && p.sourceSnapshots.find(stored.Name) == nil:
		p.next.RecoverySnapshot = nil
	case report == nil:
		return p.replaceVolume(ctx, instance, "its VolumeSnapshot is gone", func(claim *corev1.PersistentVolumeClaim, _ *corev1.Pod) bool {
			return claim.Spec.VolumeName == "" && snapshotOf(claim) != "" && p.sourceSnapshots.find(snapshotOf(claim)) == nil
		})
	}
	return nil
}

func snapshotOf(claim *corev1.PersistentVolumeClaim) string {
	if source := claim.Spec.DataSource; source != nil && source.Kind == "VolumeSnapshot" {
		return source.Name
	}
	return ""
}

// replaceVolume deletes an instance's data PVC and its Pod, if due says so. Neither has data that a recovery did not
// put there: a manager plans only on a volume that is empty or that it left incomplete.
func (p *pass) replaceVolume(ctx context.Context, instance, why string, due func(*corev1.PersistentVolumeClaim, *corev1.Pod) bool) error {
	c := p.cluster
	claim, pod, live := &corev1.PersistentVolumeClaim{}, &corev1.Pod{}, &api.Cluster{}
	key := client.ObjectKey{Namespace: c.Namespace, Name: instance}
	for _, o := range []client.Object{claim, pod} {
		if err := p.Live.Get(ctx, key, o); err != nil {
			return client.IgnoreNotFound(err)
		}
	}
	if !objects.BelongsTo(claim, c) || pod.DeletionTimestamp != nil || c.Status.AdoptedFrom != "" || c.Status.Adopting() || !due(claim, pod) {
		return nil
	}
	if err := p.Live.Get(ctx, client.ObjectKeyFromObject(c), live); err != nil || live.UID != c.UID || live.Established() {
		return client.IgnoreNotFound(err)
	}
	for _, o := range []client.Object{claim, pod} {
		if err := p.Client.Delete(ctx, o, client.Preconditions{UID: new(o.GetUID())}); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("replacing the volume of %s: %w", instance, err)
		}
	}
	p.emit(corev1.EventTypeNormal, api.EventVolumeFromSnapshot, "recreating Pod and PVC %s: %s", instance, why)
	return nil
}
