package backup

import (
	"context"
	"fmt"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/register"
)

// IndexCluster is the cache's index of Backups by the name of their Cluster.
const IndexCluster = "spec.cluster.name"

// Indexes of unfinished Backups by Cluster name, so that no reconcile reads the finished ones.
const (
	indexPending = "backup.pending"
	indexRunning = "backup.running"
)

// indexReclaimed has the Backups with reclaimPolicy Delete, by Cluster name.
const indexReclaimed = "backup.reclaimed"

func isRunning(b *api.Backup) bool { return b.Status.Phase == api.BackupRunning }

func indexes() map[string]client.IndexerFunc {
	by := func(include func(*api.Backup) bool) client.IndexerFunc {
		return func(o client.Object) []string {
			if b, ok := o.(*api.Backup); ok && include(b) {
				return []string{b.Spec.Cluster.Name}
			}
			return nil
		}
	}
	return map[string]client.IndexerFunc{
		IndexCluster:   by(func(*api.Backup) bool { return true }),
		indexPending:   by(func(b *api.Backup) bool { return !isRunning(b) && !b.Status.Phase.Finished() }),
		indexRunning:   by(isRunning),
		indexReclaimed: by(needsSettings),
	}
}

func (r *reconciler) register(ctx context.Context, mgr ctrl.Manager, concurrency int) error {
	b := register.Controller(mgr, "backup", concurrency)
	for name, index := range indexes() {
		b.Index(ctx, &api.Backup{}, name, index)
	}
	return b.
		For(&api.Backup{}).
		Owns(&batchv1.Job{}).
		Watches(&api.Backup{}, handler.EnqueueRequestsFromMapFunc(r.queuedBehind), stoppedRunning()).
		Watches(&api.Cluster{}, handler.EnqueueRequestsFromMapFunc(r.followersOf), predicate.GenerationChangedPredicate{}).
		OnResign(r.resign).
		Complete(r)
}

func stoppedRunning() predicate.Predicate {
	running := func(o client.Object) bool {
		b, ok := o.(*api.Backup)
		return ok && isRunning(b)
	}
	return predicate.Funcs{
		CreateFunc: func(event.CreateEvent) bool { return false },
		UpdateFunc: func(e event.UpdateEvent) bool { return running(e.ObjectOld) && !running(e.ObjectNew) },
		DeleteFunc: func(e event.DeleteEvent) bool { return running(e.Object) },
	}
}

// queuedBehind returns the pending Backups of the same Cluster, oldest first.
func (r *reconciler) queuedBehind(ctx context.Context, o client.Object) []reconcile.Request {
	b, ok := o.(*api.Backup)
	if !ok {
		return nil
	}
	pending, err := r.list(ctx, b, indexPending)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "waking the queued Backups")
		return nil
	}
	slices.SortFunc(pending, func(a, b api.Backup) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
	requests := make([]reconcile.Request, len(pending))
	for i := range pending {
		requests[i].NamespacedName = client.ObjectKeyFromObject(&pending[i])
	}
	return requests
}

// list returns Backups of b's Cluster. They share memory with the cache and must not be changed.
func (r *reconciler) list(ctx context.Context, b *api.Backup, index string) ([]api.Backup, error) {
	var list api.BackupList
	err := r.client.List(ctx, &list, client.InNamespace(b.Namespace), client.MatchingFields{index: b.Spec.Cluster.Name}, client.UnsafeDisableDeepCopy)
	if err != nil {
		return nil, fmt.Errorf("listing the Backups of Cluster %s: %w", b.Spec.Cluster.Name, err)
	}
	return list.Items, nil
}
