// Package reconciler carries out the decisions of package rollout. It owns status.rollout, the trial, rehearsal and
// placement Pods, the Cluster's record of unreadable tables, and the revision annotation and size of running Pods.
package reconciler

import (
	"context"
	"errors"
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/source"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/rollout"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/runtime/status"
	"cnmsql.co/operator/internal/protocol"
)

// Manager is the field manager of status.rollout.
const Manager = "cnmsql-rollout"

// openRecheck is how often an open rollout is decided although nothing has changed, since Pod trouble shows with time.
const openRecheck = 10 * time.Second

// errStale means that the cache was behind.
var errStale = errors.New("the object has changed")

// Instances provides the instance managers' reports.
type Instances interface {
	// Report returns an instance's last report and its age.
	Report(cluster types.NamespacedName, instance string) (report protocol.Report, age time.Duration, ok bool)
}

// Options configure the reconciler.
type Options struct {
	Instances   Instances
	Definitions Definitions
	// Changes enqueues a Cluster when one of its reports changes.
	Changes       source.Source
	OperatorImage string
	// Backups is set if the operator can read Backups.
	Backups                 bool
	MaxConcurrentReconciles int
}

type reconciler struct {
	client client.Client
	// live reads from the API server.
	live      client.Reader
	events    events.EventRecorder
	instances Instances
	objects   objects.Options
	backups   bool
	now       func() time.Time

	definitions Definitions
	readings    scope.Memo[reading]
}

// SetupWithManager registers the reconciler.
func SetupWithManager(ctx context.Context, mgr ctrl.Manager, o Options) error {
	r := &reconciler{
		client: mgr.GetClient(), live: mgr.GetAPIReader(), events: mgr.GetEventRecorder(Manager), instances: o.Instances,
		objects: objects.Options{OperatorImage: o.OperatorImage}, backups: o.Backups, now: time.Now, definitions: o.Definitions,
	}
	annotated := predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
		return !maps.Equal(e.ObjectOld.GetAnnotations(), e.ObjectNew.GetAnnotations())
	}}
	b := register.Controller(mgr, "rollout", o.MaxConcurrentReconciles)
	if o.Backups {
		b.Index(ctx, &api.Backup{}, indexBackups, clusterOfBackup)
	}
	return b.
		For(&api.Cluster{}, predicate.Or[client.Object](scope.Changed(watched), annotated)).
		Owns(&corev1.Pod{}, predicate.ResourceVersionChangedPredicate{}).
		Reports(o.Changes).
		OnResign(rolloutState.Reset, r.readings.Clear).
		Complete(r)
}

// watched is what a decision reads of the status.
func watched(s *api.ClusterStatus) any {
	return []any{
		scope.Members(s), s.Rollout, s.Catalog, s.Reinit, s.LeavingInstance, s.FencedInstances, s.DivergedInstances, s.DownInstances,
		s.ReplicationBrokenInstances, meta.FindStatusCondition(s.Conditions, api.ConditionHibernated),
	}
}

// Reconcile implements reconcile.Reconciler.
func (r *reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	c, err := scope.Cluster(ctx, r.client, req.NamespacedName)
	if c == nil {
		if err == nil {
			unmeasure(req.NamespacedName)
			r.readings.Delete(req.NamespacedName)
		}
		return ctrl.Result{}, err
	}
	measure(c)
	// A status write would conflict with those of a promotion.
	if wait := status.Moving(c, r.now(), time.Time{}); wait > 0 && !rollout.AwaitsFirstStatus(c) {
		return ctrl.Result{RequeueAfter: wait}, nil
	}
	d, err := r.decide(ctx, c)
	if err == nil {
		err = r.commit(ctx, c, d)
	}
	if err == nil {
		err = r.annotate(ctx, c, d.Annotate)
	}
	if err == nil && d.Resize != nil && d.Resize.Apply {
		_, err = r.resize(ctx, c, d.Resize)
	}
	switch {
	case apierrors.IsConflict(err) || errors.Is(err, errStale):
		return ctrl.Result{RequeueAfter: scope.StaleAgain}, nil
	case err != nil:
		return ctrl.Result{}, client.IgnoreNotFound(err)
	case d.Status.Open() && d.Status.State != api.RolloutWaiting && (d.Recheck == 0 || d.Recheck > openRecheck):
		d.Recheck = openRecheck
	}
	return ctrl.Result{RequeueAfter: d.Recheck}, nil
}

// decide also runs the experiments that a decision can ask for: the trial, the dry runs and the rehearsal.
func (r *reconciler) decide(ctx context.Context, c *api.Cluster) (rollout.Decision, error) {
	in, f, err := r.observe(ctx, c)
	if err != nil {
		return rollout.Decision{}, err
	}
	pod, err := r.observeTrial(ctx, &in)
	if err != nil {
		return rollout.Decision{}, err
	}
	rehearsalPod, err := r.observeRehearsal(ctx, &in)
	if err != nil {
		return rollout.Decision{}, err
	}
	d := rollout.Decide(in)
	if err := r.checkReplacements(ctx, &in, f, d.Replaced, pod); err != nil {
		return d, err
	}
	if d.DryRun {
		d = rollout.Decide(in)
	}
	if d.Trial && pod == nil && in.Trial == nil && checking(c) {
		if in.Trial, err = r.createTrial(ctx, c); err != nil {
			return d, err
		}
		d = rollout.Decide(in)
	}
	if d.Resize != nil && d.Resize.Try {
		if in.ResizeRefused, err = r.tryResize(ctx, c, d.Resize); err != nil {
			return d, err
		}
		d = rollout.Decide(in)
	}
	if d, err = r.rehearse(ctx, in, d, rehearsalPod); err != nil {
		return d, err
	}
	if err := r.keepUnreadable(ctx, in, d); err != nil {
		return d, err
	}
	if pod != nil && (!d.Trial || in.Trial == nil) {
		// Before the commit, after which no pass would look for the Pod.
		err = r.deleteTrial(ctx, pod)
	}
	return d, err
}

func (r *reconciler) commit(ctx context.Context, c *api.Cluster, d rollout.Decision) error {
	next := c.DeepCopy()
	next.Status.Rollout = d.Status
	written, err := status.Patch(ctx, r.client, Manager, c, next)
	if !written {
		return err
	}
	measure(next)
	if s := d.Status; s.Open() || c.Status.Rollout.Open() && s != nil {
		ctrl.LoggerFrom(ctx).Info("rollout changed", "state", s.State, "target", s.Target, "reason", s.Reason, "message", s.Message)
	}
	for _, e := range d.Events {
		kind := corev1.EventTypeNormal
		if e.Warning {
			kind = corev1.EventTypeWarning
		}
		r.events.Eventf(next, nil, kind, e.Reason, "Rollout", "%s", status.Note(e.Message))
	}
	return nil
}
