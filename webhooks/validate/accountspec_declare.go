package validate

import (
	"cmp"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// AccountsOfDatabase returns a Database's declaration, without passwords.
func AccountsOfDatabase(d *api.Database) protocol.Declaration {
	out := protocol.Declaration{
		Owner: protocol.Owner{Kind: protocol.OwnerDatabase, Name: d.Name},
		Adopt: d.Annotations[api.AnnotationAdopt] == "true",
		Schema: &protocol.DeclaredSchema{
			Name: d.SchemaName(), Absent: d.Spec.Ensure == api.EnsureAbsent, CharacterSet: d.Spec.CharacterSet, Collation: d.Spec.Collation,
		},
	}
	for _, u := range d.Spec.Users {
		// An account would otherwise keep its grants for a later schema of that name.
		absent := u.Ensure == api.EnsureAbsent || out.Schema.Absent
		out.Accounts = append(out.Accounts, protocol.DeclaredAccount{Name: u.Name, Host: u.Host, Absent: absent, Grants: declareGrants(u.Grants)})
	}
	return out
}

// AccountOfUser returns a DatabaseUser's declaration, without the password.
func AccountOfUser(u *api.DatabaseUser) protocol.Declaration {
	a := declareAccount(u.UserName(), &u.Spec.AccountOptions, u.Spec.Grants)
	a.Comment, a.Revokes = u.Spec.Comment, declareGrants(u.Spec.Revokes)
	return protocol.Declaration{
		Owner:    protocol.Owner{Kind: protocol.OwnerDatabaseUser, Name: u.Name},
		Adopt:    u.Annotations[api.AnnotationAdopt] == "true",
		Accounts: []protocol.DeclaredAccount{a},
	}
}

// AccountOfRole returns a managed role's declaration, without the password. A role takes over an existing account.
func AccountOfRole(c *api.Cluster, r *api.ManagedRole) protocol.Declaration {
	return protocol.Declaration{
		Owner:    protocol.Owner{Kind: protocol.OwnerCluster, Name: c.Name},
		Adopt:    true,
		Accounts: []protocol.DeclaredAccount{declareAccount(r.Name, &r.AccountOptions, r.Privileges)},
	}
}

// AccountPassword selects the password of an account of a Database or DatabaseUser: own, or if that is nil the one in the
// generated Secret <cluster>-<user>, in lower case and with - for _.
func AccountPassword(cluster, user string, own *api.SecretKeySelector) api.SecretKeySelector {
	if own != nil {
		return *own
	}
	return api.SecretKeySelector{Name: cluster + "-" + strings.ToLower(strings.ReplaceAll(user, "_", "-")), Key: api.SecretKeyPassword}
}

func declareAccount(name string, o *api.AccountOptions, grants []api.Grant) protocol.DeclaredAccount {
	return protocol.DeclaredAccount{
		Name: name, Host: o.Host, Absent: o.Ensure == api.EnsureAbsent, Superuser: o.Superuser,
		RequireTLS: string(o.RequireTLS), Grants: declareGrants(grants),
		Limits: protocol.AccountLimits{
			UserConnections: int64(o.MaxUserConnections), QueriesPerHour: int64(o.MaxQueriesPerHour),
			UpdatesPerHour: int64(o.MaxUpdatesPerHour), ConnectionsPerHour: int64(o.MaxConnectionsPerHour),
		},
	}
}

func declareGrants(grants []api.Grant) []protocol.DeclaredGrant {
	var out []protocol.DeclaredGrant
	for _, g := range grants {
		out = append(out, protocol.DeclaredGrant{Privileges: g.Privileges, On: g.Target()})
	}
	return out
}

// ApplicationAccount returns the name of the account that spec.bootstrap declares, or else the Secret that has the name if it
// exists. Both are empty if the Cluster has no such account, as after a recovery without a Secret.
func ApplicationAccount(c *api.Cluster) (name, secret string) {
	if r := c.Recovery(); r != nil {
		if r.Secret == nil || r.Secret.Name == "" {
			return "", ""
		}
		return nameOrSecret(r.Owner, r.Secret.Name)
	}
	initdb := &api.InitDBConfiguration{}
	if b := c.Spec.Bootstrap; b != nil && b.InitDB != nil {
		initdb = b.InitDB
	}
	switch {
	case initdb.Secret != nil && initdb.Secret.Name != "":
		return nameOrSecret(initdb.Owner, initdb.Secret.Name)
	case c.Status.RecoveredExplicitly(): // defaulting adds initdb once bootstrap.recovery is removed
		return "", ""
	case c.Status.Replica != nil, c.Spec.WantsReplica() && !c.Established(), c.ImportsAccounts(): // a copy has no generated Secret
		return "", c.AppSecretName()
	}
	return cmp.Or(initdb.Owner, initdb.Database, api.DefaultDatabase), ""
}

func nameOrSecret(owner, secretName string) (name, secret string) {
	if owner != "" {
		return owner, ""
	}
	return "", secretName
}
