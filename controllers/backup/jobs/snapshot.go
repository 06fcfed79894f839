package jobs

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/internal/protocol"
)

// Snapshots accesses VolumeSnapshots with the Runner's clients.
func (r *Runner) Snapshots() stores.SnapshotAPI {
	return stores.SnapshotAPI{Client: r.Client, Live: r.Live}
}

// SourceSnapshots lists the ready snapshots of the Cluster named source from which c can create volumes. There are none
// if this installation has no snapshots.
func (r *Runner) SourceSnapshots(ctx context.Context, c *api.Cluster, source string) ([]stores.VolumeSnapshot, error) {
	list, err := r.Snapshots().List(ctx, c.Namespace, source)
	if protocol.CauseOf(err) == protocol.CauseSnapshotsUnavailable {
		return nil, nil
	}
	if len(list) == 0 {
		return nil, err
	}
	class, err := r.storageClass(ctx, c, nil)
	return slices.DeleteFunc(list, func(s stores.VolumeSnapshot) bool { return !s.Ready() || !s.RestorableBy(class) }), err
}

// storageClass returns the class of a Cluster's data volumes or, with a template, of its scratch volumes. It is nil if
// that is not known.
func (r *Runner) storageClass(ctx context.Context, c *api.Cluster, t *api.JobTemplate) (*storagev1.StorageClass, error) {
	var classes storagev1.StorageClassList
	if err := r.Live.List(ctx, &classes); err != nil && !apierrors.IsForbidden(err) {
		return nil, fmt.Errorf("listing storage classes: %w", err)
	}
	return findClass(classes.Items, scratchClass(c, t)), nil
}

// resolveSnapshot reads the snapshot that is the source of the scratch volume, if any. A scratch class of another CSI
// driver gives way to the Cluster's class.
func (r *Runner) resolveSnapshot(ctx context.Context, b *builder) error {
	name := b.Source.Snapshot
	if name == "" {
		return nil
	}
	s, err := r.Snapshots().Get(ctx, b.Owner.GetNamespace(), name)
	if err != nil {
		return err
	}
	if s == nil || !s.Ready() {
		return protocol.Failf(protocol.CauseSnapshotMissing, "VolumeSnapshot %s is deleted or has failed; take another backup", name)
	}
	b.snapshot = new(s.Reference())
	class, err := r.storageClass(ctx, b.cluster, b.template)
	if scratch := b.template.Scratch; scratch != nil && !s.RestorableBy(class) {
		scratch.StorageClass = nil
	}
	return err
}

// lostSnapshot returns the name of a deleted VolumeSnapshot from which a Pod still awaits its volume; else "".
func (r *Runner) lostSnapshot(ctx context.Context, pod *corev1.Pod) (string, error) {
	i := slices.IndexFunc(pod.Spec.Volumes, func(v corev1.Volume) bool {
		return v.Ephemeral != nil && v.Ephemeral.VolumeClaimTemplate.Spec.DataSource != nil
	})
	if i < 0 || pod.Spec.NodeName != "" {
		return "", nil
	}
	volume := pod.Spec.Volumes[i]
	name := volume.Ephemeral.VolumeClaimTemplate.Spec.DataSource.Name
	if s, err := r.Snapshots().Get(ctx, pod.Namespace, name); err != nil || s != nil && s.DeletionTimestamp == nil {
		return "", err
	}
	key, claim := client.ObjectKey{Namespace: pod.Namespace, Name: pod.Name + "-" + volume.Name}, &corev1.PersistentVolumeClaim{}
	if err := ignoreNotFound("reading PVC", key.Name, r.Live.Get(ctx, key, claim)); err != nil || claim.Spec.VolumeName != "" {
		return "", err
	}
	return name, nil
}

// NeededSnapshot is the VolumeSnapshot from which the Job must be started again; empty if it has not asked for one.
func (s State) NeededSnapshot() string {
	if s.Result == nil || s.Result.Failure == nil {
		return ""
	}
	return s.Result.Failure.Snapshot
}
