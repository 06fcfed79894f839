package declared

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/mysql/randompassword"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/webhooks/validate"
)

// generate creates a step's Secrets.
func (p *pass) generate(ctx context.Context, st *step) error {
	c := p.snapshot.cluster
	for _, name := range st.generate {
		secret := &corev1.Secret{Type: corev1.SecretTypeBasicAuth, Data: map[string][]byte{api.SecretKeyPassword: []byte(randompassword.New())}}
		secret.Namespace, secret.Name = c.Namespace, name
		secret.Labels, secret.Annotations = objects.Labels(c, ""), objects.Annotations(c)
		st.complete(c, secret)
		switch err := p.client.Create(ctx, secret, client.FieldOwner(Manager)); {
		case apierrors.IsAlreadyExists(err):
			// The cache is behind. Its event starts a pass that sees whose Secret this is.
			st.request = nil
		case err != nil:
			return fmt.Errorf("creating Secret %s: %w", name, err)
		}
	}
	return nil
}

// followAnswer updates a subject's generated Secrets for what the primary has done. It precedes the status, so a failure
// here is retried. A deleted object's Secrets are left to release.
func (p *pass) followAnswer(ctx context.Context, st *step, f filled, results []protocol.ItemResult) (err error) {
	if st.deleting() || len(results) != len(st.declaration.Accounts) {
		return nil
	}
	p.snapshot.listFormerHosts(st.subject, results)
	for _, secret := range f.rotating {
		err = errors.Join(err, p.endRotation(ctx, st, secret, results))
	}
	return errors.Join(err, p.followKept(ctx, st, results), p.deleteDropped(ctx, st, func(n int) bool {
		existed := st.hadPassword(n) || len(results[n].Changes) > 0
		return existed && results[n].Outcome == protocol.ItemApplied
	}))
}

// deleteDropped deletes the generated Secrets of dropped accounts, so that a later account of the same name does not get
// their password. dropped takes an account's index. A Secret that another account uses stays.
func (p *pass) deleteDropped(ctx context.Context, st *step, dropped func(account int) bool) error {
	c := p.snapshot.cluster
	for _, absent := range st.absent {
		user := st.declaration.Accounts[absent.index].Name
		name := validate.AccountPassword(c.Name, user, nil).Name
		valid := len(validation.IsDNS1123Subdomain(name)) == 0
		if !valid || !dropped(absent.index) || name == absent.passwordSecret || p.snapshot.needsSecret(name) {
			continue
		}
		if err := p.deleteGenerated(ctx, name, user); err != nil {
			return err
		}
	}
	return nil
}

// deleteGenerated deletes a Secret if it was generated for this user.
func (p *pass) deleteGenerated(ctx context.Context, name, user string) error {
	c, secret := p.snapshot.cluster, &corev1.Secret{}
	err := p.live.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: name}, secret)
	if err == nil && string(secret.Data[api.SecretKeyUsername]) == user && generatedFor(c, user, secret) {
		err = p.client.Delete(ctx, secret, client.Preconditions{UID: &secret.UID})
	}
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("deleting Secret %s: %w", name, err)
	}
	return nil
}

// builtinSecret reports whether a Secret has the password of a built-in account.
func (s *snapshot) builtinSecret(name string) bool {
	c := s.cluster
	return slices.Contains([]string{c.RootSecretName(), c.AppSecretName(), c.ControlSecretName(), c.ReplicationSecretName()}, name)
}

// needsSecret reports whether a Secret has the password of a built-in account, or of a declared one that is present.
func (s *snapshot) needsSecret(name string) bool {
	return s.builtinSecret(name) || slices.ContainsFunc(s.subjects, func(sub *subject) bool {
		return slices.ContainsFunc(sub.passwords, func(p password) bool { return p.Name == name })
	})
}

// generatedFor reports whether a Secret was generated for a user of this Cluster, or of an earlier one with its name.
// An object must not use any other, because admission has not checked that its author may read it.
func generatedFor(c *api.Cluster, user string, secret *corev1.Secret) bool {
	owner := metav1.GetControllerOfNoCopy(secret)
	return (owner == nil || owner.UID == c.UID) && cmp.Or(string(secret.Data[api.SecretKeyUsername]), user) == user &&
		secret.Labels[api.LabelCluster] == c.Name && secret.Labels[objects.LabelManagedBy] == objects.ManagedBy
}

// refresh keeps the URIs and owners of a generated Secret up to date.
func (p *pass) refresh(ctx context.Context, st *step, ref password, secret *corev1.Secret) error {
	c := p.snapshot.cluster
	// withPasswords has checked an object's Secret. A role may also use one of the user's under the generated name.
	ours := st.object != nil || objects.BelongsTo(secret, c) || generatedFor(c, st.declaration.Accounts[0].Name, secret)
	if !ref.generated || !ours || secret.Immutable != nil && *secret.Immutable {
		return nil
	}
	before := secret.DeepCopy()
	if st.complete(c, secret); equality.Semantic.DeepEqual(before, secret) {
		return nil
	}
	if err := p.client.Patch(ctx, secret, optimisticPatch(before), client.FieldOwner(Manager)); err != nil {
		return fmt.Errorf("updating the URI in Secret %s: %w", secret.Name, err)
	}
	return nil
}

// complete sets the owners of one of a subject's generated Secrets, and the keys that follow from its password.
//
// The object is a second owner, so the Secret lasts until both it and the Cluster are deleted. Clients thus keep their
// password when a Cluster is replaced by its recovery, or an object by a renamed one. With retained volumes, it has no owner.
func (s *subject) complete(c *api.Cluster, secret *corev1.Secret) {
	account := s.declaration.Accounts[slices.IndexFunc(s.passwords, func(p password) bool { return p.generated && p.Name == secret.Name })]
	objects.SetRetention(c, secret)
	database := ""
	if s.object != nil {
		database = defaultSchema(s.declaration.Schema, account)
		owner := metav1.OwnerReference{APIVersion: api.GroupVersion.String(), Kind: s.kind, Name: s.name, UID: s.object.GetUID()}
		secret.OwnerReferences = slices.DeleteFunc(secret.OwnerReferences, func(r metav1.OwnerReference) bool { return r.UID == owner.UID })
		if !c.RetainsVolumes() {
			secret.OwnerReferences = append(secret.OwnerReferences, owner)
		}
	}
	maps.Copy(secret.Data, objects.AccountSecretData(c, account.Name, string(secret.Data[api.SecretKeyPassword]), database))
}

// defaultSchema is the database in an account's URIs: its Database's schema, or else the first that a grant names. It
// needs a grant, because the server otherwise refuses the login. own is nil for a DatabaseUser.
func defaultSchema(own *protocol.DeclaredSchema, account protocol.DeclaredAccount) (first string) {
	for _, g := range account.Grants {
		if strings.Contains(g.On, "%") {
			continue
		}
		on, _ := grants.ParseTarget(cmp.Or(g.On, "*.*")) // the subject is valid
		schema := strings.ReplaceAll(on.Schema, `\_`, "_")
		if own != nil && (g.On == "" || schema == own.Name) {
			return own.Name
		}
		first = cmp.Or(first, schema)
	}
	return first
}
