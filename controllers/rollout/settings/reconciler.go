package settings

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/source"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/runtime/status"
	"cnmsql.co/operator/internal/protocol"
)

// Manager is the field manager of this package's conditions.
const Manager = "cnmsql-settings"

// Instances provides the instance managers' reports.
type Instances interface {
	// Report returns an instance's last report and its age.
	Report(cluster types.NamespacedName, instance string) (report protocol.Report, age time.Duration, ok bool)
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
	events    events.EventRecorder
	instances Instances
}

// SetupWithManager registers the reconciler.
func SetupWithManager(mgr ctrl.Manager, o Options) error {
	r := &reconciler{client: mgr.GetClient(), events: mgr.GetEventRecorder(Manager), instances: o.Instances}
	topology := func(s *api.ClusterStatus) any { return []any{s.CurrentPrimary, s.InstanceNames, s.ManagerProtocol} }
	return register.Controller(mgr, "settings", o.MaxConcurrentReconciles).
		For(&api.Cluster{}, scope.Changed(topology)).
		Reports(o.Changes).
		Complete(r)
}

// Reconcile implements reconcile.Reconciler.
func (r *reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	c, err := scope.Cluster(ctx, r.client, req.NamespacedName)
	if c == nil {
		return ctrl.Result{}, err
	}
	// A status write would conflict with those of a promotion.
	if wait := status.Moving(c, time.Now(), time.Time{}); wait > 0 {
		return ctrl.Result{RequeueAfter: wait}, nil
	}
	conditions := decide(c, r.observe(c))
	written, err := status.Apply(ctx, r.client, Manager, c, status.Owns{}, status.Fields{Conditions: conditions})
	if !written {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	for _, condition := range conditions {
		if condition.Status == metav1.ConditionFalse && status.Changed(c, condition) {
			r.events.Eventf(c, nil, corev1.EventTypeWarning, condition.Reason, "Observe", "%s", status.Note(condition.Message))
		}
	}
	// The cache may have been behind an earlier write, or may be behind this one at the next report.
	return ctrl.Result{RequeueAfter: time.Second}, nil
}

func (r *reconciler) observe(c *api.Cluster) []server {
	var servers []server
	for _, name := range c.Status.InstanceNames {
		report, age, ok := r.instances.Report(client.ObjectKeyFromObject(c), name)
		if ok && age <= protocol.SilentAfter && report.Settings != nil && report.Provision == nil {
			servers = append(servers, server{name: name, Settings: *report.Settings, outdated: report.Server.Outdated()})
		}
	}
	return servers
}
