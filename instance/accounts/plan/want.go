package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/internal/mysql/grants"
	"cnmsql.co/operator/internal/mysql/grantsql"
	"cnmsql.co/operator/internal/protocol"
)

// Server is what plans depend on besides the account.
type Server struct {
	Dialect *grantsql.Dialect
	// Privileges are those that the server lists.
	Privileges []grantsql.Privilege
	// PartialRevokes also makes schema names in grants literal. FoldsCase: names of schemas and tables are in lower case.
	PartialRevokes, FoldsCase bool
	// PartialRevokesWanted: the Cluster's spec turns partial_revokes on, so other instances may already have it.
	PartialRevokesWanted bool
	// PartialRevokesEnding: the spec has turned it off, so other instances may already lack it.
	PartialRevokesEnding bool
	// Schemas are the server's schemas. They are needed only while Changing.
	Schemas []string
	// ResolvesNames: skip_name_resolve is off.
	ResolvesNames bool
}

// Refusal is why a declaration is not applied.
type Refusal struct {
	Outcome protocol.ItemOutcome
	Message string
}

func (r *Refusal) Error() string { return r.Message }

func invalid(format string, args ...any) error {
	return &Refusal{protocol.ItemInvalid, fmt.Sprintf(format, args...)}
}

// Want is a valid declaration of an account, in the server's own terms.
type Want struct {
	Name     grantsql.Name
	Absent   bool
	Password protocol.Password
	Comment  string
	// Options are left as they are if nil.
	Options *grantsql.Options
	// Grants and Revokes have ALL expanded.
	Grants, Revokes grants.Set
	// Unmatchable is why no client can match the host; empty if one can.
	Unmatchable string
	// Removed and KeepPassword are as in protocol.DeclaredAccount.
	Removed, KeepPassword bool

	Owner string
	Adopt bool
	// Inherit and Rivals are as in protocol.Declaration.
	Inherit bool
	Rivals  []protocol.Owner
	// Grace is how long a replaced password stays valid.
	Grace time.Duration
	// Unlock also unlocks an account that a user has locked.
	Unlock bool
	// Lock locks the account, and takes precedence over Unlock.
	Lock bool
}

// Want validates a declaration. The error is a Refusal. The caller sets the fields from Owner on.
func (s Server) Want(rules grants.Rules, a protocol.DeclaredAccount) (Want, error) {
	declared, problems := rules.Parse(a)
	if len(problems) > 0 {
		return Want{}, invalid("%v", problems[0])
	}
	w := Want{Name: grantsql.Name{User: a.Name, Host: s.host(a.Host)}, Absent: a.Absent, Removed: a.Removed, KeepPassword: a.KeepPassword}
	if a.Absent || a.Removed {
		return w, nil
	}
	omitted := a.KeepPassword && a.Password == ""
	if err := grants.CheckPassword(string(a.Password)); err != nil && !omitted {
		return Want{}, invalid("the password %v", err)
	}
	if err := s.supports(declared); err != nil {
		return Want{}, err
	}
	w.Password, w.Comment, w.Unmatchable = a.Password, a.Comment, s.unmatchable(w.Name.Host)
	w.Options = &grantsql.Options{
		Require: strings.ToUpper(cmp.Or(a.RequireTLS, "none")), UserConnections: a.Limits.UserConnections,
		QueriesPerHour: a.Limits.QueriesPerHour, UpdatesPerHour: a.Limits.UpdatesPerHour, ConnectionsPerHour: a.Limits.ConnectionsPerHour,
	}
	w.Grants, w.Revokes = s.expand(s.stored(declared.Grants), s.Dialect.Bypass), grants.Set{}
	for on, privileges := range s.expand(s.stored(declared.Revokes), "") {
		w.Revokes.Add(on, slices.DeleteFunc(privileges, func(p string) bool { return !w.Grants.Has(global, p) })...)
	}
	return w, nil
}

var global grantsql.Target

func (s Server) supports(d grants.Declared) error {
	if len(d.Revokes) > 0 && !s.PartialRevokes {
		return invalid("revokes need partial_revokes=ON: set it in the Cluster's spec.mysql.parameters")
	}
	for _, on := range d.Grants.Targets() {
		if s.PartialRevokes && grants.IsPattern(on.Schema) {
			return invalid("the pattern %s matches no schema while partial_revokes is ON: name each schema, or turn that parameter off", on)
		}
		for _, name := range d.Grants[on] {
			if name != grantsql.All && !slices.ContainsFunc(s.Privileges, func(p grantsql.Privilege) bool { return p.Name == name }) {
				return invalid("this server has no privilege %s: SHOW PRIVILEGES lists those that it has", name)
			}
		}
	}
	return nil
}

// stored returns the targets as the server stores them. For each schema the server uses only the most specific grant,
// so that one also gets the privileges of the patterns that cover it.
func (s Server) stored(declared grants.Set) grants.Set {
	out := grants.Set{}
	for on, privileges := range declared {
		on.Schema, on.Object = s.fold(on.Schema), s.fold(on.Object)
		if on.Level() == grantsql.Schema {
			for pattern, inherited := range declared {
				if grants.IsPattern(pattern.Schema) && grants.Covers(s.fold(pattern.Schema), on.Schema) {
					privileges = slices.Concat(privileges, inherited)
				}
			}
			on.Schema = s.spell(on.Schema)
		}
		out.Add(on, privileges...)
	}
	return out
}

func (s Server) fold(name string) string {
	if s.FoldsCase {
		return strings.ToLower(name)
	}
	return name
}

// all returns what ALL stands for on a target.
func (s Server) all(on grantsql.Target) []string {
	var names []string
	for _, p := range s.Privileges {
		if p.Narrowest >= on.Level() && p.Name != grantsql.GrantOption && p.Name != grantsql.Usage {
			names = append(names, p.Name)
		}
	}
	return names
}

// expand replaces ALL by its privileges, less one. It leaves the ALL of a routine, which is only ever revoked.
func (s Server) expand(set grants.Set, except string) grants.Set {
	out := grants.Set{}
	for on, privileges := range set {
		for _, p := range privileges {
			if p == grantsql.All && on.Kind == "" {
				out.Add(on, slices.DeleteFunc(s.all(on), func(name string) bool { return name == except })...)
			} else {
				out.Add(on, p)
			}
		}
	}
	return out
}
