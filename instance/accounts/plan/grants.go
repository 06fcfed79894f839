package plan

import (
	"slices"

	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/mysql/grantsql"
	"cnmsql.co/operator/internal/text/shortlist"
)

// reset removes what the instance manager may not revoke by name. The wanted grants return in the same batch.
func (p planner) reset() []Step {
	if !p.held.Has(global, p.Dialect.Bypass) && (!p.Dialect.RevokesRolesByReset || len(p.have.Shown.Roles) == 0) {
		return nil
	}
	p.held = grants.Set{}
	return append(step("revoked all privileges and roles", grantsql.RevokeEverything(p.want.Name)), p.grant()...)
}

// grant precedes revoke, so that access continues while a privilege moves to another target.
func (p planner) grant() []Step {
	missing := p.want.Grants.Without(p.held)
	for _, name := range p.want.Grants[global] {
		if p.dynamic(name) && p.want.Grants.Has(global, grantsql.GrantOption) && !p.have.Shown.Grantable.Has(global, name) {
			missing.Add(global, name)
		}
	}
	var steps []Step
	for _, on := range missing.Targets() {
		steps = append(steps, p.grantOn(on, missing[on]))
	}
	return steps
}

func (p planner) dynamic(name string) bool {
	privilege, _ := p.Dialect.Privilege(name)
	return privilege.Dynamic
}

func (p planner) grantOn(on grantsql.Target, missing []string) Step {
	n, option := p.want.Name, p.want.Grants.Has(on, grantsql.GrantOption)
	// A replica of another version may lack some of the privileges by name, but it knows ALL.
	if !slices.ContainsFunc(p.all(on), func(name string) bool { return !p.want.Grants.Has(on, name) }) {
		return Step{Change: describe("granted", on, []string{grantsql.All}), SQL: []string{grantsql.Grant(n, on, []string{grantsql.All}, option)}}
	}
	s := Step{Change: describe("granted", on, missing), SQL: []string{grantsql.Grant(n, on, missing, option)}}
	if on.Level() == grantsql.Table && !slices.Contains(missing, grantsql.Create) {
		s.IfNoTable = []string{grantsql.Grant(n, on, append(slices.Clone(missing), grantsql.Create), option)}
		if !p.want.Grants.Has(on, grantsql.Create) {
			s.IfNoTable = append(s.IfNoTable, grantsql.Revoke(n, on, []string{grantsql.Create}))
		}
	}
	return s
}

// revokeColumns precedes revoke, which removes some column privileges as a side effect.
func (p planner) revokeColumns() []Step { return p.revokeSet("revoked", p.have.Shown.Columns) }

func (p planner) revoke() []Step {
	extra := p.held.Without(p.want.Grants)
	var steps []Step
	// REVOKE GRANT OPTION leaves a dynamic privilege in the server's memory twice, once with its grant option, and each
	// REVOKE removes one entry. So these are revoked twice, and the next round grants the declared ones again.
	if grantable := p.have.Shown.Grantable[global]; len(grantable) > 0 && !p.want.Grants.Has(global, grantsql.GrantOption) {
		revoke := grantsql.Revoke(p.want.Name, global, grantable)
		steps, extra = step(describe("revoked", global, grantable), revoke, revoke), extra.Without(p.have.Shown.Grantable)
	}
	steps = append(steps, p.revokeSet("revoked", extra)...)
	for _, role := range p.have.Shown.Roles {
		steps = append(steps, step("revoked the role "+role.SQL(), grantsql.RevokeRole(p.want.Name, role))...)
	}
	return steps
}

// restrict sets the partial revokes. A GRANT on the schema lifts one.
func (p planner) restrict() []Step {
	have := p.expand(p.have.Shown.Revokes, "")
	steps := p.revokeSet("excluded", p.want.Revokes.Without(have))
	lifted := have.Without(p.want.Revokes)
	for _, on := range lifted.Targets() {
		steps = append(steps, step(describe("stopped excluding", on, lifted[on]), grantsql.Grant(p.want.Name, on, lifted[on], false))...)
	}
	return steps
}

// revokeProxies is last, because the server allows it only to an account that may grant that proxy.
func (p planner) revokeProxies() []Step {
	var steps []Step
	for _, proxied := range p.have.Shown.Proxies {
		steps = append(steps, step("revoked PROXY on "+proxied.String(), grantsql.RevokeProxy(p.want.Name, proxied))...)
	}
	return steps
}

func (p planner) revokeSet(verb string, set grants.Set) []Step {
	var steps []Step
	for _, on := range set.Targets() {
		steps = append(steps, Step{Change: describe(verb, on, set[on]), SQL: revokes(p.want.Name, on, set[on])})
	}
	return steps
}

// revokes gives ALL a statement of its own, because it cannot be in a list.
func revokes(n grantsql.Name, on grantsql.Target, privileges []string) []string {
	var sql []string
	if named := slices.DeleteFunc(slices.Clone(privileges), func(name string) bool { return name == grantsql.All }); len(named) > 0 {
		sql = append(sql, grantsql.Revoke(n, on, named))
	}
	if slices.Contains(privileges, grantsql.All) {
		sql = append(sql, grantsql.Revoke(n, on, []string{grantsql.All}))
	}
	return sql
}

func describe(verb string, on grantsql.Target, privileges []string) string {
	const most = 8
	return verb + " " + shortlist.Join(privileges, most, ", ", ", and others") + " on " + on.String()
}
