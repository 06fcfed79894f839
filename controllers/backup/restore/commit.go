package restore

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

// state returns the stored condition Completed.
func (p *pass) state() state {
	if c := meta.FindStatusCondition(p.restore.Status.Conditions, api.ConditionCompleted); c != nil {
		return state{c.Reason, c.Message}
	}
	return state{}
}

// dirty reports whether the Cluster may have the restore's account or leftovers.
func (p *pass) dirty() bool {
	return meta.IsStatusConditionFalse(p.restore.Status.Conditions, api.ConditionCleanedUp)
}

func (p *pass) set(conditionType string, value metav1.ConditionStatus, s state) {
	meta.SetStatusCondition(&p.next.Conditions, metav1.Condition{
		Type: conditionType, Status: value, Reason: s.reason, Message: status.Note(s.message),
		ObservedGeneration: p.restore.Generation, LastTransitionTime: metav1.NewTime(p.now()),
	})
}

// commit writes the status with the condition Completed, unless nothing changes. If the Restore is stale it returns a
// conflict. A new reason gives an event.
func (p *pass) commit(ctx context.Context, completed state) error {
	value := metav1.ConditionFalse
	if p.next.Phase == api.RestoreCompleted {
		value = metav1.ConditionTrue
	}
	p.set(api.ConditionCompleted, value, completed)
	if equality.Semantic.DeepEqual(&p.restore.Status, p.next) {
		return nil
	}
	before, reason := p.restore.DeepCopy(), p.state().reason
	p.restore.Status = *p.next.DeepCopy()
	patch := client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})
	if err := p.client.Status().Patch(ctx, p.restore, patch, client.FieldOwner(Manager)); err != nil {
		return fmt.Errorf("writing the status of Restore %s: %w", p.restore.Name, err)
	}
	p.next = p.restore.Status.DeepCopy()
	if reason != completed.reason {
		p.event(ctx, eventType(completed.reason), completed)
	}
	return nil
}

// eventType is Normal for the steps and waits of a healthy restore, and Warning for everything else.
func eventType(reason string) string {
	switch reason {
	case api.ReasonBackupQueued, api.ReasonNoPrimary, api.ReasonBackupStarting, api.ReasonBackupJobPending, api.ReasonBackupRunning, api.ReasonBackupCompleted:
		return corev1.EventTypeNormal
	}
	return corev1.EventTypeWarning
}

// event also logs, because no event can be created in a terminating namespace.
func (p *pass) event(ctx context.Context, kind string, s state) {
	ctrl.LoggerFrom(ctx).Info("restore", "cluster", p.restore.Spec.Cluster.Name, "type", kind, "reason", s.reason, "message", s.message)
	p.events.Eventf(p.restore, nil, kind, s.reason, "Restore", "%s", status.Note(s.message))
}

func (p *pass) setFinalizer(ctx context.Context, wanted bool) error {
	r, before := p.restore, p.restore.DeepCopy()
	change := controllerutil.RemoveFinalizer
	if wanted {
		change = controllerutil.AddFinalizer
	}
	if !change(r, api.FinalizerRestore) {
		return nil
	}
	patch := client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})
	if err := p.client.Patch(ctx, r, patch, client.FieldOwner(Manager)); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("updating the finalizer of Restore %s: %w", r.Name, err)
	}
	return nil
}
