package grants

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/grantsql"
	"cnmsql.co/operator/internal/mysql/reserved"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// wildcard is the only special character of a declared schema name. An underscore stands for itself.
const wildcard = "%"

// IsPattern reports whether a declared schema name has a wildcard.
func IsPattern(schema string) bool { return strings.Contains(schema, wildcard) }

// Covers reports whether a declared pattern matches every schema that another declared name or pattern matches.
func Covers(pattern, other string) bool {
	expression := "(?s)^" + strings.ReplaceAll(regexp.QuoteMeta(pattern), wildcard, ".*") + "$"
	matched, err := regexp.MatchString(expression, other)
	return err == nil && matched
}

// ambiguous reports whether two patterns match a common schema, for which the server may choose either. Of two plain
// prefixes, it chooses the longer one.
func ambiguous(a, b string) bool {
	if a == b || !IsPattern(a) || !IsPattern(b) {
		return false
	}
	prefixA, restA, _ := strings.Cut(a, wildcard)
	prefixB, restB, _ := strings.Cut(b, wildcard)
	suffixA, suffixB := a[strings.LastIndex(a, wildcard)+1:], b[strings.LastIndex(b, wildcard)+1:]
	return restA+restB != "" && (strings.HasPrefix(prefixA, prefixB) || strings.HasPrefix(prefixB, prefixA)) &&
		(strings.HasSuffix(suffixA, suffixB) || strings.HasSuffix(suffixB, suffixA))
}

// parseGrantTarget is ParseTarget for a grant. It also accepts a schema pattern, and \_ as SHOW GRANTS prints it.
func parseGrantTarget(text string) (grantsql.Target, error) {
	r := sqltoken.Mode{}.Reader(text)
	schema := takeSchemaPattern(r)
	if schema == "" || !r.Take(".") {
		return ParseTarget(text)
	}
	if !r.Take("*") || !r.Done() || r.AfterComment {
		if IsPattern(schema) {
			return grantsql.Target{}, errors.New("must end in .* because it has a pattern: the server has no patterns in grants on tables")
		}
		return ParseTarget(text)
	}
	schema = strings.ReplaceAll(schema, `\_`, "_")
	if strings.Contains(schema, `\`) {
		return grantsql.Target{}, errors.New("must not contain a backslash: % matches any text, and _ needs no escape")
	}
	if err := checkName(schema, maxIdentifier); err != nil {
		return grantsql.Target{}, fmt.Errorf("has a schema name that %w", err)
	}
	return grantsql.Target{Schema: schema}, nil
}

// takeSchemaPattern reads a schema name, which may contain wildcards and escapes even without backticks.
func takeSchemaPattern(r *sqltoken.Reader) string {
	if r.Kind == sqltoken.QuotedName {
		name, _ := r.TakeName()
		return name
	}
	start := r.Start
	for adjacent := true; adjacent && (r.Kind == sqltoken.Word || r.Is("%", `\`)); adjacent = r.Start == r.Taken {
		r.Advance()
	}
	return r.Since(start)
}

// systemPrivileges are the privileges that monitoring tools need on each system schema. None changes stored data.
var systemPrivileges = map[string][]string{
	"performance_schema":     {"SELECT", "UPDATE", "DELETE", "DROP"},
	"sys":                    {"SELECT", "EXECUTE", "SHOW VIEW"},
	"mysql":                  {"SELECT"},
	flavor.HeartbeatDatabase: {"SELECT"},
}

// credentialTables are the tables of the schema mysql that hold passwords or their hashes.
var credentialTables = []string{"global_priv", "password_history", "servers", "slave_master_info", "user"}

// checkSystemTarget returns why nothing can be granted on a target in a system schema.
func (r Rules) checkSystemTarget(on grantsql.Target) error {
	name := strings.ToLower(on.Schema)
	switch {
	case r.Internal || !reserved.AllSchemas().Contains(name):
		return nil
	case systemPrivileges[name] == nil:
		return errors.New("needs no grant, because every account can read it: remove the entry")
	case name != on.Schema:
		return fmt.Errorf("names a system schema: write it as %s", name)
	case !r.Administrative && name == "mysql" && (on.Object == "" || slices.Contains(credentialTables, strings.ToLower(on.Object))):
		return errors.New("includes password hashes: name other tables, or declare the account in the Cluster's spec.managed.roles")
	}
	return nil
}

// checkSystemPrivilege returns why a privilege cannot be granted on a target that includes a system schema.
func (r Rules) checkSystemPrivilege(privilege string, on grantsql.Target) error {
	switch allowed, system := systemPrivileges[on.Schema]; {
	case r.Internal || privilege == grantsql.Usage:
	case system && !slices.Contains(allowed, privilege):
		return fmt.Errorf("cannot be granted on the system schema %s, which allows only %s", on.Schema, strings.Join(allowed, ", "))
	case !r.Administrative && privilege == grantsql.All && IsPattern(on.Schema) && Covers(on.Schema, "mysql"):
		return errors.New("would include the grant tables in the schema mysql: narrow the pattern, or declare the account in the Cluster's spec.managed.roles")
	}
	return nil
}

// checkOverlap returns why the privileges on a pattern may not take effect: the server uses one grant for each schema.
func (s Set) checkOverlap(on grantsql.Target) error {
	for _, other := range s.Targets() {
		if ambiguous(on.Schema, other.Schema) && !slices.Equal(s[on], s[other]) {
			return fmt.Errorf("overlaps %s, and the server uses only one of them: give both the same privileges, or change a pattern", other)
		}
	}
	return nil
}
