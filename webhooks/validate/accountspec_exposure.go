package validate

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/protocol"
)

// Exposure is what is risky about valid grants. Only admission reads it, so stored objects are still applied.
type Exposure struct {
	// Implicit are the grants that would apply to *.* because they lack a target. Admission refuses to introduce one.
	Implicit field.ErrorList
	// Warnings describe the targets that include the password hashes.
	Warnings []string
}

// UserExposure returns the Exposure of a DatabaseUser.
func UserExposure(u *api.DatabaseUser) (e Exposure) {
	e.add(accountPath.Child("grants"), AccountOfUser(u).Accounts[0], false)
	return e
}

// DatabaseExposure returns the Exposure of a Database's users.
func DatabaseExposure(d *api.Database) (e Exposure) {
	for i, a := range AccountsOfDatabase(d).Accounts {
		e.add(accountPath.Child("users").Index(i).Child("grants"), a, true)
	}
	return e
}

// RolesExposure returns the Exposure of spec.managed.roles.
func RolesExposure(c *api.Cluster) (e Exposure) {
	for i, r := range c.ManagedRoles() {
		e.add(accountPath.Child("managed", "roles").Index(i).Child("privileges"), AccountOfRole(c, &r).Accounts[0], false)
	}
	return e
}

func (e *Exposure) add(list *field.Path, a protocol.DeclaredAccount, hasDefaultTarget bool) {
	if a.Absent {
		return
	}
	for i, g := range a.Grants {
		path := list.Index(i).Child("on")
		switch {
		case g.On == "" && !hasDefaultTarget:
			// The value tells this grant from the others, so that a stored one does not excuse a new one.
			err := field.Required(path, `name the target, as in "on": "app.*". Write "on": "*.*" for the whole server, `+
				"where SELECT also reads every account's password hash")
			err.BadValue = fmt.Sprint(grants.AccountName(a.Name, a.Host), g.Privileges)
			e.Implicit = append(e.Implicit, err)
		case grants.ExposesHashes(g) && !slices.ContainsFunc(a.Revokes, hidesHashes):
			e.Warnings = append(e.Warnings, fmt.Sprintf("%s: %s includes the schema mysql, so %s can read every account's password hash. "+
				`Unless it copies the whole server, name each schema, as in "on": "app.*"`, path, g.On, a.Name))
		}
	}
}

// hidesHashes reports whether a partial revoke keeps an account from reading the schema mysql.
func hidesHashes(revoke protocol.DeclaredGrant) bool {
	on, err := grants.ParseTarget(revoke.On)
	return err == nil && on.Schema == "mysql" && grants.Reads(revoke.Privileges)
}
