package validate

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/mysql/reserved"
	"cnmsql.co/operator/internal/protocol"
)

var accountPath = field.NewPath("spec")

// Database returns what is wrong with a Database. c is its Cluster, or nil if that is unknown.
func Database(d *api.Database, c *api.Cluster) field.ErrorList {
	errs := clusterNamePath(d.Spec.Cluster.Name)
	rules := rulesOf(c)
	if err := grants.CheckSchema(d.SchemaName()); err != nil {
		// The default target of the grants is unusable, so their errors would only repeat this one.
		return append(errs, nameError(accountPath, d.Spec.Name, d.SchemaName(), err.Error()))
	}
	if reserved.RestoreDatabase(d.SchemaName()) {
		return append(errs, nameError(accountPath, d.Spec.Name, d.SchemaName(), "is reserved for the operator: use another name"))
	}
	rules.Schema = d.SchemaName()
	seen, secrets := map[string]bool{}, newSecretNames(d.Spec.Cluster.Name, c)
	for i, a := range AccountsOfDatabase(d).Accounts {
		at := location{account: accountPath.Child("users").Index(i), grants: "grants", name: a.Name}
		errs = append(errs, at.check(rules, a, c)...)
		errs = append(errs, at.password(a, d.Spec.Users[i].PasswordSecret)...)
		errs = append(errs, at.unique(a, seen)...)
		if d.Spec.Users[i].PasswordSecret == nil && len(errs) == 0 {
			errs = secrets.take(a, at.account)
		}
	}
	return errs
}

// DatabaseUser returns what is wrong with a DatabaseUser. c is its Cluster, or nil if that is unknown.
func DatabaseUser(u *api.DatabaseUser, c *api.Cluster) field.ErrorList {
	a, at := AccountOfUser(u).Accounts[0], location{account: accountPath, grants: "grants", name: u.Spec.Name}
	errs := append(clusterNamePath(u.Spec.Cluster.Name), at.check(rulesOf(c), a, c)...)
	if u.Spec.PasswordSecret == nil && len(errs) == 0 {
		return newSecretNames(u.Spec.Cluster.Name, c).take(a, accountPath)
	}
	return append(errs, at.password(a, u.Spec.PasswordSecret)...)
}

// Roles returns what is wrong with each entry of spec.managed.roles.
func Roles(c *api.Cluster) []field.ErrorList {
	rules := rulesOf(c)
	rules.Administrative = true
	roles, seen := c.ManagedRoles(), map[string]bool{}
	out := make([]field.ErrorList, len(roles))
	for i := range roles {
		r := &roles[i]
		a, at := AccountOfRole(c, r).Accounts[0], location{account: accountPath.Child("managed", "roles").Index(i), grants: "privileges", name: r.Name}
		out[i] = append(at.check(rules, a, c), at.unique(a, seen)...)
		switch {
		case r.PasswordSecret != nil:
			out[i] = append(out[i], at.password(a, r.PasswordSecret)...)
		case !a.Absent && len(out[i]) == 0:
			out[i] = generatedSecret(c, r.Name, c.RolePassword(r).Name, at.account)
		}
	}
	return out
}

func rulesOf(c *api.Cluster) grants.Rules {
	if c == nil {
		return grants.Rules{}
	}
	return grants.Rules{Flavor: flavor.Flavor(cmp.Or(c.Spec.Flavor, api.FlavorMySQL))}
}

func clusterNamePath(name string) field.ErrorList {
	if name == "" {
		return field.ErrorList{field.Required(accountPath.Child("cluster", "name"), "name a Cluster in this namespace")}
	}
	return nil
}

// nameError adds a remedy if the name is the default, which the user did not write in this field.
func nameError(parent *field.Path, written, name, message string) *field.Error {
	if written == "" && name != "" {
		message += "; it defaults to the object's name, so set spec.name"
	}
	return field.Invalid(parent.Child("name"), name, message)
}

// location is where an account is declared.
type location struct {
	account *field.Path
	// grants is the name of the field with the grants, and name the value of the name field.
	grants, name string
}

func (at location) check(rules grants.Rules, a protocol.DeclaredAccount, c *api.Cluster) field.ErrorList {
	errs := at.internalGrants(a)
	for _, p := range rules.Check(a) {
		switch p.Field {
		case "name":
			errs = append(errs, nameError(at.account, at.name, a.Name, p.Message))
		case "grants":
			errs = append(errs, field.Invalid(grantPath(at.account.Child(at.grants), p), p.Value, p.Message))
		case "revokes":
			errs = append(errs, field.Invalid(grantPath(at.account.Child("revokes"), p), p.Value, p.Message))
		case "limits":
			errs = append(errs, field.Invalid(at.account, p.Value, p.Message))
		default:
			errs = append(errs, field.Invalid(at.account.Child(p.Field), p.Value, p.Message))
		}
	}
	if c == nil {
		return errs
	}
	if app, _ := ApplicationAccount(c); app != "" && grants.AccountName(a.Name, a.Host) == grants.AccountName(app, "") {
		errs = append(errs, nameError(at.account, at.name, a.Name, fmt.Sprintf(
			"is the application account of Cluster %s, whose password is in Secret %s: use another name", c.Name, c.AppSecretName())))
	}
	return errs
}

