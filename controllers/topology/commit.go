package topology

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/internal/reconcile/status"
	"cnmsql.co/operator/controllers/topology/core"
)

// commit writes what was decided into the status, if that is anything new. A conflict comes back as one.
func (r *Reconciler) commit(ctx context.Context, read *api.Cluster, d core.Decision) (written bool, err error) {
	next := read.DeepCopy()
	d.Status.DeepCopyInto(&next.Status)
	written, err = status.Patch(ctx, r.Client, Manager, read, next)
	if err != nil {
		return false, fmt.Errorf("committing %q: %w", d.Rule, err)
	}
	if written {
		r.written.Put(client.ObjectKeyFromObject(read), next.ResourceVersion)
	}
	return written, nil
}

// proof is what has to be the same about a Cluster as it was read and as it is now, before anything is done.
type proof func(read, live *api.Cluster) bool

// unchanged is the proof that a Cluster is the very one that was read.
func unchanged(read, live *api.Cluster) bool {
	return live.UID == read.UID && live.ResourceVersion == read.ResourceVersion
}

// prove compares the Cluster that was read with the present one.
func (r *Reconciler) prove(ctx context.Context, read *api.Cluster, same proof) error {
	live := &api.Cluster{}
	if err := r.Live.Get(ctx, client.ObjectKeyFromObject(read), live); err != nil {
		return fmt.Errorf("reading Cluster %s/%s again: %w", read.Namespace, read.Name, err)
	}
	if !same(read, live) {
		return fmt.Errorf("the Cluster changed during the decision: %w", errStale)
	}
	return nil
}

// log says what was decided, once per decision that changed or does something. The record of transaction
// sets and of lags, which is kept anew now and then, is no decision.
func (r *Reconciler) log(ctx context.Context, read *api.Cluster, d core.Decision) {
	level := 0
	if len(d.First)+len(d.Actions) == 0 && onlyRecords(&read.Status, &d.Status) {
		level = 1
	}
	var actions []string
	for _, a := range slices.Concat(d.First, d.Actions) {
		actions = append(actions, a.String())
	}
	log := ctrl.LoggerFrom(ctx).V(level)
	for _, line := range d.Logs {
		log.Info(line.Message, line.Fields...)
	}
	log.Info(api.LogDecided, "rule", d.Rule, "code", d.Code, "actions", actions, "phase", d.Status.Phase, "reason", d.Status.PhaseReason)
}

func onlyRecords(before, after *api.ClusterStatus) bool {
	a, b := before.DeepCopy(), after.DeepCopy()
	for _, s := range []*api.ClusterStatus{a, b} {
		s.GTIDExecutedByInstance, s.GTIDExecutedUpdatedAt = nil, nil
		s.ReplicationLagByInstance, s.ReplicationLagUpdatedAt = nil, nil
	}
	return equality.Semantic.DeepEqual(a, b)
}
