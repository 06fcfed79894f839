package grants

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/grantsql"
	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/protocol"
)

// Rules are what an account's declaration may contain.
type Rules struct {
	// Flavor is the Cluster's. If it is empty, a declaration is valid if some flavor accepts it.
	Flavor flavor.Flavor
	// Administrative allows ALL on *.* and the privileges that control the server. It is for managed roles.
	Administrative bool
	// Internal allows reserved user names and any grant on a system schema, but no pattern.
	// It is for the instance manager's own accounts.
	Internal bool
	// Schema is the default target. Empty means *.*.
	Schema string
}

// Problem is one fault in a declaration.
type Problem struct {
	// Field is name, host, requireTLS, limits, comment, superuser, grants or revokes.
	Field string
	// For grants and revokes, Index is the position in the list and Child is on or privileges.
	Index int
	Child string
	// Value is the faulty text, and Message a predicate about it.
	Value, Message string
}

func (p Problem) Error() string {
	path := p.Field
	if p.Child != "" {
		path = fmt.Sprintf("%s[%d].%s", p.Field, p.Index, p.Child)
	}
	return fmt.Sprintf("%s: %.100q %s", path, p.Value, p.Message)
}

// Declared are an account's parsed grants and partial revokes. ALL is not expanded. In a schema name, % is
// a wildcard and _ is not.
type Declared struct{ Grants, Revokes Set }

// Check returns the faults of a declaration. It does not look at the password.
func (r Rules) Check(a protocol.DeclaredAccount) []Problem {
	_, problems := r.Parse(a)
	return problems
}

// Parse is Check, and also returns the grants if there is no fault.
func (r Rules) Parse(a protocol.DeclaredAccount) (Declared, []Problem) {
	dialects := grantsql.Dialects()
	if d := grantsql.For(r.Flavor); d != nil && r.Flavor != "" {
		dialects = []*grantsql.Dialect{d}
	}
	var fewest []Problem
	for _, d := range dialects {
		p := parser{Rules: r, d: d, Declared: Declared{Set{}, Set{}}}
		if p.account(a); len(p.problems) == 0 {
			return p.Declared, nil
		}
		if fewest == nil || len(p.problems) < len(fewest) {
			fewest = p.problems
		}
	}
	return Declared{}, fewest
}

// ExposesHashes reports whether a grant with an explicit target lets an account read the password hashes of all accounts,
// although it does not name the schema mysql.
func ExposesHashes(g protocol.DeclaredGrant) bool {
	on, err := parseGrantTarget(g.On)
	wide := on.Level() == grantsql.Global || (IsPattern(on.Schema) && Covers(on.Schema, "mysql"))
	return err == nil && wide && Reads(g.Privileges)
}

// Reads reports whether privileges, as a user wrote them, include SELECT.
func Reads(privileges []string) bool {
	return slices.ContainsFunc(privileges, func(text string) bool {
		p, _ := grantsql.For(flavor.MySQL).Privilege(text)
		return p.Name == "SELECT" || p.Name == grantsql.All
	})
}

// ParseTarget parses *.*, schema.* or schema.table. Names may be in backticks.
func ParseTarget(text string) (grantsql.Target, error) {
	r := sqltoken.Mode{}.Reader(text)
	t, ok := TakeTarget(r)
	if !ok || !r.Done() || r.AfterComment {
		return t, errors.New("must be *.*, schema.* or schema.table: put a name with other characters than letters, digits, _ and $ in backticks")
	}
	if t.Level() >= grantsql.Schema {
		if err := checkSchemaName(t.Schema); err != nil {
			return t, fmt.Errorf("has a schema name that %w", err)
		}
	}
	if t.Level() == grantsql.Table {
		if err := checkName(t.Object, maxIdentifier); err != nil {
			return t, fmt.Errorf("has a table name that %w", err)
		}
	}
	return t, nil
}

// parser parses one declaration for one flavor.
type parser struct {
	Rules
	Declared
	d        *grantsql.Dialect
	problems []Problem
}

// report records err, unless it is nil.
func (p *parser) report(at Problem, value string, err error) bool {
	if err != nil {
		at.Value, at.Message = value, err.Error()
		p.problems = append(p.problems, at)
	}
	return err != nil
}

