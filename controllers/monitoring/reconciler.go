package monitoring

import (
	"context"
	"errors"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/source"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/runtime/status"
	"cnmsql.co/operator/internal/protocol"
)

// +kubebuilder:rbac:groups="",resources=configmaps,verbs=get
// +kubebuilder:rbac:groups=monitoring.coreos.com,resources=podmonitors,verbs=create;delete;get;patch

// Manager is the field manager of this package's objects and condition.
const Manager = "cnmsql-monitoring"

// defaultPoll is how often the query files and the PodMonitor are read.
const defaultPoll = 15 * time.Second

// Instances is the connection to the instance managers.
type Instances interface {
	// Report returns an instance's last report and its age.
	Report(cluster types.NamespacedName, instance string) (report protocol.Report, age time.Duration, ok bool)
	// SetQueries replaces an instance's custom queries.
	SetQueries(ctx context.Context, cluster types.NamespacedName, instance string, set protocol.QuerySet) error
}

// Options configure the reconciler.
type Options struct {
	Instances Instances
	// Changes enqueues a Cluster when one of its reports changes.
	Changes                 source.Source
	MaxConcurrentReconciles int
}

type reconciler struct {
	client    client.Client
	live      client.Reader
	events    events.EventRecorder
	instances Instances
	poll      time.Duration
	// polled is the result of each Cluster's last poll.
	polled scope.Memo[*polled]
}

// SetupWithManager registers the reconciler.
func SetupWithManager(mgr ctrl.Manager, o Options) error { return setup(mgr, o, defaultPoll) }

func setup(mgr ctrl.Manager, o Options, poll time.Duration) error {
	r := &reconciler{client: mgr.GetClient(), live: mgr.GetAPIReader(), events: mgr.GetEventRecorder(Manager), instances: o.Instances, poll: poll}
	lookedAt := func(s *api.ClusterStatus) any {
		return []any{s.InstanceNames, meta.FindStatusCondition(s.Conditions, api.ConditionMonitoringReady)}
	}
	return register.Controller(mgr, "monitoring", o.MaxConcurrentReconciles).
		For(&api.Cluster{}, scope.Changed(lookedAt)).
		Owns(&corev1.Pod{}, predicate.LabelChangedPredicate{}).
		Reports(o.Changes).
		OnResign(r.polled.Clear).
		Complete(r)
}

// Reconcile implements reconcile.Reconciler.
func (r *reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	c, err := scope.Cluster(ctx, r.client, req.NamespacedName)
	if c == nil {
		r.polled.Delete(req.NamespacedName)
		return ctrl.Result{}, err
	}
	// Writes would conflict with those of a promotion.
	if wait := status.Moving(c, time.Now(), time.Time{}); wait > 0 {
		return ctrl.Result{RequeueAfter: wait}, nil
	}
	p, err := r.refresh(ctx, c)
	if err != nil {
		return ctrl.Result{}, err
	}
	reports := r.reports(c)
	err = errors.Join(r.send(ctx, c, p.queries, reports), r.label(ctx, c, p.scraped || c.MetricsTLSEnabled()), r.show(ctx, c, decide(c, p, reports)))
	if err != nil || c.Spec.Monitoring == nil {
		return ctrl.Result{}, err
	}
	return ctrl.Result{RequeueAfter: max(r.poll-time.Since(p.at), time.Millisecond)}, nil
}
