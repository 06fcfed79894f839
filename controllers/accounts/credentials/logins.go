package credentials

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/requests"
)

// Login is the content of the Secret of one built-in account.
type Login struct {
	// Account is root, app, replication or control, and Secret the name of its Secret.
	Account, Secret string
	// Usable is false if CredentialsReady names a problem with the Secret. The values are then empty.
	Usable                          bool
	User, Password, ResourceVersion string
	// Generated reports whether the operator created the Secret for this Cluster, not for an earlier one of its name.
	Generated bool
	// Regenerated reports whether the Secret replaces a deleted one whose password was not known.
	Regenerated bool
	// Pending is true if the Secret is not usable yet, and the operator is about to create or complete it.
	Pending bool
	// Rotating is true until the operator has confirmed or undone a rotation by the plugin.
	Rotating bool
}

// Logins reads the Secrets of a Cluster's built-in accounts. The Cluster must have its defaults.
func Logins(ctx context.Context, live client.Reader, c *api.Cluster) ([]Login, error) {
	seen, err := observe(ctx, live, c)
	if err != nil {
		return nil, err
	}
	var logins []Login
	for i, a := range accounts(c) {
		f := seen[i]
		if a.optional && !f.exists() {
			continue
		}
		if !usable(a, f) {
			var p plan
			p.account(a, f, c.Established())
			logins = append(logins, Login{Account: a.name, Secret: a.secret, Pending: len(p.steps) > 0})
			continue
		}
		logins = append(logins, Login{
			Account: a.name, Secret: a.secret, Usable: true,
			User: a.user(f), Password: f.value(api.SecretKeyPassword), ResourceVersion: f.secret.ResourceVersion,
			Generated:   a.field == "" && objects.BelongsTo(f.secret, c) && !f.secret.CreationTimestamp.Before(&c.CreationTimestamp),
			Rotating:    objects.BelongsTo(f.secret, c) && requests.PendingRotation(f.secret),
			Regenerated: f.secret.Annotations[annotationRegenerated] != "",
		})
	}
	return logins, nil
}

func usable(a account, f found) bool {
	return !f.taken && a.user(f) != "" && f.value(api.SecretKeyPassword) != "" && len(faults(a, f)) == 0
}

// user returns the user name of an account, given its Secret.
func (a account) user(f found) string {
	if a.anonymous {
		return a.username
	}
	return f.value(api.SecretKeyUsername)
}
