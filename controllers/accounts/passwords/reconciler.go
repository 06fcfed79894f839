package passwords

import (
	"context"
	"errors"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/source"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/apply"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/runtime/status"
	"cnmsql.co/operator/internal/protocol"
)

// Manager is the field manager of everything that this package writes.
const Manager = "cnmsql-passwords"

const (
	// indexSecrets finds Clusters by the names of their password Secrets and their record.
	indexSecrets = "passwords.secrets"
	sendTimeout  = 5 * time.Second
	// recheck is the longest pause while a change is open: no event announces the end of a backup or of a replica's lag.
	recheck = 5 * time.Second
)

// Instances reaches the instance managers.
type Instances interface {
	// Report returns an instance's last report and its age.
	Report(cluster types.NamespacedName, instance string) (report protocol.Report, age time.Duration, ok bool)
	// SetPasswords sends PUT protocol.PathPasswords.
	SetPasswords(ctx context.Context, cluster types.NamespacedName, instance string, p protocol.Passwords) error
}

// Options configure the reconciler.
type Options struct {
	Instances Instances
	// Changes enqueues a Cluster when one of its reports changes.
	Changes source.Source
	// Secrets is the cache of Secrets' metadata, from scope.Secrets.
	Secrets                 cache.Cache
	MaxConcurrentReconciles int
}

type reconciler struct {
	client client.Client
	// live reads from the API server, and metadata from the cache of Secrets' metadata.
	live, metadata client.Reader
	events         events.EventRecorder
	instances      Instances
	now            func() time.Time
	// converged is each Cluster's last convergence.
	converged scope.Memo[convergence]
}

// SetupWithManager registers the reconciler.
func SetupWithManager(ctx context.Context, mgr ctrl.Manager, o Options) error {
	r := &reconciler{
		client: mgr.GetClient(), live: mgr.GetAPIReader(), metadata: o.Secrets,
		events: mgr.GetEventRecorder(Manager), instances: o.Instances, now: time.Now,
	}
	used := func(s *api.ClusterStatus) any {
		return []any{s.CurrentPrimaryGeneration, s.InstanceNames, s.DivergedInstances, s.AdoptedFrom, s.Passwords, s.ReadOnly()}
	}
	return register.Controller(mgr, "passwords", o.MaxConcurrentReconciles).
		QueriesInstances(nil).
		For(&api.Cluster{}, scope.Changed(used)).
		Secrets(ctx, o.Secrets, indexSecrets, secretNames).
		Reports(o.Changes).
		OnResign(r.converged.Clear).
		Complete(r)
}

// Reconcile implements reconcile.Reconciler.
func (r *reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	c, err := scope.Cluster(ctx, r.client, req.NamespacedName)
	if c == nil {
		r.converged.Delete(req.NamespacedName)
		return ctrl.Result{}, err
	}
	inputs := r.inputs(ctx, c)
	if r.stillConverged(c, inputs) {
		return ctrl.Result{}, nil
	}
	r.converged.Delete(req.NamespacedName)
	// A status write would conflict with those of a promotion.
	if wait := status.Moving(c, r.now(), time.Time{}); wait > 0 {
		return ctrl.Result{RequeueAfter: wait}, nil
	}
	result, err := r.pass(ctx, c, inputs)
	if apierrors.IsConflict(err) {
		return ctrl.Result{RequeueAfter: scope.StaleAgain}, nil
	}
	return result, client.IgnoreNotFound(err)
}

