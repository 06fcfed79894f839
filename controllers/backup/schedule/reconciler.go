package schedule

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/runtime/status"
)

// Manager is the field manager of everything that this package writes.
const Manager = "cnmsql-scheduledbackup"

const (
	// longestWait bounds the delay that a change of the clock or an expiring Backup goes unnoticed.
	longestWait = 10 * time.Minute
	// deleteBatch Backups are deleted per deletePause, which leaves the API rate limit to failovers.
	deleteBatch = 20
	deletePause = time.Second
)

// Options configure the reconciler.
type Options struct {
	// MaxConcurrentReconciles is how many schedules are reconciled at once; 0 means one.
	MaxConcurrentReconciles int
}

type reconciler struct {
	client client.Client
	live   client.Reader
	events events.EventRecorder
	now    func() time.Time
}

// Reconcile creates the Backup that is due, if any, and deletes expired ones.
func (r *reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	// Not from the cache: an old status would repeat a run.
	sb := &api.ScheduledBackup{}
	if err := r.live.Get(ctx, req.NamespacedName, sb); err != nil || sb.DeletionTimestamp != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	s, err := r.observe(ctx, sb)
	if err != nil {
		return ctrl.Result{}, err
	}
	d := decide(s)
	// Deleting goes on when creating fails: a quota on the number of Backups may be the cause.
	old := expired(s)
	if err := errors.Join(r.act(ctx, s, d), r.delete(ctx, old[:min(len(old), deleteBatch)])); err != nil {
		if apierrors.IsConflict(err) {
			return ctrl.Result{RequeueAfter: scope.StaleAgain}, nil
		}
		return ctrl.Result{}, err
	}
	after := longestWait
	if len(old) > deleteBatch {
		after = deletePause
	}
	if next := d.status.NextScheduleTime; next != nil {
		after = min(after, max(next.Sub(r.now()), scope.StaleAgain))
	}
	return ctrl.Result{RequeueAfter: after}, nil
}

func (r *reconciler) observe(ctx context.Context, sb *api.ScheduledBackup) (snapshot, error) {
	s := snapshot{now: r.now(), schedule: sb}
	var err error
	if s.cluster, err = scope.Cluster(ctx, r.client, client.ObjectKey{Namespace: sb.Namespace, Name: sb.Spec.Cluster.Name}); err != nil {
		return s, err
	}
	var list api.BackupList
	err = r.client.List(ctx, &list, client.InNamespace(sb.Namespace), client.MatchingFields{indexSchedule: sb.Name}, client.UnsafeDisableDeepCopy)
	if err != nil {
		return s, fmt.Errorf("listing the Backups of ScheduledBackup %s: %w", sb.Name, err)
	}
	for i := range list.Items {
		s.backups = append(s.backups, &list.Items[i])
	}
	// The cache may not have the last Backup yet.
	if last := sb.Status.LastScheduleTime; last != nil {
		key := client.ObjectKey{Namespace: sb.Namespace, Name: backupName(sb, last.Time)}
		if cached, _ := s.find(key.Name); !cached {
			b := &api.Backup{}
			if err := r.live.Get(ctx, key, b); client.IgnoreNotFound(err) != nil {
				return s, fmt.Errorf("reading Backup %s: %w", key.Name, err)
			}
			s.backups = append(s.backups, b)
		}
	}
	s.backups = slices.DeleteFunc(s.backups, func(b *api.Backup) bool {
		return b.Labels[api.LabelScheduledBackup] != sb.Name || b.Spec.Cluster != sb.Spec.Cluster || b.DeletionTimestamp != nil
	})
	s.differentials, err = r.differentials(ctx, sb)
	return s, err
}

func (r *reconciler) act(ctx context.Context, s snapshot, d decision) error {
	sb := s.schedule
	if d.create == nil {
		return r.commit(ctx, sb, d.status)
	}
	err := r.client.Create(ctx, d.create, client.FieldOwner(Manager))
	switch {
	case err == nil:
		r.events.Eventf(sb, d.create, corev1.EventTypeNormal, api.EventBackupCreated, "Schedule", "created Backup %s", d.create.Name)
	case !apierrors.IsAlreadyExists(err):
		// The slot stays due.
		err = fmt.Errorf("creating Backup %s: %w", d.create.Name, err)
		failed := decision{status: *sb.Status.DeepCopy()}
		failed.status.NextScheduleTime = d.status.NextScheduleTime
		return errors.Join(err, r.commit(ctx, sb, failed.with(s, api.ReasonApplyFailed, status.Note(err.Error())).status))
	}
	return r.commit(ctx, sb, d.status)
}

// commit writes the status if it changed. A new reason of the condition gives an event.
func (r *reconciler) commit(ctx context.Context, sb *api.ScheduledBackup, next api.ScheduledBackupStatus) error {
	if equality.Semantic.DeepEqual(sb.Status, next) {
		return nil
	}
	changed := sb.DeepCopy()
	next.DeepCopyInto(&changed.Status)
	patch := client.MergeFromWithOptions(sb, client.MergeFromWithOptimisticLock{})
	if err := r.client.Status().Patch(ctx, changed, patch, client.FieldOwner(Manager)); err != nil {
		return client.IgnoreNotFound(fmt.Errorf("writing the status of ScheduledBackup %s: %w", sb.Name, err))
	}
	before := meta.FindStatusCondition(sb.Status.Conditions, api.ConditionScheduled)
	after := meta.FindStatusCondition(next.Conditions, api.ConditionScheduled)
	if after == nil || before != nil && before.Reason == after.Reason {
		return nil
	}
	kind := corev1.EventTypeWarning
	switch after.Reason {
	case api.ReasonScheduleActive:
		return nil
	case api.ReasonScheduleSuspended, api.ReasonSchedulePreviousRunning, api.ReasonHibernated, api.ReasonBackupClusterRecovering:
		kind = corev1.EventTypeNormal
	}
	r.events.Eventf(sb, nil, kind, after.Reason, "Schedule", "%s", status.Note(after.Message))
	return nil
}

func (r *reconciler) delete(ctx context.Context, backups []*api.Backup) error {
	for _, b := range backups {
		same := client.Preconditions{UID: &b.UID}
		if !b.Status.Phase.Finished() {
			same.ResourceVersion = &b.ResourceVersion // It may have started since it was cached.
		}
		// A copy, because b shares memory with the cache.
		if err := r.client.Delete(ctx, b.DeepCopy(), same); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("deleting Backup %s: %w", b.Name, err)
		}
	}
	return nil
}
