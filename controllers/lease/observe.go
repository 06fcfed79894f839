package lease

import (
	"context"
	"fmt"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/scope"
)

// observe reads the Lease; nil when there is none.
func (r *Reconciler) observe(ctx context.Context, c *api.Cluster) (*coordinationv1.Lease, error) {
	lease := &coordinationv1.Lease{}
	err := r.Client.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: c.LeaseName()}, lease)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading Lease %s: %w", c.LeaseName(), err)
	}
	return lease, nil
}

// origin holds the inputs that determine the holder of a new Lease.
type origin struct {
	cluster *api.Cluster
	// primaryUID is the UID of the current primary's Pod; empty if there is none.
	primaryUID types.UID
}

// observeOrigin reads the origin from the API server, because a cached Cluster might not have a primary yet. It returns
// nil if the Cluster is gone.
func (r *Reconciler) observeOrigin(ctx context.Context, key client.ObjectKey) (*origin, error) {
	c, err := scope.Cluster(ctx, r.Live, key)
	if c == nil {
		return nil, err
	}
	o := &origin{cluster: c}
	if c.Status.CurrentPrimary == "" {
		return o, nil
	}
	pod := &corev1.Pod{}
	err = r.Live.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: c.Status.CurrentPrimary}, pod)
	if client.IgnoreNotFound(err) != nil {
		return nil, fmt.Errorf("reading Pod %s: %w", c.Status.CurrentPrimary, err)
	}
	o.primaryUID = pod.UID
	return o, nil
}