func (r *reconciler) pass(ctx context.Context, c *api.Cluster, inputs string) (ctrl.Result, error) {
	f, before, err := r.observe(ctx, c)
	if err != nil {
		return ctrl.Result{}, err
	}
	for _, s := range f.secrets {
		if refusal, known := f.verdict(s); known {
			return ctrl.Result{}, r.endRotation(ctx, f, s, refusal) // the Secret's change starts the next pass
		}
	}
	after, err := save(ctx, r.client, c, before, decide(f))
	if apierrors.IsConflict(err) {
		return ctrl.Result{}, err
	}
	if err != nil {
		failed := metav1.Condition{Type: api.ConditionPasswordsApplied, Status: metav1.ConditionFalse, Reason: api.ReasonApplyFailed, Message: apply.FailedMessage(err)}
		return ctrl.Result{}, errors.Join(err, r.writeStatus(ctx, c, c.Status.Passwords, failed))
	}
	for _, e := range eventsBetween(before.record, after.record) {
		ctrl.LoggerFrom(ctx).Info(e.message)
		r.events.Eventf(c, nil, corev1.EventTypeNormal, e.reason, "Rotate", "%s", e.message)
	}
	request := f.request(after)
	f.record, f.version = after.record, request.Version
	sent := r.send(ctx, f, request)
	accounts, condition := describe(f)
	if err := r.writeStatus(ctx, c, accounts, condition); err != nil {
		return ctrl.Result{}, err
	}
	switch {
	case !sent:
		return ctrl.Result{RequeueAfter: time.Second}, nil
	case after.open():
		return ctrl.Result{RequeueAfter: f.pause()}, nil
	case condition.Status == metav1.ConditionTrue:
		r.converged.Put(client.ObjectKeyFromObject(c), convergence{inputs, request.Version})
	}
	return ctrl.Result{}, nil
}

// pause returns the time until the next grace period ends, or recheck if that is sooner.
func (f facts) pause() time.Duration {
	pause := recheck
	for _, e := range f.record.Accounts {
		if left := f.graceEnds(e).Sub(f.now); e.Phase == protocol.PhaseUse && left > 0 {
			pause = min(pause, left)
		}
	}
	return pause
}

// send gives the request to every manager that reports another, and returns whether all of them took it.
func (r *reconciler) send(ctx context.Context, f facts, request protocol.Passwords) bool {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	var group sync.WaitGroup
	failures := make(chan error, len(f.reports))
	for name, report := range f.reports {
		if !lacks(report, request.Version) {
			continue
		}
		group.Go(func() {
			if err := r.instances.SetPasswords(ctx, client.ObjectKeyFromObject(f.cluster), name, request); err != nil {
				ctrl.LoggerFrom(ctx).V(1).Info("cannot send the passwords", "instance", name, "error", err.Error())
				failures <- err
			}
		})
	}
	group.Wait()
	return len(failures) == 0
}

// lacks reports whether a manager needs to be sent a request.
func lacks(r *protocol.Report, version string) bool {
	return r != nil && (r.Passwords == nil || r.Passwords.Version != version)
}

// writeStatus patches status.passwords and the condition.
func (r *reconciler) writeStatus(ctx context.Context, c *api.Cluster, accounts []api.BuiltinPassword, condition metav1.Condition) error {
	condition.ObservedGeneration = c.Generation
	patch := func() (bool, error) {
		changed := c.DeepCopy()
		changed.Status.Passwords = accounts
		meta.SetStatusCondition(&changed.Status.Conditions, condition)
		return status.Patch(ctx, r.client, Manager, c, changed)
	}
	written, err := patch()
	if apierrors.IsConflict(err) {
		// A busy Cluster's status changes during most passes, so starting the pass over would often conflict again.
		fresh, readErr := scope.Cluster(ctx, r.live, client.ObjectKeyFromObject(c))
		if readErr != nil || fresh == nil || fresh.UID != c.UID || status.Moving(fresh, r.now(), time.Time{}) > 0 {
			return err
		}
		c = fresh
		written, err = patch()
	}
	if written && condition.Reason == api.ReasonPasswordNotApplied && status.Changed(c, condition) {
		r.events.Eventf(c, nil, corev1.EventTypeWarning, condition.Reason, "Rotate", "%s", status.Note(condition.Message))
	}
	return err
}
