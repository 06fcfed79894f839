package topology

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/internal/reconcile/scope"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/instance/pki"
)

// versioned is a Cluster's client certificate as last read. It is remembered, so that its Secret is read only when it changed and
// no cache needs to hold the content of Secrets.
type versioned struct {
	// resourceVersions are those of the Secrets that the credentials are from: the certificate's and the trusted authorities'.
	resourceVersions [2]string
	credentials      pki.Identity
}

// identity returns the client certificate for asking instances; false while there never was one.
func (r *Reconciler) identity(ctx context.Context, c *api.Cluster) (pki.Identity, bool, error) {
	key := client.ObjectKeyFromObject(c)
	known, ok := r.credentials.Get(key)
	names, versions := [2]string{c.ClientTLSSecretName(), c.TrustSecretName()}, [2]string{}
	for i, name := range names {
		meta, err := r.secret(ctx, c, name)
		if err != nil {
			return pki.Identity{}, false, err
		}
		if meta != nil {
			versions[i] = meta.ResourceVersion
		}
	}
	if versions[0] == "" || ok && known.resourceVersions == versions {
		return known.credentials, ok, nil
	}
	var secrets [2]*corev1.Secret
	for i, name := range names {
		secret := &corev1.Secret{}
		err := r.Live.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: name}, secret)
		if err != nil && !apierrors.IsNotFound(err) {
			return pki.Identity{}, false, fmt.Errorf("reading Secret %s: %w", name, err)
		}
		if err == nil {
			secrets[i] = secret
		}
	}
	if secrets[0] == nil {
		return known.credentials, ok, nil
	}
	// Of a Secret that changed between the two reads, the next look sees that it is another version.
	known = versioned{versions, objects.ControlIdentity(secrets[0], secrets[1])}
	r.credentials.Put(key, known)
	return known.credentials, true, nil
}

// secret is the metadata of a Secret in the Cluster's namespace; nil when there is none.
func (r *Reconciler) secret(ctx context.Context, c *api.Cluster, name string) (*metav1.PartialObjectMetadata, error) {
	m := scope.SecretMetadata()
	err := r.Secrets.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: name}, m)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("looking up Secret %s: %w", name, err)
	}
	return m, nil
}
