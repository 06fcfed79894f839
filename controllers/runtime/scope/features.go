package scope

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// feature is a part of the operator that needs CRDs or permissions which an older installation lacks. An informer for
// such a kind would never sync and would keep every other controller from starting.
type feature struct {
	name string
	// why selects the field of Rights that holds the reason why the feature is unavailable.
	why           func(*Rights) *error
	kinds         []kind
	clusterScoped bool
}

type kind struct {
	resource string
	list     func() client.ObjectList
}

var features = []feature{
	{name: "backups", why: func(r *Rights) *error { return &r.NoBackups }, kinds: []kind{
		{"backups.mysql.cnmsql.co", func() client.ObjectList { return &api.BackupList{} }},
		{"scheduledbackups.mysql.cnmsql.co", func() client.ObjectList { return &api.ScheduledBackupList{} }},
		{"jobs.batch", func() client.ObjectList { return &batchv1.JobList{} }},
		{"deployments.apps", func() client.ObjectList { return &appsv1.DeploymentList{} }},
	}},
	{name: "Restores", why: func(r *Rights) *error { return &r.NoRestores }, kinds: []kind{
		{"restores.mysql.cnmsql.co", func() client.ObjectList { return &api.RestoreList{} }},
	}},
	{name: "databases and accounts", why: func(r *Rights) *error { return &r.NoAccounts }, kinds: []kind{
		{"databases.mysql.cnmsql.co", func() client.ObjectList { return &api.DatabaseList{} }},
		{"databaseusers.mysql.cnmsql.co", func() client.ObjectList { return &api.DatabaseUserList{} }},
	}},
	{name: "ImageCatalogs", why: func(r *Rights) *error { return &r.NoCatalogs }, kinds: []kind{
		{"imagecatalogs.mysql.cnmsql.co", func() client.ObjectList { return &api.ImageCatalogList{} }},
	}},
	{name: "ClusterImageCatalogs", why: func(r *Rights) *error { return &r.NoClusterCatalogs }, clusterScoped: true, kinds: []kind{
		{"clusterimagecatalogs.mysql.cnmsql.co", func() client.ObjectList { return &api.ClusterImageCatalogList{} }},
	}},
}

// missing returns the CRDs and permissions that the feature lacks, or nil. err is any other error.
func (f feature) missing(ctx context.Context, live client.Reader, namespaces []string) (missing, err error) {
	remedy := "apply the ClusterRole of this release (config/rbac)"
	if f.clusterScoped && len(namespaces) > 0 {
		remedy = "apply the ClusterRole operator-cluster-reads of this release (config/namespaced, or the chart's clusterReads)"
	}
	if len(namespaces) == 0 || f.clusterScoped {
		namespaces = []string{""}
	}
	for _, k := range f.kinds {
		var err error
		for _, n := range namespaces {
			if err = live.List(ctx, k.list(), client.InNamespace(n), client.Limit(1)); err != nil {
				break
			}
		}
		switch {
		case err == nil:
		case apierrors.IsNotFound(err), meta.IsNoMatchError(err):
			missing = errors.Join(missing, fmt.Errorf("the CRD %s is not installed; apply the CRDs of this release (config/crd)", k.resource))
		case apierrors.IsForbidden(err):
			missing = errors.Join(missing, fmt.Errorf("the operator may not list %s; %s", k.resource, remedy))
		default:
			return nil, fmt.Errorf("listing %s: %w", k.resource, err)
		}
	}
	return missing, nil
}

// CacheFor is Cache for these rights. It leaves out the kinds that are unavailable, because a cache cannot be created
// for a kind that the API server does not know.
func CacheFor(r Rights) (cache.Options, error) {
	options, err := Cache(r.Namespaces...)
	for o := range options.ByObject {
		var why error
		switch o.(type) {
		case *api.Backup, *api.ScheduledBackup:
			why = r.NoBackups
		case *api.Restore:
			why = r.NoRestores
		case *api.Database, *api.DatabaseUser:
			why = r.NoAccounts
		case *api.ImageCatalog:
			why = r.NoCatalogs
		case *api.ClusterImageCatalog:
			why = r.NoClusterCatalogs
		}
		if why != nil {
			delete(options.ByObject, o)
		}
	}
	return options, err
}

// AwaitFeatures stops the operator with an error once the CRDs and permissions of a feature that Rights lacks are
// there, so that it restarts with that feature.
type AwaitFeatures struct {
	Live   client.Reader
	Rights Rights
}

// NeedLeaderElection implements manager.LeaderElectionRunnable: a standby operator must restart too.
func (AwaitFeatures) NeedLeaderElection() bool { return false }

// Start implements manager.Runnable.
func (a AwaitFeatures) Start(ctx context.Context) error {
	unavailable := slices.DeleteFunc(slices.Clone(features), func(f feature) bool { return *f.why(&a.Rights) == nil })
	tick := time.NewTicker(rightsInterval)
	defer tick.Stop()
	for len(unavailable) > 0 {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		for _, f := range unavailable {
			if missing, err := f.missing(ctx, a.Live, a.Rights.Namespaces); missing == nil && err == nil {
				return fmt.Errorf("the CRDs and permissions for %[1]s are now installed: restarting to enable %[1]s", f.name)
			}
		}
	}
	return nil
}
