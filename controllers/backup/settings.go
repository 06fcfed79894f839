package backup

import (
	"context"
	"fmt"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
)

// needsSettings reports whether a Backup will run a delete Job.
func needsSettings(b *api.Backup) bool {
	return b.Spec.ReclaimPolicy == api.ReclaimDelete && b.Status.BackupID != ""
}

// refreshSettings keeps status.jobSettings up to date while the Cluster exists: its role or pull secrets may change long
// after the backup.
func (r *reconciler) refreshSettings(ctx context.Context, b *api.Backup) error {
	if !needsSettings(b) {
		return nil
	}
	c, err := r.cluster(ctx, b)
	if c == nil {
		return err
	}
	settings, err := jobs.EncodeSettings(c)
	if err != nil || settings == b.Status.JobSettings {
		return err
	}
	patch := client.MergeFromWithOptions(b.DeepCopy(), client.MergeFromWithOptimisticLock{})
	b.Status.JobSettings = settings
	if err := r.client.Status().Patch(ctx, b, patch, client.FieldOwner(Manager)); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("writing the status of Backup %s: %w", b.Name, err)
	}
	return nil
}

// followersOf returns the Backups that keep the settings of a Cluster.
func (r *reconciler) followersOf(ctx context.Context, cluster client.Object) []reconcile.Request {
	var list api.BackupList
	err := r.client.List(ctx, &list, client.InNamespace(cluster.GetNamespace()),
		client.MatchingFields{indexReclaimed: cluster.GetName()}, client.UnsafeDisableDeepCopy)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "listing the Backups of a changed Cluster")
	}
	requests := make([]reconcile.Request, len(list.Items))
	for i := range list.Items {
		requests[i].NamespacedName = client.ObjectKeyFromObject(&list.Items[i])
	}
	return requests
}
