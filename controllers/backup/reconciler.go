package backup

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/internal/protocol"
)

// Manager is the field manager of everything that this package writes.
const Manager = "cnmsql-backup"

// defaultPoll is how often the reconciler polls what is not watched: a Backup's Job's Pod, the Cluster, reports and
// Secrets.
const defaultPoll = 3 * time.Second

// Instances has the last report of each instance.
type Instances interface {
	Report(cluster types.NamespacedName, instance string) (report protocol.Report, age time.Duration, ok bool)
}

// Options configure the reconciler.
type Options struct {
	Instances     Instances
	Pauser        Pauser
	OperatorImage string
	// MaxConcurrentReconciles is how many Backups are reconciled at once; 0 means one.
	MaxConcurrentReconciles int
}

type reconciler struct {
	client    client.Client
	live      client.Reader
	jobs      *jobs.Runner
	instances Instances
	pauser    Pauser
	events    events.EventRecorder
	now       func() time.Time
	poll      time.Duration

	// turn serializes the start of Jobs, and guards started.
	turn sync.Mutex
	// started is the Backup that was last started for each Cluster. The cache may not show it as running yet.
	started map[client.ObjectKey]string
	// progressAt is when each running Backup's progress was last written.
	progressAt scope.Memo[time.Time]
}

// SetupWithManager registers the reconciler and IndexCluster.
func SetupWithManager(ctx context.Context, mgr ctrl.Manager, o Options) error {
	return newReconciler(mgr, o).register(ctx, mgr, o.MaxConcurrentReconciles)
}

func newReconciler(mgr ctrl.Manager, o Options) *reconciler {
	return &reconciler{
		client: mgr.GetClient(), live: mgr.GetAPIReader(), instances: o.Instances, pauser: o.Pauser, events: mgr.GetEventRecorder(Manager),
		jobs: &jobs.Runner{Client: mgr.GetClient(), Live: mgr.GetAPIReader(), OperatorImage: o.OperatorImage},
		now:  time.Now, poll: defaultPoll, started: map[client.ObjectKey]string{},
	}
}

// Reconcile advances one Backup by one step.
func (r *reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	b := &api.Backup{}
	if err := r.client.Get(ctx, req.NamespacedName, b); err != nil {
		r.forget(req.NamespacedName)
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	after, err := r.step(ctx, b)
	if apierrors.IsConflict(err) {
		return ctrl.Result{RequeueAfter: scope.StaleAgain}, nil
	}
	if err != nil {
		return ctrl.Result{}, err
	}
	return ctrl.Result{RequeueAfter: after}, nil
}

// step returns when to reconcile again; 0 means only after a change.
func (r *reconciler) step(ctx context.Context, b *api.Backup) (time.Duration, error) {
	if b.DeletionTimestamp != nil {
		return r.reclaim(ctx, client.ObjectKeyFromObject(b))
	}
	if err := r.setFinalizer(ctx, b, b.Spec.ReclaimPolicy == api.ReclaimDelete || mayPauseDonor(b)); err != nil {
		return 0, err
	}
	switch {
	case b.Status.Phase.Finished():
		if err := r.release(ctx, b); err != nil {
			return 0, err
		}
		return 0, r.refreshSettings(ctx, b)
	case b.Status.Phase == api.BackupRunning && awaitsSnapshot(b):
		return r.followSnapshot(ctx, b)
	case b.Status.Phase == api.BackupRunning:
		return r.poll, r.follow(ctx, b)
	}
	return r.admit(ctx, b)
}

// release frees the scratch volume of a finished Backup. It reads only the cache unless there is something to do.
func (r *reconciler) release(ctx context.Context, b *api.Backup) error {
	r.forget(client.ObjectKeyFromObject(b))
	if b.Status.JobName == "" {
		return nil
	}
	job := &batchv1.Job{}
	err := r.client.Get(ctx, client.ObjectKey{Namespace: b.Namespace, Name: b.Status.JobName}, job)
	switch {
	case apierrors.IsNotFound(err):
		return nil
	case err != nil:
		return fmt.Errorf("reading Job %s: %w", b.Status.JobName, err)
	case jobs.Released(job) || !metav1.IsControlledBy(job, b):
		return nil
	}
	return r.jobs.Release(ctx, b.Namespace, job.Name)
}

// resign drops what is remembered of all Backups.
func (r *reconciler) resign() {
	r.progressAt.Clear()
	r.turn.Lock()
	defer r.turn.Unlock()
	clear(r.started)
}

// forget drops what is remembered of a Backup that no longer runs.
func (r *reconciler) forget(backup client.ObjectKey) {
	r.progressAt.Delete(backup)
	r.turn.Lock()
	defer r.turn.Unlock()
	for cluster, name := range r.started {
		if name == backup.Name && cluster.Namespace == backup.Namespace {
			delete(r.started, cluster)
		}
	}
}

// cluster returns the Backup's Cluster with its defaults, also while it is being deleted; nil if there is none. Once
// the Backup has started, another Cluster of the same name does not count.
func (r *reconciler) cluster(ctx context.Context, b *api.Backup) (*api.Cluster, error) {
	c, err := r.retaining(ctx, b)
	if c != nil && b.Status.ArchiveID != "" && b.Status.ArchiveID != string(c.UID) {
		return nil, nil
	}
	return c, err
}

// retaining returns the Cluster whose recovery window may need the Backup: its own, or the one that has adopted its
// volumes; nil if there is none.
func (r *reconciler) retaining(ctx context.Context, b *api.Backup) (*api.Cluster, error) {
	c := &api.Cluster{}
	err := r.client.Get(ctx, clusterKey(b), c)
	switch id := b.Status.ArchiveID; {
	case apierrors.IsNotFound(err):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("reading Cluster %s: %w", b.Spec.Cluster.Name, err)
	case id != "" && id != string(c.UID) && !slices.Contains(c.Status.AdoptedUIDs(), id):
		return nil, nil
	}
	c.Default()
	return c, nil
}

func clusterKey(b *api.Backup) client.ObjectKey {
	return client.ObjectKey{Namespace: b.Namespace, Name: b.Spec.Cluster.Name}
}
