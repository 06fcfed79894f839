package dump

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/replicacluster/hosted"
)

// The code in accounts*.go reads a server's users, roles and grants, and creates them on another. A grant that the target cannot
// accept is skipped and reported. A partial revoke is never skipped, because that would add privileges.

// storedAccount is a user or a role.
type storedAccount struct {
	User, Host string
	// role is true for a role that has no host; see session.Dialect.NamedRoles.
	role           bool
	secondPassword bool
	owner          hosted.Owner
	// create and grants are what SHOW CREATE USER and SHOW GRANTS return. They are empty for a reserved account.
	create string
	grants []string
}

func (a storedAccount) String() string {
	if a.role {
		return flavor.Identifier(a.User)
	}
	return flavor.Identifier(a.User) + "@" + flavor.Identifier(a.Host)
}

// public reports whether a is the built-in role that every account has.
func (a storedAccount) public() bool { return a.role && a.User == "PUBLIC" }

// Equal reports whether two accounts have the same name, definition and grants.
func (a storedAccount) Equal(b storedAccount) bool {
	return a.String() == b.String() && a.create == b.create && slices.Equal(a.grants, b.grants)
}

// reserved accounts are not copied.
func (a storedAccount) reserved() bool { return a.owner != hosted.User }

// accountList returns a server's accounts, without their definitions and grants.
func accountList(ctx context.Context, s *session.Conn, d session.Dialect) ([]storedAccount, error) {
	if s.IsMySQL57() {
		d.ListAccounts = accounts57
	}
	rows, err := s.Rows(ctx, d.ListAccounts)
	if err != nil {
		return nil, fmt.Errorf("listing the accounts: %w", err)
	}
	names := make([]hosted.Account, len(rows))
	for i, r := range rows {
		names[i] = hosted.Account{User: r[0], Host: r[1]}
	}
	accounts, provider := make([]storedAccount, len(rows)), hosted.Detect(names)
	for i, r := range rows {
		accounts[i] = storedAccount{User: r[0], Host: r[1], role: r[2] == "1", secondPassword: r[3] == "1", owner: provider.Owner(names[i])}
	}
	return accounts, nil
}

// readAccounts is accountList with the definitions and grants of the accounts that are copied.
func readAccounts(ctx context.Context, s *session.Conn, d session.Dialect) ([]storedAccount, error) {
	accounts, err := accountList(ctx, s, d)
	if err != nil {
		return nil, err
	}
	for i := range accounts {
		a := &accounts[i]
		if a.reserved() {
			continue
		}
		a.create = "CREATE ROLE " + a.String()
		if !a.role {
			if a.create, err = s.Value(ctx, "SHOW CREATE USER "+a.String()); err != nil {
				return nil, fmt.Errorf("reading account %s: %w", a, err)
			}
		}
		rows, err := s.Rows(ctx, "SHOW GRANTS FOR "+a.String())
		if err != nil {
			return nil, fmt.Errorf("reading the grants of %s: %w", a, err)
		}
		a.grants = slices.Concat(rows...)
		if err := a.quoteNames57(ctx, s); err != nil {
			return nil, fmt.Errorf("reading the column privileges of %s: %w", a, err)
		}
		if err := a.quoteRequirements(ctx, s); err != nil {
			return nil, fmt.Errorf("reading the TLS requirements of %s: %w", a, err)
		}
	}
	return accounts, nil
}

var requiresText = sqltoken.MustCompile(` REQUIRE (?:SUBJECT|ISSUER|CIPHER) `)

// quoteRequirements escapes the strings of the REQUIRE clause, which some servers show as they are.
func (a *storedAccount) quoteRequirements(ctx context.Context, s *session.Conn) error {
	if !requiresText.Matches(a.create) {
		return nil
	}
	row, err := s.Row(ctx, "SELECT x509_subject, x509_issuer, ssl_cipher FROM mysql.user WHERE User = "+flavor.Quote(a.User)+" AND Host = "+flavor.Quote(a.Host))
	if err != nil {
		return err
	}
	for i, keyword := range []string{" SUBJECT ", " ISSUER ", " CIPHER "} {
		quote := func(statement string) string {
			return strings.TrimSuffix(strings.Replace(statement+" ", keyword+"'"+row[i]+"' ", keyword+flavor.Quote(row[i])+" ", 1), " ")
		}
		a.create = quote(a.create)
		for n, grant := range a.grants {
			a.grants[n] = quote(grant)
		}
	}
	return nil
}

