package jobs

import (
	"context"
	"fmt"
	"slices"

	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/internal/backup/snapshots"
	"cnmsql.co/operator/instance/protocol"
)

// Snapshots accesses VolumeSnapshots with the Runner's clients.
func (r *Runner) Snapshots() snapshots.API { return snapshots.API{Client: r.Client, Live: r.Live} }

// SourceSnapshots lists the ready snapshots of the Cluster named source from which c can create volumes. There are none
// if this installation has no snapshots.
func (r *Runner) SourceSnapshots(ctx context.Context, c *api.Cluster, source string) ([]snapshots.Snapshot, error) {
	list, err := r.Snapshots().List(ctx, c.Namespace, source)
	if protocol.CauseOf(err) == protocol.CauseSnapshotsUnavailable {
		return nil, nil
	}
	if len(list) == 0 {
		return nil, err
	}
	class, err := r.storageClass(ctx, c, nil)
	return slices.DeleteFunc(list, func(s snapshots.Snapshot) bool { return !s.Ready() || !s.RestorableBy(class) }), err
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

// NeededSnapshot is the VolumeSnapshot from which the Job must be started again; empty if it has not asked for one.
func (s State) NeededSnapshot() string {
	if s.Result == nil || s.Result.Failure == nil {
		return ""
	}
	return s.Result.Failure.Snapshot
}
