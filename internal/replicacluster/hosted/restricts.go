package hosted

import (
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/sqltoken"
)

// MayBe reports whether an entry of Transaction.Restricts can mean an account of the server. The zero value can mean any.
// A name without a host means the host %, or a role on MariaDB.
func (a Account) MayBe(user, host string) bool {
	return a == Account{} || a.User == user && (strings.EqualFold(a.Host, host) || a.Host == "" && host == "%")
}

// restrictingVerbs begin the statements, other than REVOKE, that can take access away. The accounts follow them.
var restrictingVerbs = []string{"DROP USER", "DROP ROLE", "ALTER USER", "RENAME USER", "SET PASSWORD", "CREATE OR REPLACE USER", "CREATE OR REPLACE ROLE"}

// restricted returns the accounts from which a statement may take access.
func restricted(r sqltoken.Reader) (all []Account) {
	switch {
	case r.Take("REVOKE"):
		r.SkipPast("FROM")
	case slices.ContainsFunc(restrictingVerbs, func(verb string) bool { return r.Take(strings.Fields(verb)...) }):
		r.Skip("IF", "EXISTS", "FOR")
	default:
		return nil
	}
	for more := true; more; more = r.SkipPast(",") {
		all = append(all, takeAccount(&r))
	}
	return all
}

func takeAccount(r *sqltoken.Reader) (a Account) {
	named := func() bool {
		return r.Kind == sqltoken.Word || r.Kind == sqltoken.QuotedName || r.Kind == sqltoken.String
	}
	if !named() || r.Is("CURRENT_USER", "CURRENT_ROLE", "USER") {
		return a
	}
	a.User = r.Value()
	if r.Advance(); !r.Take("@") {
		return a
	}
	// A host without quotes, such as 10.0.0.1, has several tokens.
	host, end := *r, r.End()
	if r.Advance(); host.Kind != sqltoken.QuotedName && host.Kind != sqltoken.String && !r.Done() && r.Start == end && !r.Is(",") {
		return Account{}
	}
	a.Host = host.Value()
	return a
}