// internalGrants refuses grants to change the working databases of Restores.
func (at location) internalGrants(a protocol.DeclaredAccount) (errs field.ErrorList) {
	for i, g := range a.Grants {
		on, err := grants.ParseTarget(g.On)
		if err == nil && reserved.WorkingDatabase(on.Schema) && slices.ContainsFunc(g.Privileges, func(p string) bool { return !strings.EqualFold(p, "SELECT") }) {
			errs = append(errs, field.Invalid(at.account.Child(at.grants).Index(i).Child("on"), g.On, "is a database of the operator: grant only SELECT"))
		}
	}
	return errs
}

func grantPath(list *field.Path, p grants.Problem) *field.Path {
	if p.Child == "" {
		return list
	}
	return list.Index(p.Index).Child(p.Child)
}

func (at location) password(a protocol.DeclaredAccount, ref *api.SecretKeySelector) field.ErrorList {
	path := at.account.Child("passwordSecret")
	if a.Absent || ref == nil {
		return nil
	}
	var errs field.ErrorList
	if len(validation.IsDNS1123Subdomain(ref.Name)) > 0 {
		errs = append(errs, field.Invalid(path.Child("name"), ref.Name, "is not a Secret name: use lower-case letters, digits, - and ."))
	}
	if len(validation.IsConfigMapKey(ref.Key)) > 0 {
		errs = append(errs, field.Invalid(path.Child("key"), ref.Key, "is not a Secret key: use letters, digits, -, _ and ."))
	}
	return errs
}

func (at location) unique(a protocol.DeclaredAccount, seen map[string]bool) field.ErrorList {
	name := grants.AccountName(a.Name, a.Host)
	if seen[name] {
		return field.ErrorList{field.Invalid(at.account.Child("name"), a.Name, "is listed twice with the same host: remove one entry")}
	}
	seen[name] = true
	return nil
}

// secretNames checks the names of one object's generated Secrets.
type secretNames struct {
	cluster *api.Cluster
	// users has the user name that each Secret is taken for.
	users map[string]string
}

func newSecretNames(cluster string, c *api.Cluster) secretNames {
	if c == nil {
		c = &api.Cluster{}
		c.Name = cluster
	}
	return secretNames{cluster: c, users: map[string]string{}}
}

func (s secretNames) take(a protocol.DeclaredAccount, path *field.Path) field.ErrorList {
	if a.Absent {
		return nil
	}
	name := AccountPassword(s.cluster.Name, a.Name, nil).Name
	if other, taken := s.users[name]; taken && other != a.Name {
		return field.ErrorList{field.Invalid(path.Child("name"), a.Name,
			fmt.Sprintf("would share the generated Secret %q with %s: set passwordSecret, or use another name", name, other))}
	}
	s.users[name] = a.Name
	return generatedSecret(s.cluster, a.Name, name, path)
}

// generatedSecret checks that the Secret for a user's generated password can have this name.
func generatedSecret(c *api.Cluster, user, name string, path *field.Path) field.ErrorList {
	var problem string
	switch {
	case len(validation.IsDNS1123Subdomain(name)) > 0:
		problem = "is not a valid Secret name: set passwordSecret, or use only lower-case letters, digits and - in the name"
	case operatorSecret(c, name):
		problem = "is reserved for the operator: set passwordSecret, or use another name"
	default:
		return nil
	}
	return field.ErrorList{field.Invalid(path.Child("name"), user, fmt.Sprintf("its password would be generated into Secret %q, which %s", name, problem))}
}

// operatorSecret reports whether the operator uses a Secret name for this Cluster, or may later.
func operatorSecret(c *api.Cluster, name string) bool {
	switch name {
	case c.Name + "-app", c.Name + "-root", c.AppSecretName(), c.RootSecretName(), c.ControlSecretName(), c.ReplicationSecretName(),
		c.CASecretName(), c.TrustSecretName(), c.StoreSecretName():
		return true
	}
	// Certificates end in -tls. The Secrets of instances and of the volume store start with a number.
	first, _, _ := strings.Cut(strings.TrimPrefix(name, c.Name+"-"), "-")
	return strings.HasSuffix(name, "-tls") || strings.Trim(first, "0123456789") == ""
}

// Introduced returns the errors of after that before did not have, wherever in a list they are. An update need not fix
// an object that was stored invalid, so that its reclaimPolicy can always be changed.
func Introduced(before, after field.ErrorList) field.ErrorList {
	identity := func(e *field.Error) string {
		return fmt.Sprint(listIndex.ReplaceAllString(e.Field, ""), e.BadValue, e.Detail)
	}
	known := map[string]int{}
	for _, e := range before {
		known[identity(e)]++
	}
	var errs field.ErrorList
	for _, e := range after {
		if known[identity(e)]--; known[identity(e)] < 0 {
			errs = append(errs, e)
		}
	}
	return errs
}

var listIndex = regexp.MustCompile(`\[\d+\]`)
