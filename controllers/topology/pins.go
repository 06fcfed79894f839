package topology

import (
	"cmp"
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/apply"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// pinServices points the rw Services at a new primary. It is tried once: the labels follow, and route clients anyway.
func (r *Reconciler) pinServices(ctx context.Context, c *api.Cluster, a plan.Action) {
	ctx, cancel := context.WithTimeout(ctx, optionalTimeout)
	defer cancel()
	if err := apply.SetPin(ctx, r.Client, Manager, c, a.Instance); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "cannot route to the new primary by name; the Services follow its label instead")
	}
	r.pins.Put(client.ObjectKeyFromObject(c), snapshot.Pin{Generation: a.Generation, At: r.Now()})
}

// lastPin returns Snapshot.Pin.
func (r *Reconciler) lastPin(ctx context.Context, c *api.Cluster) *snapshot.Pin {
	services := apply.PinServices(c)
	if len(services) == 0 {
		return nil
	}
	last, _ := r.pins.Get(client.ObjectKeyFromObject(c))
	for _, want := range services {
		live := &corev1.Service{}
		// A Service that cannot be read must not delay a failover.
		if r.Client.Get(ctx, client.ObjectKeyFromObject(want), live) == nil && metav1.IsControlledBy(live, c) {
			last.Instance = cmp.Or(last.Instance, apply.PinnedInstance(live))
		}
	}
	return &last
}
