package plan

import (
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/mysql/grantsql"
)

// Literal reports whether grants name a schema without escapes. That spelling gives access whatever partial_revokes
// is, so it is also used while the instances of a Cluster are about to turn it on.
func (s Server) Literal() bool { return s.PartialRevokes || s.PartialRevokesWanted }

// spell returns a declared schema name as a grant needs it. Where that is a pattern, an unescaped _ in shop_1 would
// also grant on shopX1.
func (s Server) spell(schema string) string {
	literal := s.PartialRevokes || s.PartialRevokesWanted && !grants.IsPattern(schema)
	if literal && (!s.Changing() || !s.matchesAnother(schema)) {
		return schema
	}
	return strings.ReplaceAll(schema, "_", `\_`)
}

// Changing reports whether the instances may differ in partial_revokes.
func (s Server) Changing() bool {
	return s.PartialRevokesWanted && !s.PartialRevokes || s.PartialRevokesEnding && s.PartialRevokes
}

// matchesAnother reports whether a name, read as a pattern, would give access to another schema. Its grants then keep
// their escapes while Changing, at the price of giving no access on the instances that have partial_revokes.
func (s Server) matchesAnother(schema string) bool {
	return slices.ContainsFunc(s.Schemas, func(other string) bool {
		// The server matches bytes.
		return other != schema && slices.EqualFunc([]byte(schema), []byte(other), func(a, b byte) bool { return a == b || a == '_' })
	})
}

// Respelled returns the spelling that a stored grant on one schema needs now, or false if it needs no other. Patterns
// are left alone.
func (s Server) Respelled(stored string) (string, bool) {
	name := strings.ReplaceAll(stored, `\_`, "_")
	mixed := name != stored && strings.Count(stored, "_") != strings.Count(stored, `\_`)
	if mixed || strings.ContainsAny(name, `%\`) {
		return "", false
	}
	return s.spell(name), s.spell(name) != stored
}

// MoveGrants returns the next step that moves an account's privileges from one spelling of a schema to another. It
// grants before it revokes.
func (s Server) MoveGrants(n grantsql.Name, shown grants.Shown, from, to string) []Step {
	source, target := grantsql.Target{Schema: from}, grantsql.Target{Schema: to}
	p := planner{Server: s, want: Want{Name: n, Grants: grants.Set{}}, held: s.expand(shown.Grants, "")}
	p.want.Grants.Add(target, p.held[source]...)
	if steps := p.grant(); len(steps) > 0 || len(p.held[source]) == 0 {
		return steps
	}
	return p.revokeSet("revoked", grants.Set{source: p.held[source]})
}
