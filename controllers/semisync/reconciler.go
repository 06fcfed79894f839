package semisync

import (
	"context"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/source"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/internal/protocol"
)

// Manager is the field manager of everything that this package writes.
const Manager = "cnmsql-semisync"

// Instances is this package's interface to the instance managers.
type Instances interface {
	// Report returns an instance's last report and its age; ok is false if there is none.
	Report(cluster types.NamespacedName, instance string) (report protocol.Report, age time.Duration, ok bool)
	// Unasked reports whether an instance has not been queried yet.
	Unasked(cluster types.NamespacedName, instance string) bool
	// Refresh queries all instances again, and returns the reports that arrived before ctx ended.
	Refresh(ctx context.Context, cluster types.NamespacedName) map[string]*protocol.Report
	// SetSemiSync sets an instance's acknowledgement count (PUT protocol.PathSemiSync).
	SetSemiSync(ctx context.Context, cluster types.NamespacedName, instance string, s protocol.SemiSyncSettings) error
}

// Options configure the reconciler.
type Options struct {
	// Instances reaches the instances' managers.
	Instances Instances
	// Events triggers a reconcile when a report of one of the Cluster's instances changes.
	Events source.Source
	// MaxConcurrentReconciles is how many Clusters are reconciled at once; 0 means one.
	MaxConcurrentReconciles int
}

// Reconciler manages the acknowledgement count.
type Reconciler struct {
	Client client.Client
	// Live reads from the API server, bypassing the cache.
	Live      client.Reader
	Instances Instances

	Events events.EventRecorder

	memory scope.Memo[Memory]
}

// SetupWithManager registers the reconciler.
func SetupWithManager(mgr ctrl.Manager, o Options) error {
	r := &Reconciler{Client: mgr.GetClient(), Live: mgr.GetAPIReader(), Instances: o.Instances, Events: mgr.GetEventRecorder(Manager)}
	b := register.Controller(mgr, "semisync", o.MaxConcurrentReconciles).
		QueriesInstances(nil).
		For(&api.Cluster{}, scope.Changed(watchedStatus))
	if o.Events != nil {
		b.Reports(o.Events)
	}
	return b.OnResign(r.memory.Clear).Complete(r)
}

// watchedStatus returns the status fields that trigger a reconcile. They include this reconciler's own counts, because
// another operator may have written them.
func watchedStatus(s *api.ClusterStatus) any {
	return []any{
		s.CurrentPrimary, s.CurrentPrimaryGeneration, s.InstanceNames, s.DivergedInstances, s.FencedInstances,
		s.Acknowledgements(), s.AcksRaise(), hibernationReason(s), s.ReadOnly(), s.FollowsSource(), s.DownInstances, s.NeverPromote,
		s.LeavingInstance, s.ManagerProtocol, s.PendingTransition() != nil,
	}
}

// Reconcile compares one Cluster's servers with its spec.
func (r *Reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	c, err := scope.Cluster(ctx, r.Client, req.NamespacedName)
	if c == nil || !c.UsesLease() { // semi-sync applies only to asynchronous replication
		r.remember(req.NamespacedName, Memory{})
		return ctrl.Result{}, err
	}
	doubted := r.observe(c).Doubted()
	answers := r.ask(ctx, req.NamespacedName, doubted)
	result, err := r.pass(ctx, c, doubted, answers)
	for n := 0; n < conflictRetries && apierrors.IsConflict(err); n++ {
		// Other reconcilers write the status too, especially when the count must be lowered at once.
		if c, err = scope.Cluster(ctx, r.Live, req.NamespacedName); c == nil {
			return ctrl.Result{}, err
		}
		result, err = r.pass(ctx, c, doubted, answers)
	}
	if apierrors.IsConflict(err) {
		return ctrl.Result{RequeueAfter: scope.StaleAgain}, nil
	}
	return result, err
}

// conflictRetries is how often the Cluster is read again after a conflict before the reconcile is requeued.
const conflictRetries = 5

func (r *Reconciler) pass(ctx context.Context, c *api.Cluster, doubted []string, answers map[string]*protocol.Report) (ctrl.Result, error) {
	f := r.observe(c)
	f.Answered(doubted, answers)
	return r.act(ctx, c, Decide(f))
}
