package scope

import (
	"context"
	"errors"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// CacheFor is Cache for these rights. It leaves out the kinds of backups while they are unavailable, because a cache
// cannot be created for a kind that the API server does not know.
func CacheFor(r Rights) (cache.Options, error) {
	options, err := Cache(r.Namespaces...)
	if r.NoBackups != nil {
		for o := range options.ByObject {
			switch o.(type) {
			case *api.Backup, *api.ScheduledBackup:
				delete(options.ByObject, o)
			}
		}
	}
	return options, err
}

// trimBackup drops what can make a Backup large and is not read from the cache. There may be tens of thousands.
// Cached Backups must therefore be patched, never updated.
func trimBackup(o any) (any, error) {
	if b, ok := o.(*api.Backup); ok {
		b.ManagedFields = nil
		delete(b.Annotations, corev1.LastAppliedConfigAnnotation)
		if b.Status.Phase.Finished() {
			b.Spec.JobTemplate = nil
		}
	}
	return o, nil
}

// missingForBackups tells which CRDs and permissions the backup controllers lack, or nil. An informer for such a kind
// would never sync and would keep every other controller from starting. err is any other error.
func missingForBackups(ctx context.Context, live client.Reader, namespaces []string) (missing, err error) {
	if len(namespaces) == 0 {
		namespaces = []string{""}
	}
	for _, kind := range []struct {
		resource string
		list     client.ObjectList
	}{
		{"backups.mysql.cnmsql.co", &api.BackupList{}},
		{"scheduledbackups.mysql.cnmsql.co", &api.ScheduledBackupList{}},
		{"jobs.batch", &batchv1.JobList{}},
		{"deployments.apps", &appsv1.DeploymentList{}},
	} {
		var err error
		for _, n := range namespaces {
			if err = live.List(ctx, kind.list, client.InNamespace(n), client.Limit(1)); err != nil {
				break
			}
		}
		switch {
		case err == nil:
		case apierrors.IsNotFound(err), meta.IsNoMatchError(err):
			missing = errors.Join(missing, fmt.Errorf("the CRD %s is not installed; apply the CRDs of this release (config/crd)", kind.resource))
		case apierrors.IsForbidden(err):
			missing = errors.Join(missing, fmt.Errorf("the operator may not list %s; apply the ClusterRole of this release (config/rbac)", kind.resource))
		default:
			return nil, fmt.Errorf("listing %s: %w", kind.resource, err)
		}
	}
	return missing, nil
}

// AwaitBackups stops the operator with an error once the CRDs and permissions for backups are there, so that it
// restarts with the backup controllers.
type AwaitBackups struct {
	Live       client.Reader
	Namespaces []string
}

// NeedLeaderElection implements manager.LeaderElectionRunnable: a standby operator must restart too.
func (AwaitBackups) NeedLeaderElection() bool { return false }

// Start implements manager.Runnable.
func (a AwaitBackups) Start(ctx context.Context) error {
	tick := time.NewTicker(rightsAgain)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		if missing, err := missingForBackups(ctx, a.Live, a.Namespaces); missing == nil && err == nil {
			return errors.New("the CRDs and permissions for backups are now installed: restarting to enable backups")
		}
	}
}