func (p *parser) account(a protocol.DeclaredAccount) {
	if !p.Internal {
		p.report(Problem{Field: "name"}, a.Name, CheckUser(a.Name))
	}
	p.report(Problem{Field: "host"}, a.Host, CheckHost(a.Host))
	if a.Absent {
		return
	}
	p.report(Problem{Field: "comment"}, a.Comment, CheckComment(a.Comment))
	if !slices.Contains([]string{"", "none", "ssl", "x509"}, a.RequireTLS) {
		p.report(Problem{Field: "requireTLS"}, a.RequireTLS, errors.New("must be none, ssl or x509"))
	}
	for _, n := range []int64{a.Limits.UserConnections, a.Limits.QueriesPerHour, a.Limits.UpdatesPerHour, a.Limits.ConnectionsPerHour} {
		if n < 0 || n > math.MaxInt32 {
			p.report(Problem{Field: "limits"}, fmt.Sprint(n), fmt.Errorf("must be between 0 and %d", math.MaxInt32))
		}
	}
	if a.Superuser {
		p.Grants.Add(grantsql.Target{}, grantsql.All, grantsql.GrantOption)
		if len(a.Grants) > 0 {
			p.report(Problem{Field: "superuser"}, "true", errors.New("already has every privilege: remove it or the other grants"))
		}
	}
	for i, g := range a.Grants {
		on, err := p.grantTarget(g.On)
		p.list(Problem{Field: "grants", Index: i}, g, err, func(privilege grantsql.Privilege) error { return p.grant(privilege, on) })
	}
	for i, g := range a.Grants {
		if on, err := p.grantTarget(g.On); err == nil && p.report(Problem{Field: "grants", Index: i, Child: "on"}, g.On, p.Grants.checkOverlap(on)) {
			break
		}
	}
	for i, g := range a.Revokes {
		on, err := p.revokeTarget(g.On)
		p.list(Problem{Field: "revokes", Index: i}, g, err, func(privilege grantsql.Privilege) error { return p.revoke(privilege, on) })
	}
}

// list passes each privilege of a grant to add, unless its target is faulty.
func (p *parser) list(at Problem, g protocol.DeclaredGrant, targetErr error, add func(grantsql.Privilege) error) {
	if at.Child = "on"; p.report(at, g.On, targetErr) {
		return
	}
	if at.Child = "privileges"; len(g.Privileges) == 0 {
		p.report(at, "", errors.New("must name at least one privilege"))
	}
	for _, text := range g.Privileges {
		if privilege, known := p.d.Privilege(text); known {
			p.report(at, text, add(privilege))
		} else {
			p.report(at, text, fmt.Errorf("is not a %s privilege that can be declared: write one name per item, such as SELECT or CREATE VIEW", p.d.Name))
		}
	}
}

func (p *parser) grantTarget(text string) (on grantsql.Target, err error) {
	switch {
	case text != "" && p.Internal:
		on, err = ParseTarget(text)
	case text != "":
		on, err = parseGrantTarget(text)
	case p.Schema != "" && !p.Internal:
		on.Schema, err = p.Schema, CheckSchema(p.Schema)
	default:
		on.Schema = p.Schema
	}
	if err == nil {
		err = p.checkSystemTarget(on)
	}
	return on, err
}

// revokeTarget allows the system schemas: excluding them is the usual purpose of a partial revoke.
func (p *parser) revokeTarget(text string) (grantsql.Target, error) {
	if !p.d.PartialRevokes {
		return grantsql.Target{}, fmt.Errorf("cannot be excluded, because %s has no partial revokes: grant on each schema instead", p.d.Name)
	}
	on, err := ParseTarget(text)
	if text == "" || err == nil && on.Level() != grantsql.Schema {
		err = errors.New("must name one schema, as schema.*")
	}
	return on, err
}

func (p *parser) grant(privilege grantsql.Privilege, on grantsql.Target) error {
	switch {
	case privilege.Name == p.d.Bypass:
		return errors.New("would let the account write on a replica or a demoted primary: remove it")
	case on.Level() > privilege.Narrowest && privilege.Narrowest == grantsql.Global:
		return errors.New("can be granted only on *.*")
	case on.Level() > privilege.Narrowest:
		return errors.New("can be granted only on *.* or schema.*")
	case !p.Administrative && privilege.Administrative:
		return errors.New("is an administrative privilege: declare the account in the Cluster's spec.managed.roles")
	case !p.Administrative && privilege.Name == grantsql.All && on.Level() == grantsql.Global:
		return errors.New("on *.* includes administrative privileges: name a schema, or declare the account in the Cluster's spec.managed.roles")
	}
	if err := p.checkSystemPrivilege(privilege.Name, on); err != nil {
		return err
	}
	p.Grants.Add(on, privilege.Name)
	return nil
}

func (p *parser) revoke(privilege grantsql.Privilege, on grantsql.Target) error {
	global, all := grantsql.Target{}, privilege.Name == grantsql.All
	switch {
	case privilege.Narrowest == grantsql.Global || privilege.Name == grantsql.GrantOption:
		return errors.New("cannot be revoked for one schema")
	case slices.ContainsFunc(p.Grants.Targets(), func(t grantsql.Target) bool { return IsPattern(t.Schema) }):
		return errors.New("needs partial_revokes=ON, which disables the schema patterns in grants: remove one of the two")
	case !all && !p.Grants.Has(global, privilege.Name) && !p.Grants.Has(global, grantsql.All):
		return errors.New("is not granted on *.*, so there is nothing to revoke")
	case p.Grants.Has(on, privilege.Name) || p.Grants.Has(on, grantsql.All) || all && len(p.Grants[on]) > 0:
		return errors.New("is also granted on that schema: remove one of the two")
	}
	p.Revokes.Add(on, privilege.Name)
	return nil
}
