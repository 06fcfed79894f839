package certificates

import (
	"context"
	"fmt"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// observe reads the wanted Certificates, the Secrets, and the certificates that the instances use.
func (r *Reconciler) observe(ctx context.Context, c *api.Cluster, wanted []*cmv1.Certificate) (*facts, error) {
	f := &facts{
		cluster: c, now: r.Now(), wanted: wanted, seen: make([]*cmv1.Certificate, len(wanted)),
		secrets: map[string]*corev1.Secret{}, used: map[string]*protocol.Certificates{},
	}
	names := append(providedNames(c), c.TrustSecretName())
	for i, w := range wanted {
		names = append(names, w.Spec.SecretName)
		now := &cmv1.Certificate{}
		err := r.Client.Get(ctx, client.ObjectKeyFromObject(w), now)
		if apierrors.IsNotFound(err) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("reading Certificate %s: %w", w.Name, err)
		}
		f.seen[i] = now
	}
	for _, name := range names {
		s, err := r.secret(ctx, client.ObjectKey{Namespace: c.Namespace, Name: name})
		if err != nil {
			return nil, err
		}
		if s != nil {
			f.secrets[name] = s
		}
	}
	for _, instance := range c.Status.InstanceNames {
		if report, age, ok := r.Instances.Report(client.ObjectKeyFromObject(c), instance); ok && age <= protocol.SilentAfter {
			f.used[instance] = report.Certificates
		}
	}
	return f, nil
}

// providedNames returns the names of the user-provided Secrets that a Cluster references.
func providedNames(c *api.Cluster) []string {
	var names []string
	for _, g := range providedSecrets(c, nil) {
		names = append(names, g.secret)
	}
	return names
}