// Patterns for the server's own output.
const (
	roleName   = sqltoken.AnyName + `@` + sqltoken.AnyName
	credential = `(?:` + sqltoken.AnyString + `|0x[0-9A-Fa-f]+)`
	method     = `(?:BY PASSWORD ` + credential + `|(?:WITH|VIA) (?:` + sqltoken.AnyString + `|\w+)(?: (?:AS|USING) ` + credential + `)?)`
)

var (
	identifiedClause = sqltoken.MustCompile(`(?s)^(.*?) IDENTIFIED ` + method +
		`(?: AND IDENTIFIED ` + method + `| OR \w+(?: USING ` + credential + `)?)*`)
	defaultRoleClause = sqltoken.MustCompile(`(?s)^(.*?) DEFAULT ROLE ((?:` + roleName + `,?)+)`)
	oneRole           = sqltoken.MustCompile(roleName)
)

// replaceIdentified replaces the authentication methods in CREATE USER or GRANT.
func replaceIdentified(statement, with string) string {
	m := identifiedClause.Find(statement)
	if m == nil {
		return statement
	}
	return m[1] + with + statement[len(m[0]):]
}

// cutDefaultRoles removes the default roles from CREATE USER, because they may not exist yet.
func cutDefaultRoles(create string) (rest string, roles []string) {
	m := defaultRoleClause.Find(create)
	if m == nil {
		return create, nil
	}
	return m[1] + create[len(m[0]):], schema.ListItems(oneRole, m[2])
}

// accountCopier creates accounts on a server. Call Create, run the GrantSteps, Finish each account, then ActivateRoles.
type accountCopier struct {
	Target  *session.Conn
	Dialect session.Dialect
	// Databases are those that were copied.
	Databases []schema.Database
	// Skip receives what the target does not get.
	Skip func(schema.Skipped)
}

// Create creates the accounts without their grants, and returns those that it created.
func (c *accountCopier) Create(ctx context.Context, source []storedAccount) ([]storedAccount, error) {
	existing, err := accountList(ctx, c.Target, c.Dialect)
	if err != nil {
		return nil, err
	}
	var created []storedAccount
	for _, a := range source {
		exists := slices.ContainsFunc(existing, func(e storedAccount) bool { return e.String() == a.String() })
		switch {
		case a.public():
		case a.owner == hosted.Server, a.owner == hosted.Cluster && a.User != "root" && exists:
			continue
		case a.owner == hosted.Cluster:
			c.Skip(schema.Skipped{Kind: schema.SkippedAccount, Name: a.String(), Reason: "the Cluster reserves this name"})
			continue
		case a.reserved():
			c.Skip(schema.Skipped{Kind: schema.SkippedAccount, Name: a.String(), Reason: "it belongs to the source's provider or installation"})
			continue
		case exists:
			c.Skip(schema.Skipped{Kind: schema.SkippedAccount, Name: a.String(), Reason: "the Cluster has its own account of this name"})
			continue
		default:
			if err := c.createAccount(ctx, a); err != nil {
				return nil, fmt.Errorf("creating account %s: %w", a, err)
			}
		}
		created = append(created, a)
	}
	return created, nil
}

func (c *accountCopier) createAccount(ctx context.Context, a storedAccount) error {
	create, _ := cutDefaultRoles(a.create)
	err := c.Target.Exec(ctx, create)
	if sqlconn.HasErrno(err, errno.PluginNotLoaded) {
		// The account must exist nevertheless: it may be a definer, and replicated statements may name it.
		if !a.adminRole() {
			c.Skip(schema.Skipped{Kind: schema.SkippedPassword, Name: a.String(), Reason: "it cannot log in until you set a password with ALTER USER ... IDENTIFIED BY: " + err.Error()})
		}
		return c.Target.Exec(ctx, replaceIdentified(create, c.Dialect.NoPassword))
	}
	if err == nil && a.secondPassword {
		c.Skip(schema.Skipped{Kind: schema.SkippedPassword, Name: a.String(), Reason: "only its primary password was copied, not the retained one"})
	}
	return err
}
