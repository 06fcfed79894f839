package declared

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/savedtext"
)

// filled is a request with its passwords, or the problem with one of them.
type filled struct {
	declaration protocol.Declaration
	// versions has the resourceVersion that each password was read from, by name@host.
	versions map[string]string
	// rotating has the Secrets with a pending rotation by the plugin, by name.
	rotating map[string]*corev1.Secret
	problem  *result
}

func (p *pass) withPasswords(ctx context.Context, st *step) (filled, error) {
	f := filled{declaration: *st.request, versions: map[string]string{}, rotating: map[string]*corev1.Secret{}}
	f.declaration.Accounts = slices.Clone(st.request.Accounts)
	for n, ref := range st.passwords {
		if ref.Name == "" {
			continue
		}
		secret := &corev1.Secret{}
		err := p.live.Get(ctx, client.ObjectKey{Namespace: p.snapshot.cluster.Namespace, Name: ref.Name}, secret)
		if apierrors.IsNotFound(err) {
			return filled{problem: missingSecret(p.snapshot.cluster, ref)}, nil
		}
		if err != nil {
			return filled{}, fmt.Errorf("reading Secret %s: %w", ref.Name, err)
		}
		if ref.generated && st.object != nil && !generatedFor(p.snapshot.cluster, st.declaration.Accounts[n].Name, secret) {
			return filled{problem: failure(api.ReasonForeignObject,
				"Secret %s exists and was not generated for %s: set passwordSecret to it or to another Secret", ref.Name, st.account(n))}, nil
		}
		value := string(secret.Data[ref.Key])
		if problem := unusablePassword(ref.SecretKeySelector, value, st.hadPassword(n)); problem != nil {
			return filled{problem: problem}, nil
		}
		if err := p.refresh(ctx, st, ref, secret); err != nil {
			return filled{}, err
		}
		if p.snapshot.endsRotation(st.declaration.Accounts[n].Name, secret) {
			f.rotating[secret.Name] = secret
		}
		account := &f.declaration.Accounts[n]
		account.KeepPassword = st.mayKeep(n) && generatedFor(p.snapshot.cluster, account.Name, secret)
		account.Password, f.versions[st.account(n)] = protocol.Password(value), secret.ResourceVersion
	}
	return f, nil
}

func missingSecret(c *api.Cluster, ref password) *result {
	r := failure(api.ReasonSecretMissing, "Secret %s does not exist: create it with the key %q", ref.Name, ref.Key)
	if ref.generated {
		r.message += fmt.Sprintf(" and the labels %s=%s and %s=%s, or set passwordSecret. A new password is not generated, "+
			"because it would lock out the account's clients", api.LabelCluster, c.Name, objects.LabelManagedBy, objects.ManagedBy)
	} else {
		r.message += ", or correct passwordSecret"
	}
	return r
}

// unusablePassword returns the problem with a password, or nil. An account that has had a password may have one that
// begins with a byte order mark, and keeps it.
func unusablePassword(ref api.SecretKeySelector, password string, hadPassword bool) *result {
	if password == "" {
		return failure(api.ReasonSecretIncomplete, "the key %q of Secret %s is missing or empty: set it to the password, or correct passwordSecret", ref.Key, ref.Name)
	}
	err := grants.CheckPassword(password)
	if savedtext.Marked(password) && (err != nil || !hadPassword) {
		err = errors.New(savedtext.MarkedFault)
	}
	if err != nil {
		return failure(api.ReasonSecretIncomplete, "the password in the key %q of Secret %s %s", ref.Key, ref.Name, err)
	}
	return nil
}
