package topology

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/internal/protocol/pki"
)

// versioned is a Cluster's client certificate as last read. Keeping it means that the Secret is read only when it
// changes, and that no cache has to hold the content of Secrets.
type versioned struct {
	// resourceVersions are the versions of the two source Secrets: the certificate and the trusted CAs.
	resourceVersions [2]string
	credentials      pki.Identity
}

// identity returns the client certificate for querying instances; false if there has never been one.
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
	// If a Secret changed between the two reads, the next pass sees a new version and reads it again.
	known = versioned{versions, objects.ControlIdentity(secrets[0], secrets[1])}
	r.credentials.Put(key, known)
	return known.credentials, true, nil
}

// secret returns the metadata of a Secret in the Cluster's namespace; nil if it does not exist.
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
