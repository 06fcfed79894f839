package archive

import (
	"context"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/jobs"
	"cnmsql.co/operator/controllers/backup/stores"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/internal/protocol"
)

// Manager is the field manager of everything that this package writes.
const Manager = "cnmsql-archive"

// indexSecrets finds Clusters by the name of a Secret that their stores need.
const indexSecrets = "archive.secrets"

// Instances gives the reports of the instance managers.
type Instances interface {
	// Report is an instance's last report, with its age; false when there is none.
	Report(cluster types.NamespacedName, instance string) (report protocol.Report, age time.Duration, ok bool)
}

// Options configure the reconciler.
type Options struct {
	// Instances gives the reports. Changes enqueues a Cluster when one of them changes.
	Instances Instances
	Changes   source.Source
	// Secrets is the cache of Secrets' metadata, from scope.Secrets.
	Secrets cache.Cache
	// OperatorImage is the image with the instance manager.
	OperatorImage string
	// MaxConcurrentReconciles is how many Clusters are reconciled at once; 0 means one.
	MaxConcurrentReconciles int
}

// SetupWithManager registers the reconciler. It needs the index backup.IndexCluster.
func SetupWithManager(ctx context.Context, mgr ctrl.Manager, o Options) error {
	r := &Reconciler{
		Client: mgr.GetClient(), Live: mgr.GetAPIReader(), Instances: o.Instances, Events: mgr.GetEventRecorder(Manager),
		Jobs:          &jobs.Runner{Client: mgr.GetClient(), Live: mgr.GetAPIReader(), OperatorImage: o.OperatorImage},
		OperatorImage: o.OperatorImage, Now: time.Now,
	}
	changed := predicate.Or[client.Object](scope.Changed(watched), predicate.AnnotationChangedPredicate{}, finalizersChanged)
	return register.Controller(mgr, "archive", o.MaxConcurrentReconciles).
		For(&api.Cluster{}, changed).
		Owns(&corev1.Secret{}).
		Owns(&appsv1.Deployment{}).
		Owns(&batchv1.Job{}).
		Watches(&api.Backup{}, handler.EnqueueRequestsFromMapFunc(clusterOfBackup), phaseChanged).
		Secrets(ctx, o.Secrets, indexSecrets, secretNames).
		Reports(o.Changes).
		OnResign(r.memories.Clear, series.clusters.Clear).
		Complete(r)
}

// watched is the part of the status whose changes need a reconcile.
func watched(s *api.ClusterStatus) any {
	var verification api.VerificationStatus
	if s.Backup != nil && s.Backup.Verification != nil {
		verification = *s.Backup.Verification
		verification.Progress = nil
	}
	c := &api.Cluster{Status: *s}
	return []any{s.CurrentPrimary, s.CurrentPrimaryGeneration, c.Established(), c.Hibernated(), s.ReadOnly(), s.Backup != nil, s.LastRetentionRunTime, verification}
}

var finalizersChanged = predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
	return len(e.ObjectOld.GetFinalizers()) != len(e.ObjectNew.GetFinalizers())
}}

var phaseChanged = predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
	before, okBefore := e.ObjectOld.(*api.Backup)
	after, okAfter := e.ObjectNew.(*api.Backup)
	return !okBefore || !okAfter || before.Status.Phase != after.Status.Phase ||
		!equality.Semantic.DeepEqual(before.Status.VolumeSnapshots, after.Status.VolumeSnapshots)
}}

func clusterOfBackup(_ context.Context, o client.Object) []reconcile.Request {
	b, ok := o.(*api.Backup)
	if !ok || b.Spec.Cluster.Name == "" {
		return nil
	}
	return []reconcile.Request{{NamespacedName: types.NamespacedName{Namespace: b.Namespace, Name: b.Spec.Cluster.Name}}}
}

// secretNames leaves out the Secrets of a recovery: a Cluster is polled while it recovers.
func secretNames(o client.Object) []string {
	c, ok := o.(*api.Cluster)
	if !ok {
		return nil
	}
	names := stores.SecretNames(c.BackupStore())
	if c.BackupStore().VolumeStore != nil {
		names = append(names, objects.BackupStoreServer.TLSSecretName(c))
	}
	if c.Spec.FollowsArchive() {
		names = append(names, stores.SecretNames(c.Spec.ReplicaSource().Store)...)
	}
	return names
}
