package grants

import (
	"fmt"
	"strings"

	"cnmsql.co/operator/instance/flavor/grantsql"
)

// Shown is what SHOW GRANTS lists for an account. ALL is not expanded.
type Shown struct {
	// Grants has GRANT OPTION as a privilege. Revokes are the partial revokes.
	Grants, Revokes Set
	// Columns has privileges as grantsql.OnColumn writes them.
	Columns Set
	// Grantable has the dynamic privileges that carry a grant option.
	Grantable      Set
	Roles, Proxies []grantsql.Name
}

// ParseShown parses the rows of SHOW GRANTS. An error does not quote the row, which may contain a password hash.
func ParseShown(d *grantsql.Dialect, rows []string) (Shown, error) {
	shown := Shown{Grants: Set{}, Revokes: Set{}, Columns: Set{}, Grantable: Set{}}
	for i, row := range rows {
		if !shown.add(d, &scanner{row}) {
			return Shown{}, fmt.Errorf("cannot parse row %d of SHOW GRANTS", i+1)
		}
	}
	return shown, nil
}

func (h *Shown) add(d *grantsql.Dialect, s *scanner) bool {
	switch {
	case s.keywords("SET", "DEFAULT", "ROLE"):
		return true
	case s.keywords("REVOKE"):
		c, ok := readClause(d, s, "FROM")
		h.Revokes.Add(c.on, c.privileges...)
		return ok
	case !s.keywords("GRANT"):
		return false
	case s.keywords(grantsql.Proxy, "ON"):
		proxied, ok := s.account()
		h.Proxies = append(h.Proxies, proxied)
		return ok
	}
	start := *s
	c, ok := readClause(d, s, "TO")
	if !ok {
		return h.addRoles(&start)
	}
	h.Grants.Add(c.on, c.privileges...)
	h.Columns.Add(c.on, c.columns...)
	switch {
	case !withGrantOption(s):
	case c.dynamic:
		h.Grantable.Add(c.on, c.privileges...)
	default:
		h.Grants.Add(c.on, grantsql.GrantOption)
	}
	return true
}

func (h *Shown) addRoles(s *scanner) bool {
	for {
		role, ok := s.account()
		if !ok {
			return false
		}
		h.Roles = append(h.Roles, role)
		if !s.symbol(",") {
			return s.keywords("TO")
		}
	}
}

// clause is the privileges and the target of one row.
type clause struct {
	privileges, columns []string
	on                  grantsql.Target
	// dynamic: the row lists dynamic privileges. The server never mixes them with static ones.
	dynamic bool
}

// readClause reads up to and including the account, which follows the preposition.
func readClause(d *grantsql.Dialect, s *scanner, preposition string) (c clause, ok bool) {
	for more := true; more; more = s.symbol(",") {
		if !c.readPrivilege(d, s) {
			return c, false
		}
	}
	if !s.keywords("ON") {
		return c, false
	}
	var kind string
	for _, k := range []string{"PROCEDURE", "FUNCTION", "LIBRARY", "PACKAGE BODY", "PACKAGE"} {
		if try := *s; try.keywords(strings.Fields(k)...) && !try.symbol(".") {
			kind, *s = k, try
			break
		}
	}
	if c.on, ok = s.target(); !ok || !s.keywords(preposition) {
		return c, false
	}
	c.on.Kind = kind
	_, ok = s.account()
	return c, ok
}

// readPrivilege reads one privilege and its columns. It keeps the name of one that the dialect does not know.
func (c *clause) readPrivilege(d *grantsql.Dialect, s *scanner) bool {
	var words []string
	for {
		try := *s
		word := try.word()
		if word == "" || strings.EqualFold(word, "ON") {
			break
		}
		words, *s = append(words, strings.ToUpper(word)), try
	}
	name := strings.Join(words, " ")
	if p, known := d.Privilege(name); known {
		name, c.dynamic = p.Name, c.dynamic || p.Dynamic
	}
	if name == "" || !s.symbol("(") {
		c.privileges = append(c.privileges, name)
		return name != ""
	}
	for more := true; more; more = s.symbol(",") {
		column, ok := s.name("`")
		if !ok {
			return false
		}
		c.columns = append(c.columns, grantsql.OnColumn(name, column))
	}
	return s.symbol(")")
}

// withGrantOption searches the rest of a row, where MariaDB also prints credentials and limits.
func withGrantOption(s *scanner) bool {
	for !s.done() {
		if s.keywords("WITH", "GRANT", "OPTION") {
			return true
		}
		if _, ok := s.name("`'"); !ok {
			s.rest = s.rest[1:]
		}
	}
	return false
}
