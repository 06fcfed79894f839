package backup

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/status"
)

func incomplete(reason, message string) metav1.Condition {
	return metav1.Condition{Type: api.ConditionCompleted, Status: metav1.ConditionFalse, Reason: reason, Message: message}
}

func reasonOf(b *api.Backup, conditionType string) string {
	if c := meta.FindStatusCondition(b.Status.Conditions, conditionType); c != nil {
		return c.Reason
	}
	return ""
}

// AwaitsJob reports whether a Backup's Job is due and has not started.
func AwaitsJob(b *api.Backup) bool {
	reason := reasonOf(b, api.ConditionCompleted)
	return isRunning(b) && (reason == api.ReasonBackupJobPending || reason == api.ReasonApplyFailed)
}

// Obstacle ends a message about whatever created a Backup with why that has failed or has not started; else it is empty.
func Obstacle(b *api.Backup) string {
	switch {
	case b.Status.Phase == api.BackupFailed:
		return fmt.Sprintf(". Backup %s failed: %s", b.Name, status.Note(b.Status.Error))
	case AwaitsJob(b):
		return fmt.Sprintf(". Backup %s has not started: %s", b.Name, meta.FindStatusCondition(b.Status.Conditions, api.ConditionCompleted).Message)
	}
	return ""
}

// commit writes next with the condition, unless nothing changes, and leaves the result in b. If b is stale it returns
// a conflict. A new reason or phase gives an event.
func (r *reconciler) commit(ctx context.Context, b *api.Backup, next *api.BackupStatus, condition metav1.Condition) error {
	condition.Message = status.Note(condition.Message)
	condition.ObservedGeneration, condition.LastTransitionTime = b.Generation, metav1.NewTime(r.now())
	meta.SetStatusCondition(&next.Conditions, condition)
	if equality.Semantic.DeepEqual(&b.Status, next) {
		return nil
	}
	before := b.DeepCopy()
	b.Status = *next
	patch := client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})
	if err := r.client.Status().Patch(ctx, b, patch, client.FieldOwner(Manager)); err != nil {
		return client.IgnoreNotFound(fmt.Errorf("writing the status of Backup %s: %w", b.Name, err))
	}
	if reasonOf(before, condition.Type) != condition.Reason || before.Status.Phase != next.Phase {
		r.event(ctx, b, eventType(condition.Reason), condition.Reason, condition.Message)
	}
	return nil
}

// eventType is Normal for the steps and waits of a healthy backup, and Warning for everything else.
func eventType(reason string) string {
	switch reason {
	case api.ReasonBackupClusterRecovering, api.ReasonBackupInstanceJoining, api.ReasonBackupQueued, api.ReasonHibernated,
		api.ReasonNoPrimary, api.ReasonBackupStarting, api.ReasonBackupJobPending, api.ReasonBackupRunning,
		api.ReasonBackupCompleted, api.ReasonBackupDeleting, api.ReasonSnapshotCutting, api.ReasonSnapshotPending:
		return corev1.EventTypeNormal
	}
	return corev1.EventTypeWarning
}

// event also logs, because no event can be created in a terminating namespace.
func (r *reconciler) event(ctx context.Context, b *api.Backup, kind, reason, message string) {
	ctrl.LoggerFrom(ctx).Info("backup", "cluster", b.Spec.Cluster.Name, "type", kind, "reason", reason, "message", message)
	r.events.Eventf(b, nil, kind, reason, "Backup", "%s", status.Note(message))
}

func (r *reconciler) setFinalizer(ctx context.Context, b *api.Backup, wanted bool) error {
	if controllerutil.ContainsFinalizer(b, api.FinalizerBackupFiles) == wanted {
		return nil
	}
	before := b.DeepCopy()
	if wanted {
		controllerutil.AddFinalizer(b, api.FinalizerBackupFiles)
	} else {
		controllerutil.RemoveFinalizer(b, api.FinalizerBackupFiles)
	}
	patch := client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})
	if err := r.client.Patch(ctx, b, patch, client.FieldOwner(Manager)); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("updating the finalizer of Backup %s: %w", b.Name, err)
	}
	return nil
}
