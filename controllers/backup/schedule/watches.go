package schedule

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
)

// Indexes of Backups by their schedule, and of schedules by their Cluster.
const (
	indexSchedule = "scheduledbackup.name"
	indexCluster  = "spec.cluster.name"
)

// SetupWithManager registers the reconciler.
func SetupWithManager(ctx context.Context, mgr ctrl.Manager, o Options) error {
	if err := setupDaily(mgr); err != nil {
		return err
	}
	r := &reconciler{client: mgr.GetClient(), live: mgr.GetAPIReader(), events: mgr.GetEventRecorder(Manager), now: time.Now}
	return register.Controller(mgr, "scheduledbackup", o.MaxConcurrentReconciles).
		Index(ctx, &api.Backup{}, indexSchedule, scheduleName).
		Index(ctx, &api.Backup{}, indexDifferential, differentialOf).
		Index(ctx, &api.ScheduledBackup{}, indexCluster, clusterName).
		For(&api.ScheduledBackup{}, predicate.GenerationChangedPredicate{}).
		Watches(&api.Backup{}, handler.EnqueueRequestsFromMapFunc(scheduleOf), runChanged()).
		Watches(&api.Cluster{}, handler.EnqueueRequestsFromMapFunc(r.schedulesOf), scope.Changed(availability)).
		Complete(r)
}

func scheduleName(b client.Object) []string {
	if name := b.GetLabels()[api.LabelScheduledBackup]; name != "" {
		return []string{name}
	}
	return nil
}

func clusterName(o client.Object) []string {
	if sb, ok := o.(*api.ScheduledBackup); ok {
		return []string{sb.Spec.Cluster.Name}
	}
	return nil
}

func scheduleOf(_ context.Context, b client.Object) []reconcile.Request {
	var requests []reconcile.Request
	for _, name := range scheduleName(b) {
		requests = append(requests, reconcile.Request{NamespacedName: client.ObjectKey{Namespace: b.GetNamespace(), Name: name}})
	}
	return requests
}

// runChanged passes only the end of a run, and the changes of one that has not started. Deleting thousands of old Backups
// must not cause a reconcile each.
func runChanged() predicate.Predicate {
	active := func(o client.Object) bool {
		b, ok := o.(*api.Backup)
		return ok && !b.Status.Phase.Finished() && b.DeletionTimestamp == nil
	}
	waits := func(o client.Object) bool {
		b, ok := o.(*api.Backup)
		return ok && backup.AwaitsJob(b)
	}
	return predicate.Funcs{
		CreateFunc: func(e event.CreateEvent) bool { return !e.IsInInitialList && !active(e.Object) },
		UpdateFunc: func(e event.UpdateEvent) bool {
			return active(e.ObjectOld) && !active(e.ObjectNew) || waits(e.ObjectOld) || waits(e.ObjectNew)
		},
		DeleteFunc: func(e event.DeleteEvent) bool { return active(e.Object) },
	}
}

// availability is the part of a Cluster's status that clusterUnavailable reads.
func availability(s *api.ClusterStatus) any {
	return []bool{(&api.Cluster{Status: *s}).Established(), meta.IsStatusConditionTrue(s.Conditions, api.ConditionHibernated)}
}

func (r *reconciler) schedulesOf(ctx context.Context, cluster client.Object) []reconcile.Request {
	var list api.ScheduledBackupList
	if err := r.client.List(ctx, &list, client.InNamespace(cluster.GetNamespace()), client.MatchingFields{indexCluster: cluster.GetName()}); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "listing the ScheduledBackups of a Cluster", "cluster", cluster.GetName())
		return nil
	}
	requests := make([]reconcile.Request, len(list.Items))
	for i := range list.Items {
		requests[i].NamespacedName = client.ObjectKeyFromObject(&list.Items[i])
	}
	return requests
}
