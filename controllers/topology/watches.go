package topology

import (
	"context"
	"maps"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/observer"
	"cnmsql.co/operator/controllers/runtime/queue"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/facts"
)

// Options configure the reconciler.
type Options struct {
	// Instances reaches the instances' managers.
	Instances *observer.Observer
	// Secrets is the cache of Secrets' metadata, from scope.Secrets.
	Secrets cache.Cache
	// Nodes is true if the operator may read nodes. An operator that is limited to some namespaces may lack that
	// permission.
	Nodes bool
	// OperatorImage is the image with the instance manager.
	OperatorImage string
	// MaxConcurrentReconciles is how many Clusters are reconciled at once; 0 means one.
	MaxConcurrentReconciles int
	// Failovers receives the failovers in progress; nil to postpone nothing.
	Failovers *queue.SurgeTracker
}

// SetupWithManager registers the reconciler. Every Cluster is reconciled once when the operator starts to lead.
func SetupWithManager(mgr ctrl.Manager, o Options) error {
	r := &Reconciler{
		Client: mgr.GetClient(), Live: mgr.GetAPIReader(), Secrets: o.Secrets,
		Instances: o.Instances, Events: mgr.GetEventRecorder(Manager),
		Objects: objects.Options{OperatorImage: o.OperatorImage},
		Decide:  decide.Run, Now: time.Now, NewAttempt: newAttempt, failovers: o.Failovers,
	}
	b := register.Controller(mgr, "topology", o.MaxConcurrentReconciles).QueriesInstances(r.urgent)
	if o.Failovers != nil {
		b.Source(o.Failovers)
	}
	if o.Nodes {
		r.Nodes = mgr.GetClient()
		b.Watches(&corev1.Node{}, handler.EnqueueRequestsFromMapFunc(r.clustersOn), cordoned)
	}
	return b.
		For(&api.Cluster{}, clusterChanged).
		Owns(&corev1.Pod{}, predicate.ResourceVersionChangedPredicate{}).
		Owns(&corev1.ServiceAccount{}, predicate.ResourceVersionChangedPredicate{}).
		Owns(&policyv1.PodDisruptionBudget{}, predicate.GenerationChangedPredicate{}).
		Watches(&corev1.PersistentVolumeClaim{}, scope.ByLabel(), predicate.ResourceVersionChangedPredicate{}).
		Watches(&coordinationv1.Lease{}, r.leaseHandler()).
		Source(secretSource(o.Secrets)).
		Source(o.Instances.Changes()).
		Standby(r.standby).
		OnResign(r.resign).
		Complete(r)
}

// clusterChanged passes the changes that others make to a Cluster: its spec, its metadata, and the status fields that
// have other writers. The reconciler's own writes cause no reconcile.
var clusterChanged = predicate.Or[client.Object](
	scope.Changed(othersStatus),
	predicate.Funcs{
		CreateFunc: func(event.CreateEvent) bool { return true },
		DeleteFunc: func(event.DeleteEvent) bool { return true },
		UpdateFunc: func(e event.UpdateEvent) bool {
			return !maps.Equal(e.ObjectOld.GetAnnotations(), e.ObjectNew.GetAnnotations()) ||
				!maps.Equal(e.ObjectOld.GetLabels(), e.ObjectNew.GetLabels()) ||
				(e.ObjectOld.GetDeletionTimestamp() == nil) != (e.ObjectNew.GetDeletionTimestamp() == nil)
		},
	},
)

