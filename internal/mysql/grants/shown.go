package grants

import (
	"fmt"

	"cnmsql.co/operator/internal/mysql/grantsql"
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
		if !shown.add(d, ParseRow(row)) {
			return Shown{}, fmt.Errorf("cannot parse row %d of SHOW GRANTS", i+1)
		}
	}
	return shown, nil
}

func (h *Shown) add(d *grantsql.Dialect, row Row) bool {
	switch row.Kind {
	case Unknown:
		return false
	case Privileges:
		h.addPrivileges(d, row)
	case PartialRevoke:
		privileges, _, _ := privilegeNames(d, row)
		h.Revokes.Add(row.On, privileges...)
	case Roles:
		h.Roles = append(h.Roles, row.Accounts...)
	case Proxy:
		h.Proxies = append(h.Proxies, row.Accounts...)
	case DefaultRole:
	}
	return true
}

func (h *Shown) addPrivileges(d *grantsql.Dialect, row Row) {
	privileges, columns, dynamic := privilegeNames(d, row)
	h.Grants.Add(row.On, privileges...)
	h.Columns.Add(row.On, columns...)
	switch {
	case !row.GrantOption:
	case dynamic:
		h.Grantable.Add(row.On, privileges...)
	default:
		h.Grants.Add(row.On, grantsql.GrantOption)
	}
}

// privilegeNames spells the privileges of a row as the dialect does, and keeps the names that it does not know. The
// server never mixes dynamic and static privileges in a row.
func privilegeNames(d *grantsql.Dialect, row Row) (privileges, columns []string, dynamic bool) {
	for _, shown := range row.Privileges {
		name := shown.Name
		if p, known := d.Privilege(name); known {
			name, dynamic = p.Name, dynamic || p.Dynamic
		}
		if len(shown.Columns) == 0 {
			privileges = append(privileges, name)
		}
		for _, column := range shown.Columns {
			columns = append(columns, grantsql.OnColumn(name, column))
		}
	}
	return privileges, columns, dynamic
}
