package restore

import (
	"context"
	"fmt"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/internal/protocol"
)

// Manager is the field manager of everything that this package writes.
const Manager = "cnmsql-restore"

// Pods, reports and Secrets are not watched. A running Job is polled more often, because it may wait for its account.
const (
	pollRunning = time.Second
	pollWaiting = 3 * time.Second
)

// Instances reaches the instance managers.
type Instances interface {
	Report(cluster types.NamespacedName, instance string) (report protocol.Report, age time.Duration, ok bool)
	Declare(ctx context.Context, cluster types.NamespacedName, instance string, d protocol.Declaration) (protocol.DeclarationResult, error)
}

// Options configure the reconciler.
type Options struct {
	Instances     Instances
	OperatorImage string
	// Unavailable is why this installation cannot run Restores; nil if it can.
	Unavailable error
	// MaxConcurrentReconciles is how many Restores are reconciled at once; 0 means one.
	MaxConcurrentReconciles int
}

type reconciler struct {
	client    client.Client
	live      client.Reader
	jobs      *jobs.Runner
	instances Instances
	events    events.EventRecorder
	now       func() time.Time
	memory    scope.Memo[memory]
}

// memory only saves requests and writes.
type memory struct {
	// declared identifies the Job and the primary for which the account was last applied, at declaredAt.
	declared               string
	declaredAt, progressAt time.Time
}

// SetupWithManager registers the reconciler, unless Restores are unavailable.
func SetupWithManager(mgr ctrl.Manager, o Options) error {
	if o.Unavailable != nil {
		mgr.GetLogger().Error(o.Unavailable, "Restores are disabled; everything else works")
		return nil //nolint:nilerr // The operator runs without this kind.
	}
	r := &reconciler{
		client: mgr.GetClient(), live: mgr.GetAPIReader(), instances: o.Instances, events: mgr.GetEventRecorder(Manager), now: time.Now,
		jobs: &jobs.Runner{Client: mgr.GetClient(), Live: mgr.GetAPIReader(), OperatorImage: o.OperatorImage},
	}
	return register.Controller(mgr, "restore", o.MaxConcurrentReconciles).For(&api.Restore{}).Owns(&batchv1.Job{}).OnResign(r.memory.Clear).Complete(r)
}

// pass is one reconcile of one Restore.
type pass struct {
	*reconciler
	restore *api.Restore
	// next is the status that commit writes.
	next *api.RestoreStatus
	// cluster has its defaults. It is nil if there is none, if it is being deleted, or if it is newer than the first Job.
	cluster *api.Cluster
	reports map[string]*protocol.Report
}

// Reconcile advances one Restore by one step.
func (r *reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	p := &pass{reconciler: r, restore: &api.Restore{}, reports: map[string]*protocol.Report{}}
	if err := r.client.Get(ctx, req.NamespacedName, p.restore); err != nil {
		r.memory.Delete(req.NamespacedName)
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	p.next = p.restore.Status.DeepCopy()
	if err := p.observe(ctx); err != nil {
		return ctrl.Result{}, err
	}
	after, err := p.step(ctx)
	switch {
	case apierrors.IsConflict(err):
		return ctrl.Result{RequeueAfter: scope.StaleAgain}, nil
	case err != nil:
		return ctrl.Result{}, err
	}
	return ctrl.Result{RequeueAfter: after}, nil
}

func (p *pass) observe(ctx context.Context) error {
	c, key := &api.Cluster{}, client.ObjectKey{Namespace: p.restore.Namespace, Name: p.restore.Spec.Cluster.Name}
	if err := p.client.Get(ctx, key, c); apierrors.IsNotFound(err) {
		return nil
	} else if err != nil {
		return fmt.Errorf("reading Cluster %s: %w", key.Name, err)
	}
	if started := p.next.StartedAt; c.DeletionTimestamp != nil || started != nil && c.CreationTimestamp.After(started.Time) {
		return nil
	}
	c.Default()
	p.cluster = c
	for _, name := range c.Status.InstanceNames {
		if report, _, ok := p.instances.Report(key, name); ok && report.ClusterUID == string(c.UID) {
			p.reports[name] = &report
		}
	}
	return nil
}

// step returns when to reconcile again; 0 means only after a change.
func (p *pass) step(ctx context.Context) (time.Duration, error) {
	switch {
	case p.next.Phase.Finished():
		return p.release(ctx)
	case p.next.Error != "":
		return pollRunning, p.cleanUp(ctx)
	case p.restore.DeletionTimestamp != nil:
		return pollRunning, p.abort(ctx, state{api.ReasonBackupCanceled, "the Restore was deleted"})
	}
	if err := p.setFinalizer(ctx, true); err != nil {
		return 0, err
	}
	if p.next.Phase == api.RestoreRunning {
		return pollRunning, p.follow(ctx)
	}
	return pollWaiting, p.admit(ctx)
}
