package source

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/reserved"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/replicacluster/hosted"
)

// bypassQueries read the grant tables, so that their number does not grow with the accounts.
type bypassQueries struct {
	// logins returns the user, the host, and whether the account is locked, is a role, and bypasses read_only.
	logins string
	// heirs returns a role or a proxied account, and its grantee.
	heirs string
}

func (s *session) bypassQueries() bypassQueries {
	// A grant of PROXY on the empty account covers all accounts.
	const proxies = "SELECT u.User, u.Host, p.User, p.Host FROM mysql.proxies_priv p JOIN mysql.user u" +
		" ON p.Proxied_user = '' OR p.Proxied_user = u.User AND p.Proxied_host = u.Host"
	switch {
	case s.dialect.IsMariaDB():
		// Bit 33 is READ ONLY ADMIN. Bit 15, SUPER, includes it in a row that was written before 10.11.
		return bypassQueries{
			logins: "SELECT User, Host, COALESCE(JSON_CONTAINS(Priv, 'true', '$.account_locked'), 0), COALESCE(JSON_CONTAINS(Priv, 'true', '$.is_role'), 0)," +
				" CAST(COALESCE(JSON_VALUE(Priv, '$.access'), 0) AS UNSIGNED) & (1 << 33 | IF(JSON_VALUE(Priv, '$.version_id') >= 101100, 0, 1 << 15)) > 0" +
				" FROM mysql.global_priv",
			heirs: proxies + " UNION ALL SELECT Role, '', User, Host FROM mysql.roles_mapping",
		}
	case !s.version.AtLeast(8, 0, 0):
		return bypassQueries{logins: "SELECT User, Host, account_locked = 'Y', 0, Super_priv = 'Y' FROM mysql.user", heirs: proxies}
	}
	return bypassQueries{
		logins: "SELECT User, Host, account_locked = 'Y', account_locked = 'Y' AND password_expired = 'Y' AND authentication_string = ''," +
			" Super_priv = 'Y' OR (User, Host) IN (SELECT USER, HOST FROM mysql.global_grants WHERE PRIV = 'CONNECTION_ADMIN') FROM mysql.user",
		heirs: proxies + " UNION ALL SELECT FROM_USER, FROM_HOST, TO_USER, TO_HOST FROM mysql.role_edges",
	}
}

// threadUsers are shown for sessions without an account.
var threadUsers = []string{"system user", "event_scheduler", "unauthenticated user"}

// surveyBypass reads the sessions after the accounts, so that it finds every session of an account that it found locked.
func (s *session) surveyBypass(ctx context.Context, v variables) (bypassSurvey, error) {
	b, queries := bypassSurvey{heirs: map[grantee][]grantee{}, public: mandatoryRoles(v["mandatory_roles"])}, s.bypassQueries()
	if s.dialect.IsMariaDB() {
		b.public = []grantee{{user: "PUBLIC"}}
	}
	rows, err := sqlconn.Rows(ctx, s.conn, queries.logins)
	if err != nil {
		return b, fmt.Errorf("reading the accounts: %w", err)
	}
	providers, err := s.providerAccounts(ctx)
	if err != nil {
		return b, err
	}
	for _, row := range rows {
		l := accountRow{grantee: grantee{row[0], row[1]}, locked: row[2] == "1"}
		l.exempt = row[3] == "1" || l.locked && hosted.ServerUser(l.user) || providers(l.grantee)
		if b.logins = append(b.logins, l); row[4] == "1" {
			b.privileged = append(b.privileged, l.grantee)
		}
	}
	if rows, err = sqlconn.Rows(ctx, s.conn, queries.heirs); err != nil {
		return b, fmt.Errorf("reading the roles: %w", err)
	}
	for _, row := range rows {
		from := grantee{row[0], row[1]}
		b.heirs[from] = append(b.heirs[from], grantee{row[2], row[3]})
	}
	held, err := s.privileges(ctx)
	if err != nil {
		return b, fmt.Errorf("reading the privileges: %w", err)
	}
	if b.programs, err = s.definerPrograms(ctx, v, held); err != nil {
		return b, fmt.Errorf("reading the stored programs: %w", err)
	}
	if b.sessions, b.seesSessions, err = s.clientSessions(ctx, v, held); err != nil {
		return b, fmt.Errorf("reading the sessions: %w", err)
	}
	b.sessions = slices.DeleteFunc(b.sessions, func(c clientSession) bool { return slices.Contains(threadUsers, c.user) })
	return b, nil
}

