package topology

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/facts"
)

// standbyRecheck is the longest interval between a standby's passes over a Cluster.
const standbyRecheck = 30 * time.Second

// standby is the pass of an operator that does not lead. It only keeps the report streams open, and leaseHandler keeps
// timing the Lease. So after a takeover, neither the detection of a failure nor the wait for the lease starts over.
func (r *Reconciler) standby(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	read := &api.Cluster{}
	err := r.Client.Get(ctx, req.NamespacedName, read)
	if apierrors.IsNotFound(err) {
		r.forget(req.NamespacedName)
		return ctrl.Result{}, nil
	}
	if err != nil {
		return ctrl.Result{}, fmt.Errorf("reading Cluster %s: %w", req.NamespacedName, err)
	}
	pods := &corev1.PodList{}
	if err := r.Client.List(ctx, pods, client.InNamespace(read.Namespace), client.MatchingLabels{api.LabelCluster: read.Name}); err != nil {
		return ctrl.Result{}, fmt.Errorf("listing Pods: %w", err)
	}
	f := facts.Of(read, pods.Items, nil)
	if _, err := r.follow(ctx, f.Cluster, f.Pods()); err != nil {
		return ctrl.Result{}, err
	}
	// Not every input has a watch: a Secret that the user provides has no Cluster label.
	return ctrl.Result{RequeueAfter: standbyRecheck}, nil
}

// resign drops the metrics and what only a leader's passes keep current. Observations stay.
func (r *Reconciler) resign() {
	r.refusals.of.Clear()
	r.nextPods.Clear()
	r.failovers.Clear()
	for _, m := range measures {
		m.Reset()
	}
}
