package declared

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/webhooks/validate"
)

const kindRole = "managed role"

// id identifies a subject within its Cluster.
type id struct{ kind, name string }

func (i id) String() string { return i.kind + " " + i.name }

// subject is a Database, a DatabaseUser or a managed role.
type subject struct {
	id
	// object is nil for a role.
	object client.Object
	// declaration has no passwords. passwords selects one for each of its accounts, and is zero for an absent account
	// and for one that keeps its password.
	declaration         protocol.Declaration
	passwords           []password
	absent              []absentAccount
	invalid             field.ErrorList
	drift, dropOnDelete bool
	stored              stored
}

// password is where an account's password is.
type password struct {
	api.SecretKeySelector
	// generated is set if the operator creates the Secret.
	generated bool
}

// absentAccount is an account that a subject declares absent.
type absentAccount struct {
	// index is its position in the declaration.
	index int
	// passwordSecret is the Secret that the spec names, if any. It is never deleted.
	passwordSecret string
}

// stored is what the status records about a subject.
type stored struct {
	// applied is set if the present spec was applied. reason is that of the condition, for any generation.
	applied bool
	reason  string
	// versions has the resourceVersion of each account's applied Secret, by name@host.
	versions map[string]string
	// keepsPassword is set if one of the accounts has kept its password, and so has no Secret.
	keepsPassword bool
}

func (s *subject) deleting() bool { return s.object != nil && s.object.GetDeletionTimestamp() != nil }

func (s *subject) finalized() bool {
	return s.object != nil && slices.Contains(s.object.GetFinalizers(), api.FinalizerDrop)
}

// account is the name@host of the declaration's nth account.
func (s *subject) account(n int) string {
	return grants.AccountName(s.declaration.Accounts[n].Name, s.declaration.Accounts[n].Host)
}

// hadPassword reports whether the status records a password for the declaration's nth account.
func (s *subject) hadPassword(n int) bool { return s.stored.versions[s.account(n)] != "" }

func (s *subject) addPassword(ref api.SecretKeySelector, generated bool) {
	p := password{ref, generated}
	if s.declaration.Accounts[len(s.passwords)].Absent {
		a := absentAccount{index: len(s.passwords)}
		if !generated {
			a.passwordSecret = ref.Name
		}
		s.absent, p = append(s.absent, a), password{}
	}
	s.passwords = append(s.passwords, p)
}

// generatedSecrets names the Secrets that the operator creates for a subject.
func (s *subject) generatedSecrets() (names []string) {
	for _, p := range s.passwords {
		if p.generated && !slices.Contains(names, p.Name) {
			names = append(names, p.Name)
		}
	}
	return names
}

// databaseSubject turns a deleted Database into one that declares its names absent. c may be nil.
func databaseSubject(d *api.Database, c *api.Cluster) *subject {
	s := objectSubject(protocol.OwnerDatabase, d, &d.Status.AppliedStatus, d.Spec.DriftDetection, d.Spec.ReclaimPolicy)
	if s.deleting() {
		d = d.DeepCopy()
		d.Spec.Ensure, d.Annotations = api.EnsureAbsent, nil // it drops only the accounts that it owns
	}
	s.declaration, s.invalid, s.stored.versions = validate.AccountsOfDatabase(d), validate.Database(d, c), d.Status.PasswordStatus
	for _, u := range d.Spec.Users {
		s.addPassword(validate.AccountPassword(d.Spec.Cluster.Name, u.Name, u.PasswordSecret), u.PasswordSecret == nil)
	}
	return s
}

// userSubject is databaseSubject for a DatabaseUser.
func userSubject(u *api.DatabaseUser, c *api.Cluster) *subject {
	s := objectSubject(protocol.OwnerDatabaseUser, u, &u.Status.AppliedStatus, u.Spec.DriftDetection, u.Spec.ReclaimPolicy)
	if s.deleting() {
		u = u.DeepCopy()
		u.Spec.Ensure, u.Annotations = api.EnsureAbsent, nil
	}
	s.declaration, s.invalid = validate.AccountOfUser(u), validate.DatabaseUser(u, c)
	s.addPassword(validate.AccountPassword(u.Spec.Cluster.Name, u.UserName(), u.Spec.PasswordSecret), u.Spec.PasswordSecret == nil)
	if v := u.Status.PasswordSecretResourceVersion; v != "" {
		s.stored.versions = map[string]string{s.account(0): v}
	}
	return s
}

func objectSubject(kind string, o client.Object, status *api.AppliedStatus, drift *bool, policy api.DropPolicy) *subject {
	s := &subject{id: id{kind, o.GetName()}, object: o, drift: drift == nil || *drift, dropOnDelete: policy == api.DropPolicyDelete}
	if c := meta.FindStatusCondition(status.Conditions, api.ConditionApplied); c != nil {
		s.stored.reason = c.Reason
		s.stored.applied = c.Reason == api.ReasonApplied && c.ObservedGeneration == o.GetGeneration() && !s.deleting()
	}
	return s
}

func roleSubjects(c *api.Cluster) []*subject {
	status := cmp.Or(c.Status.ManagedRolesStatus, &api.ManagedRolesStatus{})
	roles, invalid := c.ManagedRoles(), validate.Roles(c)
	var out []*subject
	byKey := map[string]*subject{}
	for i := range roles {
		r, key := &roles[i], roles[i].StatusKey()
		if first := byKey[key]; first != nil { // listed twice; both entries share one status
			first.invalid = append(first.invalid, invalid[i]...)
			continue
		}
		s := &subject{id: id{kindRole, key}, declaration: validate.AccountOfRole(c, r), invalid: invalid[i], drift: true}
		s.addPassword(c.RolePassword(r), r.PasswordSecret == nil)
		s.stored.applied = status.ObservedGeneration == c.Generation && slices.Contains(status.ByStatus[api.RolesReconciled], key)
		if p, ok := status.PasswordStatus[key]; ok {
			s.stored.versions = map[string]string{s.account(0): p.SecretResourceVersion}
		}
		byKey[key] = s
		out = append(out, s)
	}
	return out
}
