package topology

import (
	"context"
	"errors"
	"fmt"

	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/apply"
)

// budget reconciles the PodDisruptionBudget of the existing instances. It runs last, so that a problem with the budget
// does not block the actions for any instance.
func (r *Reconciler) budget(ctx context.Context, read *api.Cluster, status *api.ClusterStatus) error {
	if read.DeletionTimestamp != nil {
		return nil
	}
	c := read.Resolved()
	status.DeepCopyInto(&c.Status)
	if pdb := objects.PDB(c); pdb != nil {
		_, err := apply.Apply(ctx, r.Client, Manager, c, pdb)
		if taken, is := errors.AsType[*apply.ForeignError](err); is {
			// This lasts until the user acts, and the backoff after an error would delay everything else.
			ctrl.LoggerFrom(ctx).Info("cannot create the PodDisruptionBudget", "why", taken.Error())
			return nil
		}
		if err != nil {
			return fmt.Errorf("applying the PodDisruptionBudget: %w", err)
		}
		return nil
	}
	there := &policyv1.PodDisruptionBudget{}
	err := r.Client.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: c.PDBName()}, there)
	if apierrors.IsNotFound(err) || err == nil && !metav1.IsControlledBy(there, c) {
		return nil
	}
	if err == nil {
		err = client.IgnoreNotFound(r.Client.Delete(ctx, there, client.Preconditions{UID: &there.UID}))
	}
	if err != nil {
		return fmt.Errorf("deleting the PodDisruptionBudget: %w", err)
	}
	return nil
}
