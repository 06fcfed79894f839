// Package sourcesecrets sends the instances of a Cluster what they need to connect to the source of spec.replica or of
// a pending import, and owns the condition SourceSecretsReady.
//
// It does so while replica.enabled is false too, so that a demotion finds the credentials in place. Unusable Secrets are
// never sent: each instance keeps what it has. No log line, event or status contains a Secret's value.
package sourcesecrets

import (
	"context"
	"slices"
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
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/runtime/status"
	"cnmsql.co/operator/internal/protocol"
)

// Manager is the field manager of everything that this package writes.
const Manager = "cnmsql-sourcesecrets"

const (
	// indexSecrets finds Clusters by the names of their source's Secrets.
	indexSecrets = "sourcesecrets.secrets"
	sendTimeout  = 5 * time.Second
	sendAgain    = time.Second
)

// Instances reaches the instance managers.
type Instances interface {
	// Report returns an instance's last report and its age.
	Report(cluster types.NamespacedName, instance string) (report protocol.Report, age time.Duration, ok bool)
	// SetSourceAccess sends PUT protocol.PathSource.
	SetSourceAccess(ctx context.Context, cluster types.NamespacedName, instance string, a protocol.SourceAccess) error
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
	readings       scope.Memo[reading]
}

// SetupWithManager registers the reconciler.
func SetupWithManager(ctx context.Context, mgr ctrl.Manager, o Options) error {
	r := &reconciler{
		client: mgr.GetClient(), live: mgr.GetAPIReader(), metadata: o.Secrets,
		events: mgr.GetEventRecorder(Manager), instances: o.Instances, now: time.Now,
	}
	used := func(s *api.ClusterStatus) any {
		c := &api.Cluster{Status: *s}
		return []any{s.InstanceNames, c.Established(), meta.FindStatusCondition(s.Conditions, api.ConditionSourceSecretsReady)}
	}
	return register.Controller(mgr, "sourcesecrets", o.MaxConcurrentReconciles).
		For(&api.Cluster{}, scope.Changed(used)).
		Secrets(ctx, o.Secrets, indexSecrets, secretNames).
		Reports(o.Changes).
		OnResign(r.readings.Clear).
		Complete(r)
}

// Reconcile implements reconcile.Reconciler.
func (r *reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	c, err := scope.Cluster(ctx, r.client, req.NamespacedName)
	if err != nil {
		return ctrl.Result{}, err
	}
	if c == nil {
		r.readings.Delete(req.NamespacedName)
		return ctrl.Result{}, nil
	}
	read, err := r.read(ctx, c)
	if err != nil {
		return ctrl.Result{}, err
	}
	var failed []string
	// Without valid Secrets since the operator started, an empty access would withdraw what the instances still have.
	if len(read.problems) == 0 || read.access.Version != "" {
		failed = r.send(ctx, c, read.access)
	}
	// A status write would conflict with those of a promotion.
	if wait := status.Moving(c, r.now(), time.Time{}); wait > 0 {
		return ctrl.Result{RequeueAfter: min(wait, sendAgain)}, nil
	}
	switch err := r.writeStatus(ctx, c, describe(read, failed)); {
	case apierrors.IsConflict(err):
		return ctrl.Result{RequeueAfter: scope.StaleAgain}, nil
	case err != nil || len(failed) == 0:
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	return ctrl.Result{RequeueAfter: sendAgain}, nil
}

// send gives the access to every reachable manager that reports another version, all at once. It returns the
// instances whose request failed.
func (r *reconciler) send(ctx context.Context, c *api.Cluster, a protocol.SourceAccess) (failed []string) {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	key := client.ObjectKeyFromObject(c)
	var group sync.WaitGroup
	var mu sync.Mutex
	for _, name := range c.Status.InstanceNames {
		if report, age, ok := r.instances.Report(key, name); !ok || age > protocol.SilentAfter || report.SourceAccess == a.Version {
			continue
		}
		group.Go(func() {
			if err := r.instances.SetSourceAccess(ctx, key, name, a); err != nil {
				ctrl.LoggerFrom(ctx).Info("cannot send the source's credentials", "instance", name, "error", err.Error())
				mu.Lock()
				defer mu.Unlock()
				failed = append(failed, name)
			}
		})
	}
	group.Wait()
	slices.Sort(failed)
	return failed
}

// writeStatus stores the condition, or removes it if it is nil.
func (r *reconciler) writeStatus(ctx context.Context, c *api.Cluster, condition *metav1.Condition) error {
	changed := c.DeepCopy()
	if condition == nil {
		meta.RemoveStatusCondition(&changed.Status.Conditions, api.ConditionSourceSecretsReady)
		_, err := status.Patch(ctx, r.client, Manager, c, changed)
		return err
	}
	condition.ObservedGeneration = c.Generation
	meta.SetStatusCondition(&changed.Status.Conditions, *condition)
	written, err := status.Patch(ctx, r.client, Manager, c, changed)
	if written && condition.Reason == api.ReasonSourceSecretInvalid && status.Changed(c, *condition) {
		r.events.Eventf(c, nil, corev1.EventTypeWarning, condition.Reason, "ReadSecrets", "%s", status.Note(condition.Message))
	}
	return err
}
