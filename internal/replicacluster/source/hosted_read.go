package source

import (
	"context"
	"fmt"
	"regexp"
	"slices"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/hosted"
)

// hostedFacts are the contents of a source's schema mysql, as far as the account may read them.
type hostedFacts struct {
	provider hosted.Provider
	logins   []login
	// added are the tables and programs that are not the server's.
	added []string
	// retentionHours has Amazon's setting, if there is one. NULL is empty.
	retentionHours []string
	roleSettings   variables
}

// login is an account or a role.
type login struct {
	hosted.Account
	plugins []string
	locked  bool
	// restricted: it has partial revokes.
	restricted bool
}

var pluginMember = regexp.MustCompile(`"plugin": ?"([^"]+)"`)

func (s *session) hostedFacts(ctx context.Context) (f hostedFacts, err error) {
	read := func(query string) [][]string {
		rows, failure := sqlconn.Rows(ctx, s.conn, query)
		if failure != nil && !denied(failure) && !sqlconn.HasErrno(failure, errno.NoSuchTable, errno.UnknownColumn) {
			err = fmt.Errorf("reading the schema mysql: %w", failure)
		}
		return rows
	}
	if f.roleSettings, err = s.variables(ctx, roleVariables...); err != nil {
		return f, err
	}
	var accounts []hosted.Account
	for _, r := range read(s.loginsQuery()) {
		l := login{Account: hosted.Account{User: r[0], Host: r[1]}, plugins: []string{r[2]}, locked: r[3] == "1", restricted: r[4] == "1"}
		for _, match := range pluginMember.FindAllStringSubmatch(r[5], -1) {
			l.plugins = append(l.plugins, match[1])
		}
		f.logins, accounts = append(f.logins, l), append(accounts, l.Account)
	}
	f.provider = hosted.Detect(accounts)
	f.added = slices.Concat(append(read(hosted.ListAddedTables()), read(hosted.ListAddedPrograms)...)...)
	if slices.Contains(f.added, "rds_configuration") {
		f.retentionHours = slices.Concat(read("SELECT value FROM mysql.rds_configuration WHERE name = 'binlog retention hours'")...)
	}
	return f, err
}

// loginsQuery returns the fields of a login, and JSON text with its further authentication methods.
func (s *session) loginsQuery() string {
	rest := "plugin, account_locked = 'Y', 0, '' FROM mysql.user"
	switch mariaDB := s.dialect.IsMariaDB(); {
	case mariaDB && s.version.AtLeast(10, 4, 0):
		rest = `JSON_VALUE(Priv, '$.plugin'), Priv RLIKE '"(is_role|account_locked)": ?true', 0, JSON_EXTRACT(Priv, '$.auth_or') FROM mysql.global_priv`
	case mariaDB:
		rest = "plugin, is_role = 'Y', 0, '' FROM mysql.user"
	case s.version.AtLeast(8, 0, 14):
		rest = "plugin, account_locked = 'Y', JSON_LENGTH(User_attributes, '$.Restrictions') > 0," +
			" JSON_EXTRACT(User_attributes, '$.multi_factor_authentication') FROM mysql.user"
	}
	return "SELECT User, Host, " + rest + " ORDER BY 1, 2"
}

// AddedTables returns the names of the tables in the source's schema mysql that are not the server's. It returns none for
// a Cluster, which has no provider.
func AddedTables(ctx context.Context, a protocol.SourceAccess) ([]string, error) {
	db, err := Open(a)
	if err != nil {
		return nil, err
	}
	defer db.Close()
	s, err := connect(ctx, db)
	if err != nil {
		return nil, err
	}
	defer s.close()
	if v, err := s.variables(ctx, stateVariables...); err != nil || managed(v) {
		return nil, err
	}
	return s.column(ctx, hosted.ListAddedTables())
}
