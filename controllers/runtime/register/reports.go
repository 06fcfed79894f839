package register

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	api "cnmsql.co/operator/api/v1alpha1"
)

// reportsRecheck repeats a postponed pass in case no report wakes it, as in a Cluster without Pods.
const reportsRecheck = 5 * time.Second

// reportSource is the observer's source of changes.
type reportSource interface {
	Observed(cluster types.NamespacedName) bool
}

// Reports reconciles a Cluster when a report of one of its instances changes. With the observer's source, it also
// postpones the first pass until the instances have been queried. In a large fleet that takes a while after the operator
// starts, and a pass would report healthy instances as unreachable.
func (b *Builder) Reports(changes source.Source) *Builder {
	b.reports, _ = changes.(reportSource)
	return b.Source(changes)
}

// awaitReports postpones the passes over established Clusters that are not observed yet. reports may be nil.
func awaitReports(reports reportSource, cache client.Reader, r reconcile.Reconciler) reconcile.Func {
	return func(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
		if reports != nil && !reports.Observed(req.NamespacedName) {
			c := &api.Cluster{}
			if cache.Get(ctx, req.NamespacedName, c, client.UnsafeDisableDeepCopy) == nil && c.Established() && c.DeletionTimestamp == nil {
				return reconcile.Result{RequeueAfter: reportsRecheck}, nil
			}
		}
		return r.Reconcile(ctx, req)
	}
}
