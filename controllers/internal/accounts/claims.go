package accounts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/grants"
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
	case len(s.stored.versions) > 0:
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
	for _, sub := range slices.SortedStableFunc(slices.Values(s.subjects), byAge) {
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