// provider returns who runs the source. It is empty if the accounts may not be read.
func (s *session) provider(ctx context.Context) (hosted.Provider, error) {
	rows, err := sqlconn.Rows(ctx, s.conn, "SELECT User, Host FROM mysql.user")
	if err != nil && !denied(err) {
		return "", fmt.Errorf("reading the accounts: %w", err)
	}
	accounts := make([]hosted.Account, len(rows))
	for n, row := range rows {
		accounts[n] = hosted.Account{User: row[0], Host: row[1]}
	}
	return hosted.Detect(accounts), nil
}

// providerAccounts returns the test for an account of a provider. That includes the local root if a customer cannot log in
// from the server's host. No account passes it if they cannot be read.
func (s *session) providerAccounts(ctx context.Context) (func(grantee) bool, error) {
	provider, err := s.provider(ctx)
	if err != nil {
		return nil, err
	}
	return func(g grantee) bool {
		owner := provider.Owner(hosted.Account{User: g.user, Host: g.host})
		return owner == hosted.Service || owner == hosted.Server && provider.HidesHost()
	}, nil
}

// mandatoryRoles parses the variable mandatory_roles.
func mandatoryRoles(text string) (roles []grantee) {
	for r := (sqltoken.Mode{}).Reader(text); !r.Done(); r.Take(",") {
		part := func() string {
			var name strings.Builder
			for ; !r.Done() && !r.Is(",", "@"); r.Advance() {
				name.WriteString(r.Value())
			}
			return name.String()
		}
		role := grantee{part(), "%"}
		if r.Take("@") {
			role.host = strings.ToLower(part())
		}
		roles = append(roles, role)
	}
	return roles
}

// definerPrograms leaves out triggers and views, because read_only refuses the statement that would use them.
func (s *session) definerPrograms(ctx context.Context, v variables, held privileges) (programs []definerProgram, err error) {
	needed, queries := []string{"SELECT"}, []string{"SELECT ROUTINE_SCHEMA, ROUTINE_NAME, DEFINER FROM information_schema.ROUTINES WHERE SECURITY_TYPE = 'DEFINER'"}
	if v["event_scheduler"] == "ON" {
		needed, queries = append(needed, "EVENT"), append(queries, "SELECT EVENT_SCHEMA, EVENT_NAME, DEFINER FROM information_schema.EVENTS WHERE STATUS = 'ENABLED'")
	}
	// Without these, the server hides rows and returns no error.
	if lacking := held.lacking(needed); lacking != nil {
		return nil, &Error{lacking}
	}
	for _, query := range queries {
		rows, err := sqlconn.Rows(ctx, s.conn, query)
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			if !reserved.ServerSchemas().Contains(row[0]) {
				programs = append(programs, definerProgram{row[0] + "." + row[1], granteeOf(row[2])})
			}
		}
	}
	return programs, nil
}

func (s *session) clientSessions(ctx context.Context, v variables, held privileges) (sessions []clientSession, complete bool, err error) {
	var query string
	switch {
	case v.on("performance_schema"):
		// This table needs no PROCESS privilege.
		query = "SELECT PROCESSLIST_ID, PROCESSLIST_USER, COALESCE(PROCESSLIST_HOST, '') FROM performance_schema.threads" +
			" WHERE PROCESSLIST_ID IS NOT NULL AND PROCESSLIST_USER IS NOT NULL"
	case held.lacking([]string{"PROCESS"}) == nil:
		// On MySQL 9.7, the table in information_schema fails while a statement has a 4-byte character or a binary string.
		query = "SHOW PROCESSLIST"
	default:
		return nil, false, nil
	}
	rows, err := sqlconn.Rows(ctx, s.conn, query)
	for _, row := range rows {
		host := row[2]
		if !v.on("performance_schema") {
			host, _, _ = strings.Cut(host, ":")
		}
		sessions = append(sessions, clientSession{grantee{row[1], host}, row[0]})
	}
	return sessions, true, err
}
