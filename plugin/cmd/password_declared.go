package cmd

import (
	"context"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/webhooks/validate"
)

// declaredPassword is the password of an account of a Database or DatabaseUser.
type declaredPassword struct {
	declaration
	secret    api.SecretKeySelector
	generated bool
	// version returns the resourceVersion of the applied Secret from the object's status.
	version func() string
}

// findDeclaredPassword takes name or name@host. It only finds a generated password that has been applied: the Secret
// that any other declaration names may be another account's.
func findDeclaredPassword(ctx context.Context, r *request, c *api.Cluster, account string) (*declaredPassword, error) {
	all, err := declaredPasswords(ctx, r, c)
	if err != nil {
		return nil, err
	}
	name, host, _ := strings.Cut(account, "@")
	err = fmt.Errorf("there is no account %q: specify root, app, control, replication, one of kubectl cnmsql user list %s, "+
		"or an account of a Database or DatabaseUser", account, c.Name)
	for _, p := range all[grants.AccountName(name, host)] {
		applied := meta.FindStatusCondition(p.status.Conditions, api.ConditionApplied)
		switch {
		case p.generated && applied != nil && applied.Reason == api.ReasonSecretMissing:
			err = fmt.Errorf("%s has no Secret to rotate: %s", p, applied.Message)
		case !p.generated:
			err = fmt.Errorf("%s sets passwordSecret: change the key %s of the Secret %s where you manage it", p, p.secret.Key, p.secret.Name)
		case p.version() == "" && applied != nil && applied.Reason == api.ReasonApplied:
			err = fmt.Errorf("%s has no Secret to rotate, because the account has kept its own password or is absent: set passwordSecret", p)
		case p.version() == "":
			_, how := appliedState(p.status, p.object.GetGeneration())
			err = fmt.Errorf("%s has no password to rotate yet: %s", p, how)
		default:
			return p, nil
		}
	}
	return nil, err
}

// declaredPasswords lists a Cluster's declarations by name@host.
func declaredPasswords(ctx context.Context, r *request, c *api.Cluster) (map[string][]*declaredPassword, error) {
	users, err := databaseUserKind.list(ctx, r, c)
	if err != nil {
		return nil, err
	}
	databases, err := databaseKind.list(ctx, r, c)
	if err != nil {
		return nil, err
	}
	all := map[string][]*declaredPassword{}
	for _, u := range users {
		name := grants.AccountName(u.UserName(), u.Spec.Host)
		all[name] = append(all[name], &declaredPassword{
			declaration: ofDatabaseUser(u), secret: validate.AccountPassword(c.Name, u.UserName(), u.Spec.PasswordSecret),
			generated: u.Spec.PasswordSecret == nil, version: func() string { return u.Status.PasswordSecretResourceVersion },
		})
	}
	for _, d := range databases {
		for _, u := range d.Spec.Users {
			name := grants.AccountName(u.Name, u.Host)
			all[name] = append(all[name], &declaredPassword{
				declaration: ofDatabase(d), secret: validate.AccountPassword(c.Name, u.Name, u.PasswordSecret),
				generated: u.PasswordSecret == nil, version: func() string { return d.Status.PasswordStatus[name] },
			})
		}
	}
	return all, nil
}

// look reports whether this version of the Secret has been applied.
func (p *declaredPassword) look(ctx context.Context, r *request, version string) (done bool, how string, err error) {
	if err := r.reread(ctx, p.declaration); err != nil {
		return false, "", err
	}
	if applied, how := appliedState(p.status, p.object.GetGeneration()); !applied {
		return false, how, nil
	}
	if p.version() != version {
		return false, rotationPending, nil
	}
	return true, rotationDone, nil
}
