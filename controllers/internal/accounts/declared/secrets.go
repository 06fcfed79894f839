package declared

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/instance/grants"
	"cnmsql.co/operator/instance/protocol"
)

// filled is a request with its passwords, or the problem with one of them.
type filled struct {
	declaration protocol.Declaration
	// versions has the resourceVersion that each password was read from, by name@host.
	versions map[string]string
	problem  *result
}

func (p *pass) withPasswords(ctx context.Context, st *step) (filled, error) {
	f := filled{declaration: *st.request, versions: map[string]string{}}
	f.declaration.Accounts = slices.Clone(st.request.Accounts)
	for n, ref := range st.passwords {
		if ref.Name == "" {
			continue
		}
		secret := &corev1.Secret{}
		err := p.live.Get(ctx, client.ObjectKey{Namespace: p.snapshot.cluster.Namespace, Name: ref.Name}, secret)
		if apierrors.IsNotFound(err) {
			return filled{problem: missingSecret(ref, st.generated)}, nil
		}
		if err != nil {
			return filled{}, fmt.Errorf("reading Secret %s: %w", ref.Name, err)
		}
		password := string(secret.Data[ref.Key])
		if problem := unusablePassword(ref, password); problem != nil {
			return filled{problem: problem}, nil
		}
		if err := p.refresh(ctx, st, secret); err != nil {
			return filled{}, err
		}
		f.declaration.Accounts[n].Password, f.versions[st.account(n)] = protocol.Password(password), secret.ResourceVersion
	}
	return f, nil
}

func missingSecret(ref api.SecretKeySelector, generated bool) *result {
	r := failure(api.ReasonSecretMissing, "Secret %s does not exist: create it with the key %q", ref.Name, ref.Key)
	if generated {
		r.message += ". A new password is not generated, because it would lock out the role's clients"
	} else {
		r.message += ", or correct passwordSecret"
	}
	return r
}

func unusablePassword(ref api.SecretKeySelector, password string) *result {
	if password == "" {
		return failure(api.ReasonSecretIncomplete, "the key %q of Secret %s is missing or empty: set it to the password, or correct passwordSecret", ref.Key, ref.Name)
	}
	if err := grants.CheckPassword(password); err != nil {
		return failure(api.ReasonSecretIncomplete, "the password in the key %q of Secret %s %s", ref.Key, ref.Name, err)
	}
	return nil
}

// generate creates a role's Secret.
func (p *pass) generate(ctx context.Context, st *step) error {
	c := p.snapshot.cluster
	secret := &corev1.Secret{Type: corev1.SecretTypeBasicAuth}
	secret.Namespace, secret.Name = c.Namespace, st.passwords[0].Name
	secret.Labels, secret.Annotations = objects.Labels(c, ""), objects.Annotations(c)
	secret.Data = objects.AccountSecretData(c, st.declaration.Accounts[0].Name, generatePassword(), "")
	objects.SetRetention(c, secret)
	switch err := p.client.Create(ctx, secret, client.FieldOwner(Manager)); {
	case apierrors.IsAlreadyExists(err):
		// The cache is behind. Its event starts a pass that sees whose Secret this is.
		st.request = nil
	case err != nil:
		return fmt.Errorf("creating Secret %s: %w", secret.Name, err)
	}
	return nil
}

// generatePassword returns 32 characters that need no quoting. They include the classes that password validation
// plugins ask for.
func generatePassword() string { return rand.Text() + "-Pw-1x" }

// refresh keeps the URI in a generated Secret in step with its password.
func (p *pass) refresh(ctx context.Context, st *step, secret *corev1.Secret) error {
	c := p.snapshot.cluster
	if !st.generated || !objects.BelongsTo(secret, c) || secret.Immutable != nil && *secret.Immutable {
		return nil
	}
	data := maps.Clone(secret.Data)
	maps.Copy(data, objects.AccountSecretData(c, st.declaration.Accounts[0].Name, string(secret.Data[api.SecretKeyPassword]), ""))
	if equality.Semantic.DeepEqual(data, secret.Data) {
		return nil
	}
	patch := optimisticPatch(secret)
	secret.Data = data
	if err := p.client.Patch(ctx, secret, patch, client.FieldOwner(Manager)); err != nil {
		return fmt.Errorf("updating the URI in Secret %s: %w", secret.Name, err)
	}
	return nil
}
