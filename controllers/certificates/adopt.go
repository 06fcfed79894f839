package certificates

import (
	"context"
	"errors"
	"fmt"
	"slices"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// adopt sets an owner on the issued Secrets of all our Certificates, including those of removed instances. Otherwise
// they and their private keys remain when a Certificate is deleted, unless cert-manager is configured otherwise for all
// its users.
func (r *Reconciler) adopt(ctx context.Context, c *api.Cluster) error {
	list := &cmv1.CertificateList{}
	if err := r.Client.List(ctx, list, client.InNamespace(c.Namespace), client.MatchingLabels{api.LabelCluster: c.Name}); err != nil {
		return fmt.Errorf("listing Certificates: %w", err)
	}
	var failed error
	for i := range list.Items {
		cert := &list.Items[i]
		if ok, _ := issued(cert); ok && cert.DeletionTimestamp == nil && metav1.IsControlledBy(cert, c) {
			failed = errors.Join(failed, r.adoptSecret(ctx, c, cert))
		}
	}
	return failed
}

// adoptSecret sets the owners unless they are already set. A Secret without our label is foreign.
func (r *Reconciler) adoptSecret(ctx context.Context, c *api.Cluster, cert *cmv1.Certificate) error {
	name := cert.Spec.SecretName
	s, err := r.secret(ctx, client.ObjectKey{Namespace: c.Namespace, Name: name})
	if s == nil {
		return err
	}
	owners := ownersOf(c, cert, s.OwnerReferences)
	if s.Labels[api.LabelCluster] != c.Name || slices.Equal(uids(owners), uids(s.OwnerReferences)) {
		return nil
	}
	owned := s.DeepCopy()
	owned.OwnerReferences = owners
	patch := client.MergeFromWithOptions(s, client.MergeFromWithOptimisticLock{})
	if err := r.Client.Patch(ctx, owned, patch, client.FieldOwner(Manager)); err != nil {
		return fmt.Errorf("setting the owner of Secret %s: %w", name, err)
	}
	ctrl.LoggerFrom(ctx).Info("set the Secret's owner for garbage collection", "secret", name)
	return nil
}

// secret returns a Secret, or nil if it does not exist. A cache miss falls back to the API server: cert-manager reports
// the Secret as issued, and no further event would trigger a reconcile.
func (r *Reconciler) secret(ctx context.Context, key client.ObjectKey) (*corev1.Secret, error) {
	s := &corev1.Secret{}
	err := r.Client.Get(ctx, key, s)
	if apierrors.IsNotFound(err) {
		err = r.Live.Get(ctx, key, s)
	}
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading Secret %s: %w", key.Name, err)
	}
	return s, nil
}

// ownersOf returns the owners that a Secret should have, given its current ones. None of ours is a controller
// reference, since cert-manager keeps writing the content.
//
// Every Secret is owned by its Certificate, so that it is deleted second. In the other order, cert-manager would
// reissue it and nothing would adopt the new Secret. Secrets that last for the Cluster's lifetime are also owned by the
// Cluster, and stay until both owners are gone. Otherwise, deleting the CA's Certificate or cert-manager's CRDs by
// mistake would lose the key that signs everything else.
func ownersOf(c *api.Cluster, cert *cmv1.Certificate, now []metav1.OwnerReference) []metav1.OwnerReference {
	owners := withOwner(slices.Clone(now), metav1.OwnerReference{
		APIVersion: cmv1.SchemeGroupVersion.String(), Kind: cmv1.CertificateKind, Name: cert.Name, UID: cert.UID,
	})
	if cert.Labels[api.LabelInstance] != "" || cert.Name == c.SignedReplicaTLSSecretName() {
		return slices.DeleteFunc(owners, func(o metav1.OwnerReference) bool { return o.UID == c.UID })
	}
	return withOwner(owners, metav1.OwnerReference{APIVersion: api.GroupVersion.String(), Kind: "Cluster", Name: c.Name, UID: c.UID})
}

func withOwner(owners []metav1.OwnerReference, owner metav1.OwnerReference) []metav1.OwnerReference {
	if slices.Contains(uids(owners), string(owner.UID)) {
		return owners
	}
	return append(owners, owner)
}

func uids(owners []metav1.OwnerReference) []string {
	list := make([]string, 0, len(owners))
	for _, o := range owners {
		list = append(list, string(o.UID))
	}
	return list
}
