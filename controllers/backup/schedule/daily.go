package schedule

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/apply"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
)

// daily keeps the ScheduledBackup that a store implies, for as long as the user has none for the Cluster.
type daily struct{ client client.Client }

func setupDaily(mgr ctrl.Manager) error {
	clusterOf := func(_ context.Context, sb client.Object) []reconcile.Request {
		return []reconcile.Request{{NamespacedName: client.ObjectKey{Namespace: sb.GetNamespace(), Name: clusterName(sb)[0]}}}
	}
	return register.Controller(mgr, "dailybackup", 1).
		For(&api.Cluster{}, predicate.GenerationChangedPredicate{}).
		Watches(&api.ScheduledBackup{}, handler.EnqueueRequestsFromMapFunc(clusterOf), predicate.GenerationChangedPredicate{}).
		Complete(daily{mgr.GetClient()})
}

// Reconcile creates or removes that schedule.
func (r daily) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	c, err := scope.Cluster(ctx, r.client, req.NamespacedName)
	if c == nil {
		return ctrl.Result{}, err
	}
	var list api.ScheduledBackupList
	if err := r.client.List(ctx, &list, client.InNamespace(c.Namespace), client.MatchingFields{indexCluster: c.Name}); err != nil {
		return ctrl.Result{}, fmt.Errorf("listing the ScheduledBackups of Cluster %s: %w", c.Name, err)
	}
	want := dailySchedule(c)
	ours := func(sb api.ScheduledBackup) bool { return sb.Name == want.Name && metav1.IsControlledBy(&sb, c) }
	// The schedule must make base backups for a point-in-time recovery.
	replaced := slices.ContainsFunc(list.Items, func(sb api.ScheduledBackup) bool {
		return !ours(sb) && !sb.Spec.Suspend && sb.Spec.Method != api.BackupMethodLogical
	})
	switch n, needed := slices.IndexFunc(list.Items, ours), c.BackupStore().IsSet() && !replaced; {
	case needed:
		_, err = apply.Apply(ctx, r.client, Manager, c, want)
	case n >= 0:
		err = client.IgnoreNotFound(r.client.Delete(ctx, &list.Items[n], client.Preconditions{UID: &list.Items[n].UID}))
	}
	if _, taken := errors.AsType[*apply.ForeignError](err); taken {
		ctrl.LoggerFrom(ctx).Error(err, "scheduling the daily backup")
		return ctrl.Result{RequeueAfter: scope.RecheckForeign}, nil
	}
	return ctrl.Result{}, err
}

// dailySchedule runs between 01:00 and 05:00 UTC, so that the Clusters of a fleet do not start together. Its Backups have no
// owner, and so outlive it.
func dailySchedule(c *api.Cluster) *api.ScheduledBackup {
	minute := 60 + crc32.ChecksumIEEE([]byte(c.Namespace+"/"+c.Name))%(4*60)
	sb := &api.ScheduledBackup{ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: c.Name + "-profile-daily", Labels: objects.Labels(c, "")}}
	sb.Spec.Cluster.Name, sb.Spec.Schedule = c.Name, fmt.Sprintf("0 %d %d * * *", minute%60, minute/60)
	sb.Spec.BackupOwnerReference = api.BackupOwnerNone
	if b := c.Spec.Backup; b != nil {
		sb.Spec.RetentionPolicy = b.RetentionPolicy
	}
	return sb
}
