// Package managers upgrades instance managers in place: it uploads the operator's binary to one instance of a Cluster at
// a time, and stops everywhere once that binary has failed.
//
// It owns status.operatorExecutableHash, executableHashByInstance and failedExecutable, and the condition
// ManagersUpToDate. It writes nothing to a Cluster that never had spec.inPlaceInstanceManagerUpdates.
package managers

import (
	"context"
	"io"
	"os"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/source"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/runtime/status"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/ask"
)

// fieldManager writes this package's part of the status.
const fieldManager = "cnmsql-managers"

// A Cluster whose upgrade is pending or has failed is checked this often, in the cache.
const (
	pendingRecheck = 3 * time.Second
	failedRecheck  = time.Minute
)

// Instances reaches the instance managers.
type Instances interface {
	Report(cluster types.NamespacedName, instance string) (report protocol.Report, age time.Duration, ok bool)
	Upload(ctx context.Context, cluster types.NamespacedName, instance string, binary io.Reader) error
}

// Options configure the reconciler.
type Options struct {
	Instances Instances
	// Changes enqueues a Cluster when one of its reports changes.
	Changes source.Source
	// Binary is the path of the instance manager.
	Binary string
	// Backups and Restores report whether the operator can read these kinds.
	Backups, Restores bool
	// FleetWide shares failures and the limit of concurrent upgrades between namespaces.
	FleetWide bool
}

type reconciler struct {
	Options
	client   client.Client
	events   events.EventRecorder
	hash     func() (string, error)
	attempts attempts
}

// SetupWithManager registers the reconciler.
func SetupWithManager(ctx context.Context, mgr ctrl.Manager, o Options) error {
	// The workers bound the operator's traffic. One namespace's uploads never occupy all of them.
	b := register.Controller(mgr, "managers", 4*maxRunning).Index(ctx, &api.Cluster{}, indexFailed, failedHash)
	if o.Backups {
		b.Index(ctx, &api.Backup{}, indexRunning, runningFor)
	}
	if o.Restores {
		b.Index(ctx, &api.Restore{}, indexRunning, runningFor)
	}
	return b.For(&api.Cluster{}).Reports(o.Changes).Complete(newReconciler(mgr.GetClient(), mgr.GetEventRecorder(fieldManager), o))
}

func newReconciler(c client.Client, recorder events.EventRecorder, o Options) *reconciler {
	return &reconciler{Options: o, client: c, events: recorder, hash: sync.OnceValues(func() (string, error) { return hashFile(o.Binary) })}
}

// Reconcile implements reconcile.Reconciler.
func (r *reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	c := &api.Cluster{} // shares memory with the cache
	if err := r.client.Get(ctx, req.NamespacedName, c, client.UnsafeDisableDeepCopy); err != nil || c.DeletionTimestamp != nil {
		r.attempts.end(req.NamespacedName)
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	if !c.Spec.InPlaceInstanceManagerUpdates && meta.FindStatusCondition(c.Status.Conditions, api.ConditionManagersUpToDate) == nil {
		return ctrl.Result{}, nil
	}
	// A status write would conflict with those of a promotion.
	if pause := status.Moving(c, time.Now(), time.Time{}); pause > 0 {
		return ctrl.Result{RequeueAfter: pause}, nil
	}
	reason, err := r.pass(ctx, c)
	switch {
	case apierrors.IsConflict(err):
		return ctrl.Result{RequeueAfter: scope.StaleAgain}, nil
	case err != nil:
		return ctrl.Result{}, client.IgnoreNotFound(err)
	case reason == api.ReasonManagerUpgradePending && c.Status.ReadyInstances > 0:
		return ctrl.Result{RequeueAfter: wait.Jitter(pendingRecheck, 1)}, nil
	case reason == api.ReasonManagerUpgradeFailed:
		return ctrl.Result{RequeueAfter: failedRecheck}, nil
	}
	return ctrl.Result{}, nil
}

// pass returns the reason of the condition.
func (r *reconciler) pass(ctx context.Context, c *api.Cluster) (string, error) {
	key := client.ObjectKeyFromObject(c)
	if !c.Spec.InPlaceInstanceManagerUpdates {
		r.attempts.end(key)
		return "", r.commit(ctx, c, decision{}, "")
	}
	hash, err := r.hash()
	if err != nil {
		d := decision{failed: c.Status.FailedExecutable}
		return "", r.commit(ctx, c, d.with(api.ReasonManagerUpgradeFailed, "the operator's image has no readable instance manager: "+err.Error()), "")
	}
	in, err := r.observe(ctx, c, hash)
	if err != nil {
		return "", err
	}
	r.attempts.settle(key, in, time.Now())
	d, err := r.admit(ctx, in, decide(in))
	if err != nil {
		return "", err
	}
	switch err = r.commit(ctx, c, d, hash); {
	case d.next == "":
	case err != nil:
		r.attempts.end(key)
	default:
		r.upload(ctx, key, d.next)
	}
	return d.condition.Reason, err
}

// admit keeps a decision's upload only if it has begun an attempt for it.
func (r *reconciler) admit(ctx context.Context, in input, d decision) (decision, error) {
	if d.next == "" {
		return d, nil
	}
	key, now := client.ObjectKeyFromObject(in.cluster), time.Now()
	job, err := r.runningJob(ctx, in.cluster)
	switch last, open := r.attempts.get(key, now); {
	case err != nil:
		return d, err
	case open && last.problem == "":
		d.next = ""
	case open:
		d = d.postponed("the last attempt is repeated after a minute: " + status.Note(last.problem))
	case job != "":
		d = d.postponed(job + " is running")
	case !r.attempts.begin(r.peerNamespace(in.cluster), key, in.reports[d.next], now):
		d = d.postponed("other Clusters are being upgraded")
	}
	return d, nil
}

func (r *reconciler) commit(ctx context.Context, c *api.Cluster, d decision, hash string) error {
	changed := c.DeepCopy()
	d.applyTo(changed, hash)
	written, err := status.Patch(ctx, r.client, fieldManager, c, changed)
	if written && d.condition.Reason == api.ReasonManagerUpgradeFailed && status.Changed(c, d.condition) {
		r.events.Eventf(changed, nil, corev1.EventTypeWarning, d.condition.Reason, "Upgrade", "%s", status.Note(d.condition.Message))
	}
	return err
}

// upload streams the binary from disk. The instance's reports show the outcome.
func (r *reconciler) upload(ctx context.Context, key types.NamespacedName, instance string) {
	log := ctrl.LoggerFrom(ctx).WithValues("instance", instance)
	log.Info("uploading the instance manager")
	binary, err := os.Open(r.Binary)
	if err != nil {
		r.attempts.postpone(key, err.Error(), time.Now())
		return
	}
	defer binary.Close()
	if err := r.Instances.Upload(ctx, key, instance, binary); err != nil {
		log.Info("the instance manager was not accepted", "error", err.Error())
		r.attempts.postpone(key, ask.Cause(err), time.Now())
	}
}
