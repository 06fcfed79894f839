package volumes

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/predicate"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
)

// Options configure the reconciler.
type Options struct {
	Instances Instances
	// MaxConcurrentReconciles is how many Clusters are reconciled at once; 0 means one.
	MaxConcurrentReconciles int
}

// SetupWithManager registers the reconciler.
func SetupWithManager(mgr ctrl.Manager, o Options) error {
	r := &reconciler{
		client: mgr.GetClient(), live: mgr.GetAPIReader(), events: mgr.GetEventRecorder(Manager), instances: o.Instances, now: time.Now,
	}
	changed := predicate.ResourceVersionChangedPredicate{}
	// Of the Cluster's own Pods, only creation and deletion matter.
	ownerless := predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool { return len(e.ObjectNew.GetOwnerReferences()) == 0 }}
	return register.Controller(mgr, "volumes", o.MaxConcurrentReconciles).
		For(&api.Cluster{}, scope.Changed(lookedAt)).
		Watches(&corev1.PersistentVolumeClaim{}, scope.ByLabel(), changed).
		Watches(&corev1.Secret{}, scope.ByLabel(), changed).
		Watches(&corev1.Pod{}, scope.ByLabel(), ownerless).
		OnResign(r.refusals.Clear, r.capacities.Clear).
		Complete(r)
}

// lookedAt includes this reconciler's own fields, because a pass may have compared them with an outdated cache.
func lookedAt(s *api.ClusterStatus) any {
	var excluded []api.ExcludedMember
	if g := s.GroupReplication; g != nil {
		excluded = g.Excluded
	}
	return []any{
		s.InstanceNames, s.LatestGeneratedNode, s.CurrentPrimary, s.CurrentPrimaryGeneration, s.DivergedInstances, s.AdoptedFrom, s.Adoption,
		s.ResizingPVC, s.GrownStorage, s.ReachedStorage, s.Storage, meta.FindStatusCondition(s.Conditions, api.ConditionVolumesReady), excluded,
	}
}
