package source

import (
	"regexp"
	"strings"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/reserved"
	"cnmsql.co/operator/internal/mysql/sqltoken"
)

var gtidInfo = regexp.MustCompile(`GTID(?:_NEXT= '| )([\w:-]+)`)

// eventGTID reads the column Info of a GTID event. The result is empty for an unknown format.
func eventGTID(info string) (id gtid.Set) {
	if match := gtidInfo.FindStringSubmatch(info); match != nil {
		id, _ = gtid.ParseAny(match[1])
	}
	return id
}

// clientChange describes a row of SHOW BINLOG EVENTS, or returns "" if it changes nothing of the applications. It never
// quotes a statement, which may contain data or a password.
func clientChange(kind, info string, providers func(grantee) bool) string {
	switch kind {
	case "Table_map":
		_, table, _ := strings.Cut(strings.TrimSuffix(info, ")"), "(")
		if schema, _, _ := strings.Cut(table, "."); !reserved.ServerSchemas().Contains(schema) {
			return "a write to " + table
		}
	case "Query", "Query_compressed", "Execute_load_query":
		r, schema := sqltoken.Mode{}.Reader(info), ""
		if r.Take("use") {
			schema, _ = r.TakeName()
			r.Take(";")
		}
		if verb := strings.ToUpper(r.Text); !isHousekeeping(r, schema, providers) {
			return "the statement " + verb
		}
	}
	return ""
}

// isHousekeeping reports whether a statement changes only the server's schemas or a provider's account. schema is its
// default schema. Providers log some writes as statements even if binlog_format is ROW.
func isHousekeeping(r *sqltoken.Reader, schema string, providers func(grantee) bool) bool {
	switch {
	case r.Done(), r.TakeAny("BEGIN", "COMMIT", "ROLLBACK", "SAVEPOINT", "FLUSH", "ANALYZE", "OPTIMIZE"):
		return true
	case r.Take("GRANT"):
		return r.SkipPast("TO") && providers(takeGrantee(r))
	case r.Take("REVOKE"):
		return r.SkipPast("FROM") && providers(takeGrantee(r))
	case r.Take("SET", "PASSWORD", "FOR"), r.Take("CREATE", "USER"), r.Take("ALTER", "USER"), r.Take("DROP", "USER"):
		r.Skip("IF", "NOT", "EXISTS")
		return providers(takeGrantee(r))
	case r.TakeAny("INSERT", "REPLACE", "UPDATE", "DELETE", "TRUNCATE"), r.TakeAny("CREATE", "ALTER", "DROP") && r.Take("TABLE"):
		r.Skip("LOW_PRIORITY", "HIGH_PRIORITY", "DELAYED", "QUICK", "IGNORE", "INTO", "FROM", "TABLE", "IF", "NOT", "EXISTS")
		if name, _ := r.TakeName(); r.Take(".") {
			schema = name
		}
		return reserved.ServerSchemas().Contains(schema)
	}
	return false
}

func takeGrantee(r *sqltoken.Reader) grantee {
	g := grantee{r.Value(), "%"}
	if r.Advance(); r.Take("@") {
		g.host = r.Value()
	}
	return g
}
