package lease

import (
	"context"
	"errors"
	"fmt"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/apply"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/runtime/status"
)

// act creates the identities and the Lease, and deletes the identities of removed instances, each independently. Then
// it writes the holder and the result to the status.
func (r *Reconciler) act(ctx context.Context, c *api.Cluster, lease *coordinationv1.Lease) (ctrl.Result, error) {
	result := r.identities(ctx, c)
	sweepErr := apply.SweepRemoved(ctx, r.Client, r.Live, c, &rbacv1.RoleBindingList{}, &rbacv1.RoleList{}, &corev1.ServiceAccountList{})
	ready := "the primary Lease and every instance's ServiceAccount, Role and RoleBinding exist"
	switch {
	case !c.UsesLease():
		lease, ready = nil, "every instance's ServiceAccount, Role and RoleBinding exist; this replication mode needs no Lease"
	case lease == nil:
		var made apply.Result
		lease, made = r.make(ctx, client.ObjectKeyFromObject(c))
		result = made.And(result)
	case apply.Restored(lease, c):
		var taken apply.Result
		lease, taken = r.takeOver(ctx, c, lease)
		result = taken.And(result)
	case !metav1.IsControlledBy(lease, c):
		lease, result = nil, foreignLease(lease).And(result)
	}
	now := result.Condition(api.ConditionLeaseReady, ready)
	status.Warn(ctx, r.Events, c, now)
	before := c.Status.PrimaryLease
	holder, later := leaseStatus(before, lease), time.Duration(0)
	if holder != before {
		if later = status.Moving(c, r.Now(), freedAt(lease)); later > 0 {
			holder = before
		}
	}
	_, statusErr := status.Apply(ctx, r.Client, Manager, c, status.Owns{PrimaryLease: true}, status.Fields{Conditions: []metav1.Condition{now}, PrimaryLease: holder})
	if err := errors.Join(result.Err, sweepErr, statusErr); err != nil {
		return ctrl.Result{}, err
	}
	if len(result.Foreign) > 0 && later == 0 {
		return ctrl.Result{RequeueAfter: scope.RecheckForeign}, nil
	}
	return ctrl.Result{RequeueAfter: later}, nil
}

// identities applies each instance's ServiceAccount, Role and RoleBinding.
func (r *Reconciler) identities(ctx context.Context, c *api.Cluster) apply.Result {
	var list []client.Object
	for _, instance := range objects.Instances(c) {
		list = append(list, objects.ServiceAccount(c, instance), objects.Role(c, instance), objects.RoleBinding(c, instance))
	}
	return apply.All(ctx, r.Client, Manager, c, list)
}

// make creates the Lease. If it already exists, it is left unchanged and returned. The result is nil if the Lease is
// foreign or the Cluster is gone.
func (r *Reconciler) make(ctx context.Context, key client.ObjectKey) (*coordinationv1.Lease, apply.Result) {
	o, err := r.observeOrigin(ctx, key)
	if o == nil {
		return nil, apply.Result{Err: err}
	}
	lease := objects.Lease(o.cluster, firstHolder(o), r.Now())
	err = r.Client.Create(ctx, lease, client.FieldOwner(Manager))
	if err == nil {
		ctrl.LoggerFrom(ctx).Info("created the primary Lease", "holder", holderOf(lease))
		return lease, apply.Result{Written: 1}
	}
	if !apierrors.IsAlreadyExists(err) {
		return nil, apply.Result{Err: fmt.Errorf("creating Lease %s: %w", lease.Name, err)}
	}
	there := &coordinationv1.Lease{}
	if err := r.Live.Get(ctx, client.ObjectKeyFromObject(lease), there); err != nil {
		return nil, apply.Result{Err: fmt.Errorf("reading Lease %s: %w", lease.Name, err)}
	}
	if !metav1.IsControlledBy(there, o.cluster) {
		return nil, foreignLease(lease)
	}
	return there, apply.Result{}
}

// takeOver makes a restored Lease the Cluster's. The holder stays: it may still be writing, so its lease has to expire.
func (r *Reconciler) takeOver(ctx context.Context, c *api.Cluster, lease *coordinationv1.Lease) (*coordinationv1.Lease, apply.Result) {
	lease = lease.DeepCopy()
	lease.OwnerReferences = []metav1.OwnerReference{objects.Owner(c)}
	if err := r.Client.Update(ctx, lease, client.FieldOwner(Manager)); err != nil {
		return nil, apply.Result{Err: fmt.Errorf("taking over Lease %s: %w", lease.Name, err)}
	}
	return lease, apply.Result{Written: 1}
}

func foreignLease(l *coordinationv1.Lease) apply.Result {
	return apply.Result{Foreign: []*apply.ForeignError{{Kind: "Lease", Name: l.Name}}}
}
