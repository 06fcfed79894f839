package grants

import (
	"strings"

	"cnmsql.co/operator/internal/mysql/grantsql"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// This file parses the rows of SHOW GRANTS of MySQL and MariaDB. It knows their grammar, but not which
// privileges exist. The package is pure, accepts any text and never panics.

// RowKind is what a row does.
type RowKind int

// The kinds of rows.
const (
	Unknown       RowKind = iota // the row cannot be parsed
	Privileges                   // GRANT privileges ON target
	PartialRevoke                // REVOKE privileges ON target
	Roles                        // GRANT roles
	Proxy                        // GRANT PROXY ON account
	DefaultRole                  // MariaDB's SET DEFAULT ROLE
)

// Row is a row of SHOW GRANTS.
type Row struct {
	Kind       RowKind
	Privileges []RowPrivilege
	On         grantsql.Target
	// GrantOption is whether the Privileges can be passed on.
	GrantOption bool
	// Accounts are the roles, or the proxied account.
	Accounts []grantsql.Name
	// Items are the privileges or roles as written. Tail is all text after them, and may contain a password hash.
	Items []string
	Tail  string
}

// RowPrivilege is a privilege on the row's target, or on some of its columns.
type RowPrivilege struct {
	// Name is in upper case.
	Name    string
	Columns []string
}

// IsGlobal reports whether the row grants privileges on *.*.
func (r Row) IsGlobal() bool { return r.Kind == Privileges && r.On == grantsql.Target{} }

// mode fits every session: SHOW GRANTS uses double quotes only for names, and does not escape backslashes.
var mode = sqltoken.Mode{ANSIQuotes: true, NoBackslashEscapes: true}

// ParseRow parses a row. It returns the zero Row if it cannot.
func ParseRow(text string) Row {
	switch p := (rowParser{*mode.Reader(text), text}); {
	case p.Take("SET", "DEFAULT", "ROLE"):
		return Row{Kind: DefaultRole}
	case p.Take("REVOKE"):
		return p.privileges(PartialRevoke, "FROM")
	case p.Take("GRANT", grantsql.Proxy, "ON"):
		if proxied, ok := p.account(); ok {
			return Row{Kind: Proxy, Accounts: []grantsql.Name{proxied}}
		}
	case p.Take("GRANT"):
		try := p
		if row := try.privileges(Privileges, "TO"); row.Kind != Unknown {
			return row
		}
		return p.roles()
	}
	return Row{}
}

type rowParser struct {
	sqltoken.Reader
	row string
}

func (p *rowParser) roles() Row {
	row := Row{Kind: Roles}
	for more := true; more; more = p.Take(",") {
		start := p.Start
		role, ok := p.account()
		if !ok {
			return Row{}
		}
		row.Accounts, row.Items = append(row.Accounts, role), append(row.Items, p.Since(start))
	}
	if row.Tail = p.row[p.Taken:]; !p.Take("TO") {
		return Row{}
	}
	return row
}

// privileges reads the rest of a row whose account follows the preposition.
func (p *rowParser) privileges(kind RowKind, preposition string) Row {
	row := Row{Kind: kind}
	for more := true; more; more = p.Take(",") {
		start := p.Start
		privilege, ok := p.privilege()
		if !ok {
			return Row{}
		}
		row.Privileges, row.Items = append(row.Privileges, privilege), append(row.Items, p.Since(start))
	}
	if row.Tail = p.row[p.Taken:]; !p.Take("ON") {
		return Row{}
	}
	routine := p.routineKind()
	on, ok := TakeTarget(&p.Reader)
	if !ok || !p.Take(preposition) {
		return Row{}
	}
	if _, ok := p.account(); !ok {
		return Row{}
	}
	on.Kind = routine
	// MariaDB prints credentials before the option, and limits after it.
	row.On, row.GrantOption = on, p.SkipPast("WITH", "GRANT", "OPTION")
	return row
}

func (p *rowParser) privilege() (RowPrivilege, bool) {
	var words []string
	for ; p.Kind == sqltoken.Word && !p.Is("ON"); p.Advance() {
		words = append(words, strings.ToUpper(p.Text))
	}
	privilege := RowPrivilege{Name: strings.Join(words, " ")}
	if len(words) == 0 || !p.Take("(") {
		return privilege, len(words) > 0
	}
	for more := true; more; more = p.Take(",") {
		column, ok := p.column()
		if !ok {
			return privilege, false
		}
		privilege.Columns = append(privilege.Columns, column)
	}
	return privilege, p.Take(")")
}

// column reads a column's name. A server that does not quote it may print several tokens, as in first-name.
func (p *rowParser) column() (string, bool) {
	if p.Kind == sqltoken.QuotedName {
		return p.TakeName()
	}
	start := p.Start
	for !p.Done() && !p.Is(",", ")") {
		p.Advance()
	}
	return p.Since(start), p.Taken > start
}

// routineKind reads the keyword before the name of a routine, but not a schema that is named like one.
func (p *rowParser) routineKind() string {
	for _, kind := range []string{"PROCEDURE", "FUNCTION", "LIBRARY", "PACKAGE BODY", "PACKAGE"} {
		if try := *p; try.Take(strings.Fields(kind)...) && !try.Is(".") {
			*p = try
			return kind
		}
	}
	return ""
}

// account reads user@host, or a role without a host.
func (p *rowParser) account() (n grantsql.Name, ok bool) {
	if n.User, ok = p.nameOrString(); ok && p.Take("@") {
		n.Host, ok = p.nameOrString()
	}
	return n, ok
}

func (p *rowParser) nameOrString() (string, bool) {
	if t := p.Token; t.Kind == sqltoken.String {
		p.Advance()
		return t.Value(), !t.Unclosed
	}
	return p.TakeName()
}

// TakeTarget reads *.*, schema.* or schema.object.
func TakeTarget(r *sqltoken.Reader) (t grantsql.Target, ok bool) {
	if r.Take("*", ".", "*") {
		return t, true
	}
	if t.Schema, _ = r.TakeName(); t.Schema == "" || !r.Take(".") {
		return t, false
	}
	if r.Take("*") {
		return t, true
	}
	t.Object, _ = r.TakeName()
	return t, t.Object != ""
}
