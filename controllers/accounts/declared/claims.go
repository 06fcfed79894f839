package declared

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/protocol"
)

// byAge orders subjects from the oldest. A role has no creation time. It is older than every object once it has been
// applied, and younger until then, so neither takes an account from the other.
func byAge(a, b *subject) int {
	if order := cmp.Compare(a.era(), b.era()); order != 0 || a.object == nil {
		return order
	}
	return cmp.Or(
		a.object.GetCreationTimestamp().Compare(b.object.GetCreationTimestamp().Time),
		cmp.Compare(a.standing(), b.standing()), cmp.Compare(a.kind, b.kind), cmp.Compare(a.name, b.name),
	)
}

func (s *subject) era() int {
	switch {
	case s.object != nil:
		return 1
	case len(s.stored.versions) > 0, s.stored.keepsPassword:
		return 0
	}
	return 2
}

// standing breaks a tie of creation times, which count whole seconds, in favour of the object that already won.
func (s *subject) standing() int {
	switch s.stored.reason {
	case api.ReasonDuplicate:
		return 2
	case "":
		return 1
	}
	return 0
}

// claim is a name that only one subject may declare.
type claim struct{ kind, name string }

func (s *snapshot) claims(of *subject) []claim {
	var out []claim
	if schema := of.declaration.Schema; schema != nil {
		out = append(out, s.schemaClaim(schema.Name))
	}
	for n := range of.declaration.Accounts {
		out = append(out, claim{"account", of.account(n)})
	}
	return out
}

func (s *snapshot) schemaClaim(name string) claim {
	if s.foldSchemas {
		name = strings.ToLower(name)
	}
	return claim{"schema", name}
}

// duplicates explains, for each subject that declares a name of an older one, why it is not applied. An older subject
// keeps its names while it is invalid or fails.
func (s *snapshot) duplicates() map[id]string {
	holders, out := map[claim]string{}, map[id]string{}
	if s.application != "" {
		holders[claim{"account", grants.AccountName(s.application, "")}] = "spec.bootstrap of Cluster " + s.cluster.Name
	}
	oldestFirst := slices.SortedStableFunc(slices.Values(s.subjects), byAge)
	for _, sub := range oldestFirst {
		for _, c := range s.claims(sub) {
			holder, taken := holders[c]
			switch {
			case !taken:
				holders[c] = sub.String()
			case holder != sub.String() && out[sub.id] == "":
				out[sub.id] = fmt.Sprintf("the %s %s is already declared by %s: remove one of the two, or use another name", c.kind, c.name, holder)
			}
		}
	}
	shared := sharedSecrets(oldestFirst)
	maps.Copy(shared, out)
	return shared
}

// sharedSecrets is like duplicates, for generated Secrets. Two subjects would overwrite each other's URIs. Roles of one
// name do share a Secret, because theirs are equal.
func sharedSecrets(oldestFirst []*subject) map[id]string {
	holders, out := map[string]*subject{}, map[id]string{}
	for _, sub := range oldestFirst {
		for _, name := range sub.generatedSecrets() {
			switch holder := holders[name]; {
			case holder == nil:
				holders[name] = sub
			case holder.kind != kindRole || sub.kind != kindRole:
				out[sub.id] = fmt.Sprintf("Secret %s is already generated for %s: set passwordSecret, or use another name", name, holder)
			}
		}
	}
	return out
}

// heir is another Database that still wants a deleted Database's schema, or nil. Dropping the schema would destroy the
// data of a Database that was only renamed.
func (s *snapshot) heir(deleted *subject) *subject {
	schema := deleted.declaration.Schema
	if schema == nil {
		return nil
	}
	for _, other := range s.subjects {
		if theirs := other.declaration.Schema; theirs != nil && !theirs.Absent && s.schemaClaim(theirs.Name) == s.schemaClaim(schema.Name) {
			return other
		}
	}
	return nil
}

// mayDropOthers reports whether a request drops a schema that another Database spells in another case, while the primary
// has not yet reported whether case matters.
func (s *snapshot) mayDropOthers(request protocol.Declaration) bool {
	schema := request.Schema
	return schema != nil && schema.Absent && s.primary.Settings == nil && slices.ContainsFunc(s.subjects, func(other *subject) bool {
		theirs := other.declaration.Schema
		return theirs != nil && !theirs.Absent && theirs.Name != schema.Name && strings.EqualFold(theirs.Name, schema.Name)
	})
}

// declarers returns the subjects that want each account to exist, by name@host.
func declarers(subjects []*subject) map[string][]*subject {
	out := map[string][]*subject{}
	for _, sub := range subjects {
		for n, account := range sub.declaration.Accounts {
			if !account.Absent {
				out[sub.account(n)] = append(out[sub.account(n)], sub)
			}
		}
	}
	return out
}

// rivals returns the other objects that want one of a subject's accounts, in a fixed order. An account that one of them
// owns is not taken from it.
func (s *snapshot) rivals(sub *subject) []protocol.Owner {
	var out []protocol.Owner
	for n := range sub.declaration.Accounts {
		for _, other := range s.declarers[sub.account(n)] {
			if other != sub {
				out = append(out, other.declaration.Owner)
			}
		}
	}
	slices.SortFunc(out, func(a, b protocol.Owner) int { return cmp.Compare(a.String(), b.String()) })
	return slices.Compact(out)
}

// unwanted returns the accounts of a deleted object that no other one wants. The others are inherited, so that their
// clients can keep logging in.
func (s *snapshot) unwanted(deleted *subject) []protocol.DeclaredAccount {
	// An heir that cannot be applied would leave the deleted object's password valid.
	ready := func(heir *subject) bool {
		return len(heir.invalid) == 0 && !slices.Contains(slices.Collect(maps.Values(s.versions(heir))), "")
	}
	return slices.DeleteFunc(slices.Clone(deleted.declaration.Accounts), func(a protocol.DeclaredAccount) bool {
		return s.primary != nil && slices.ContainsFunc(s.declarers[grants.AccountName(a.Name, a.Host)], ready)
	})
}
