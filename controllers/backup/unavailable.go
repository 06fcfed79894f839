package backup

import (
	"context"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/runtime/status"
)

// unavailableRepeat is shorter than the hour for which the API server keeps an event.
const unavailableRepeat = 10 * time.Minute

// SetupUnavailable takes the place of all backup controllers while rights.NoBackups is set. It warns on each Cluster
// that needs them.
func SetupUnavailable(mgr ctrl.Manager, rights scope.Rights) error {
	mgr.GetLogger().Error(rights.NoBackups, "backups, archiving and recovery are disabled; everything else works")
	message := status.Note("backups, archiving and recovery are disabled: " + strings.ReplaceAll(rights.NoBackups.Error(), "\n", "; "))
	recorder := mgr.GetEventRecorder(Manager)
	return register.Controller(mgr, "backups-unavailable", 1).
		For(&api.Cluster{}, predicate.GenerationChangedPredicate{}).
		Complete(reconcile.Func(func(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
			c, err := scope.Cluster(ctx, mgr.GetClient(), req.NamespacedName)
			if c == nil || c.Spec.Backup == nil && !recovering(c) {
				return ctrl.Result{}, err
			}
			recorder.Eventf(c, nil, corev1.EventTypeWarning, api.EventBackupsUnavailable, "Backup", "%s", message)
			return ctrl.Result{RequeueAfter: unavailableRepeat}, nil
		}))
}