// othersStatus returns the status fields that others write and the rules read.
func othersStatus(s *api.ClusterStatus) any {
	looked := []any{
		s.CurrentPrimary, s.CurrentPrimaryGeneration, s.PromotionGTIDExecuted, s.CurrentPrimaryServerUUID,
		s.TargetPrimary, s.FencedInstances, s.Catalog, s.Rollout,
	}
	if r := s.Replica; r != nil {
		// The rules act on a new state in the pass after the one that wrote it.
		looked = append(looked, r.State, r.Attempt, r.Forced)
	}
	if s.SemiSync != nil {
		looked = append(looked, s.Acknowledgements(), s.SemiSync.Lapse != nil)
	}
	if c := meta.FindStatusCondition(s.Conditions, api.ConditionSemiSyncReady); c != nil && c.Reason == api.ReasonSemiSyncStalled {
		looked = append(looked, c.Reason)
	}
	if c := meta.FindStatusCondition(s.Conditions, api.ConditionVolumesReady); c != nil && c.Reason == api.ReasonVolumeDeleted {
		looked = append(looked, c.Reason) // for the disruption budget
	}
	for _, kind := range []string{api.ConditionCredentialsReady, api.ConditionCertificatesReady, api.ConditionSourceSecretsReady} {
		if c := meta.FindStatusCondition(s.Conditions, kind); c != nil {
			looked = append(looked, kind, c.Status, c.Reason, c.Message)
		}
	}
	return looked
}

// leaseHandler records every change of a Lease, because expiry is measured from the last one. It enqueues the Cluster
// only when the holder or a handoff has changed.
func (r *Reconciler) leaseHandler() handler.EventHandler {
	note := func(o client.Object, q workqueue.TypedRateLimitingInterface[reconcile.Request], wake bool) {
		lease, ok := o.(*coordinationv1.Lease)
		cluster, owned := clusterOf(o)
		if !ok || !owned {
			return
		}
		r.leases.saw(cluster, lease, r.Now())
		if wake {
			q.Add(reconcile.Request{NamespacedName: cluster})
		}
	}
	return handler.Funcs{
		CreateFunc: func(_ context.Context, e event.CreateEvent, q workqueue.TypedRateLimitingInterface[reconcile.Request]) {
			note(e.Object, q, true)
		},
		UpdateFunc: func(_ context.Context, e event.UpdateEvent, q workqueue.TypedRateLimitingInterface[reconcile.Request]) {
			note(e.ObjectNew, q, holderChanged(e.ObjectOld, e.ObjectNew))
		},
		DeleteFunc: func(_ context.Context, e event.DeleteEvent, q workqueue.TypedRateLimitingInterface[reconcile.Request]) {
			if cluster, owned := clusterOf(e.Object); owned {
				r.leases.gone(cluster)
				q.Add(reconcile.Request{NamespacedName: cluster})
			}
		},
	}
}

func holderChanged(before, after client.Object) bool {
	a, okA := before.(*coordinationv1.Lease)
	b, okB := after.(*coordinationv1.Lease)
	if !okA || !okB || a.UID != b.UID {
		return true
	}
	return facts.LeaseOf(a).Holder != facts.LeaseOf(b).Holder || !maps.Equal(a.Annotations, b.Annotations)
}

// clusterOf returns the Cluster that controls an object.
func clusterOf(o client.Object) (types.NamespacedName, bool) {
	owner := metav1.GetControllerOf(o)
	if owner == nil || owner.Kind != "Cluster" || owner.APIVersion != api.GroupVersion.String() {
		return types.NamespacedName{}, false
	}
	return types.NamespacedName{Namespace: o.GetNamespace(), Name: owner.Name}, true
}

// secretSource enqueues a Cluster when one of its generated Secrets is created, changed or deleted.
func secretSource(secrets cache.Cache) source.Source {
	return source.Kind(secrets, scope.SecretMetadata(),
		handler.TypedEnqueueRequestsFromMapFunc(func(_ context.Context, m *metav1.PartialObjectMetadata) []reconcile.Request {
			name := m.Labels[api.LabelCluster]
			if name == "" {
				return nil
			}
			return []reconcile.Request{{NamespacedName: types.NamespacedName{Namespace: m.Namespace, Name: name}}}
		}),
		predicate.TypedResourceVersionChangedPredicate[*metav1.PartialObjectMetadata]{})
}
