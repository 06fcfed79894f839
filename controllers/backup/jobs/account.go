package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/apply"
)

// serviceAccount has no API permissions. It exists for cloud identities, which serviceAccountTemplate attaches.
func serviceAccount(c *api.Cluster) *corev1.ServiceAccount {
	account := objects.ServiceAccount(c, "")
	account.Name = c.BackupServiceAccountName()
	account.AutomountServiceAccountToken = new(false)
	return account
}

// applyAccount creates or updates a Cluster's ServiceAccount for Jobs. It replaces one that restoreAccount created for
// an earlier Cluster of the same name.
func (r *Runner) applyAccount(ctx context.Context, c *api.Cluster) error {
	want := serviceAccount(c)
	_, err := apply.Apply(ctx, r.Client, Manager, c, want)
	if _, foreign := errors.AsType[*apply.ForeignError](err); !foreign {
		return err
	}
	present, readErr := r.account(ctx, want)
	if readErr != nil || present != nil && !restored(present) {
		return cmp.Or(readErr, err)
	}
	if present != nil {
		if err := r.Client.Delete(ctx, present, client.Preconditions{UID: &present.UID}); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("deleting ServiceAccount %s of an earlier Cluster: %w", present.Name, err)
		}
	}
	return r.create(ctx, "ServiceAccount", c, want)
}

// restoreAccount creates the ServiceAccount of a deleted Cluster again, under the name that a cloud role trusts. It
// belongs to the Backups that are being deleted, and goes with the last. A successor's ServiceAccount is used as it is.
func (r *Runner) restoreAccount(ctx context.Context, former *api.Cluster, owner client.Object) error {
	want := serviceAccount(former)
	present, err := r.account(ctx, want)
	switch {
	case err != nil:
		return err
	case present == nil:
		want.OwnerReferences, want.Labels[LabelTask] = nil, taskDelete
		if err = controllerutil.SetOwnerReference(owner, want, r.Client.Scheme()); err == nil {
			err = r.Client.Create(ctx, want, client.FieldOwner(Manager))
		}
	case restored(present):
		err = r.addOwner(ctx, present, owner)
	case present.Labels[objects.LabelManagedBy] != objects.ManagedBy:
		return &apply.ForeignError{Kind: "ServiceAccount", Name: want.Name}
	}
	if err != nil {
		return fmt.Errorf("restoring ServiceAccount %s: %w", want.Name, err)
	}
	return nil
}

func restored(account *corev1.ServiceAccount) bool {
	return account.Labels[LabelTask] == taskDelete && metav1.GetControllerOf(account) == nil
}

func (r *Runner) addOwner(ctx context.Context, account *corev1.ServiceAccount, owner client.Object) error {
	before := account.DeepCopy()
	err := controllerutil.SetOwnerReference(owner, account, r.Client.Scheme())
	if err != nil || equality.Semantic.DeepEqual(before.OwnerReferences, account.OwnerReferences) {
		return err
	}
	return r.Client.Patch(ctx, account, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}), client.FieldOwner(Manager))
}

// account reads a ServiceAccount from the API server; nil if there is none. The operator may list them, but not get one.
func (r *Runner) account(ctx context.Context, like *corev1.ServiceAccount) (*corev1.ServiceAccount, error) {
	var list corev1.ServiceAccountList
	if err := r.Live.List(ctx, &list, client.InNamespace(like.Namespace), client.MatchingFields{"metadata.name": like.Name}); err != nil {
		return nil, fmt.Errorf("reading ServiceAccount %s: %w", like.Name, err)
	}
	if len(list.Items) == 0 {
		return nil, nil
	}
	return &list.Items[0], nil
}
