package scope

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Rights are the operator's permissions in the namespaces that it is configured to watch.
type Rights struct {
	// Namespaces are the configured namespaces whose Clusters are readable; none means all.
	Namespaces []string
	// Refused are the other namespaces, and Why joins their errors. One deleted namespace must not stop the operator in
	// the rest.
	Refused []string
	Why     error
	// Nodes is true if nodes are readable. A namespaced operator may lack that permission.
	Nodes bool
	// NoBackups is why the backup controllers cannot run, as after an upgrade without the new CRDs; nil if they can.
	NoBackups error
	// NoRestores is the same for Restores, which also need the backup controllers.
	NoRestores error
	// NoAccounts is the same for Databases and DatabaseUsers, NoCatalogs for ImageCatalogs, and NoClusterCatalogs for
	// ClusterImageCatalogs. A kind that is unavailable must not be watched or read through the cache.
	NoAccounts, NoCatalogs, NoClusterCatalogs error
}

// RightsIn checks the operator's permissions in the namespaces; none means all. It fails if no namespace is readable,
// because an informer would retry forever. live must read from the API server.
func RightsIn(ctx context.Context, live client.Reader, namespaces ...string) (r Rights, err error) {
	if err := r.checkNamespaces(ctx, live, namespaces); err != nil {
		return r, err
	}
	for _, f := range features {
		if *f.why(&r), err = f.missing(ctx, live, r.Namespaces); err != nil {
			return r, err
		}
	}
	r.Nodes, err = nodesReadable(ctx, live)
	return r, err
}

func (r *Rights) checkNamespaces(ctx context.Context, live client.Reader, namespaces []string) error {
	if len(namespaces) == 0 {
		return readable(ctx, live, "")
	}
	for _, n := range namespaces {
		switch err := readable(ctx, live, n); {
		case err == nil:
			r.Namespaces = append(r.Namespaces, n)
		case apierrors.IsForbidden(err):
			r.Refused, r.Why = append(r.Refused, n), errors.Join(r.Why, err)
		default:
			return err
		}
	}
	if len(r.Namespaces) == 0 {
		return r.Why
	}
	return nil
}

// rightsInterval is how often missing permissions are checked again.
const rightsInterval = time.Minute

// AwaitNamespaces stops the operator with an error once a refused namespace becomes readable, so that it restarts and
// watches that namespace too.
type AwaitNamespaces struct {
	Live    client.Reader
	Refused []string
}

// NeedLeaderElection implements manager.LeaderElectionRunnable: a standby operator must restart too.
func (AwaitNamespaces) NeedLeaderElection() bool { return false }

// Start implements manager.Runnable.
func (g AwaitNamespaces) Start(ctx context.Context) error {
	tick := time.NewTicker(rightsInterval)
	defer tick.Stop()
	for len(g.Refused) > 0 {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		for _, n := range g.Refused {
			if readable(ctx, g.Live, n) == nil {
				return fmt.Errorf("the Clusters of namespace %s are now readable: restarting to watch it", n)
			}
		}
	}
	return nil
}

func readable(ctx context.Context, live client.Reader, namespace string) error {
	err := live.List(ctx, &api.ClusterList{}, client.InNamespace(namespace), client.Limit(1))
	switch {
	case err == nil:
		return nil
	case apierrors.IsNotFound(err), meta.IsNoMatchError(err):
		return fmt.Errorf("the Cluster CRD is not installed (config/crd): %w", err)
	case !apierrors.IsForbidden(err):
		return fmt.Errorf("reading Clusters: %w", err)
	case namespace == "":
		return fmt.Errorf("the operator watches all namespaces but may not read their Clusters; list its namespaces in "+
			"WATCH_NAMESPACE, or bind its ClusterRole with a ClusterRoleBinding: %w", err)
	default:
		return fmt.Errorf("the operator watches namespace %s (WATCH_NAMESPACE) but may not read its Clusters; the "+
			"namespace must exist and have a RoleBinding to the operator's ClusterRole: %w", namespace, err)
	}
}

func nodesReadable(ctx context.Context, live client.Reader) (bool, error) {
	err := live.List(ctx, &corev1.NodeList{}, client.Limit(1))
	if apierrors.IsForbidden(err) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("reading nodes: %w", err)
	}
	return true, nil
}
