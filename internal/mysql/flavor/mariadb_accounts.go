package flavor

import (
	"crypto/sha1" // #nosec G505 -- the server's password hash
	"fmt"
	"strings"
)

// mariadbAuthPlugin is the only password plugin that every supported version has built in.
const mariadbAuthPlugin = "mysql_native_password"

// mariadbLogged makes a statement of the control account replicate.
const mariadbLogged = "SET STATEMENT sql_log_bin = 1 FOR "

// Bits of the field access in mysql.global_priv.
const (
	accessReplicationSlave uint64 = 1 << 19
	accessEvent            uint64 = 1 << 26
	accessSetUser          uint64 = 1 << 30
	accessConnectionAdmin  uint64 = 1 << 32
	accessReadOnlyAdmin    uint64 = 1 << 33
	// accessAll is every privilege of 10.11.
	accessAll uint64 = 1<<39 - 1
)

// mariadbAccounts gives READ ONLY ADMIN to the control account alone: MariaDB has no super_read_only, and read_only binds
// every account without that privilege.
var mariadbAccounts = AccountsSQL{
	Read: mariadbReadAccount,
	Hosts: func(user string) string {
		return "SELECT Host AS host FROM mysql.global_priv WHERE Host <> '' AND User = " + Quote(user)
	},
	Plugin:      mariadbAuthPlugin,
	LocalRepair: true,
	Create: func(a InternalAccount) []string {
		return append([]string{"CREATE USER " + a.Name + mariadbInternalOptions(a)}, mariadbGrants(a)...)
	},
	// A new account stays locked until it has its privileges: a session would keep the lack of them.
	Restore: func(a InternalAccount) []string {
		list := append([]string{"CREATE USER IF NOT EXISTS " + a.Name + mariadbIdentified(a.Password) + " ACCOUNT LOCK"}, mariadbGrants(a)...)
		return append(list, "ALTER USER "+a.Name+mariadbInternalOptions(a))
	},
	Drop: func(account string) string { return "DROP USER IF EXISTS " + account },
	SetPasswords: func(a InternalAccount, passwords ...string) string {
		identified := mariadbIdentified(passwords[0])
		for _, p := range passwords[1:] {
			identified += " OR" + strings.TrimPrefix(mariadbIdentified(p), " IDENTIFIED VIA")
		}
		if a.Replication {
			return "ALTER USER " + a.Name + identified
		}
		return "ALTER USER IF EXISTS " + a.Name + identified + ", " + Account(WriterUser(a.User), "localhost") + identified
	},
	// The image's scripts create root accounts without a password. FLUSH PRIVILEGES enables account statements.
	Initialize: func(rootPassword string) []string {
		return append([]string{
			"SET NAMES utf8mb4", "SET SESSION sql_mode = ''",
			"DELETE FROM mysql.global_priv WHERE User <> 'mariadb.sys'", "DELETE FROM mysql.proxies_priv", "FLUSH LOCAL PRIVILEGES",
		}, mariadbCreateRoot(Account("root", "localhost"), rootPassword)...)
	},
	CreateRoot: mariadbCreateRoot,
	ResetRoot: func(account, password string) []string {
		// The account is unlocked last, because it has READ ONLY ADMIN for a moment.
		list := append([]string{"CREATE USER IF NOT EXISTS " + account + mariadbIdentified(password) + " ACCOUNT LOCK"}, mariadbGrantRoot(account)...)
		return append(list, "ALTER USER "+account+mariadbIdentified(password)+" ACCOUNT UNLOCK")
	},
	LockRoot: func(account, password string) string {
		return "ALTER USER IF EXISTS " + account + mariadbIdentified(password) + " ACCOUNT LOCK"
	},
	MigrateRoot: func(password string, accounts ...string) string {
		return "ALTER USER IF EXISTS " + strings.Join(accounts, mariadbIdentified(password)+", ") + mariadbIdentified(password)
	},
	CreateOwner: func(account, password string) string {
		return mariadbLogged + "CREATE USER " + account + mariadbIdentified(password)
	},
	ResetOwner: func(account, password string) []string {
		return []string{"ALTER USER " + account + mariadbIdentified(password)}
	},
	CreateDatabase: func(name, characterSet, collation string) string {
		return mariadbLogged + createDatabase(name, characterSet, collation)
	},
	GrantDatabase: func(database, account string) string {
		return mariadbLogged + "GRANT ALL ON " + Identifier(database) + ".* TO " + account
	},
	LiteralGrants: "SELECT 0",
	PreparedXA:    "XA RECOVER",
}

// mariadbIdentified sets a password by its hash, because MariaDB writes account statements to its logs verbatim.
func mariadbIdentified(password string) string {
	first := sha1.Sum([]byte(password)) // #nosec G401 -- the server's password hash
	second := sha1.Sum(first[:])        // #nosec G401 -- the server's password hash
	return fmt.Sprintf(" IDENTIFIED VIA %s USING '*%X'", mariadbAuthPlugin, second)
}

func mariadbInternalOptions(a InternalAccount) string {
	return mariadbIdentified(a.Password) + require(a) +
		" WITH MAX_QUERIES_PER_HOUR 0 MAX_UPDATES_PER_HOUR 0 MAX_CONNECTIONS_PER_HOUR 0 MAX_STATEMENT_TIME 0 MAX_USER_CONNECTIONS " +
		InternalMaxConnections + " PASSWORD EXPIRE NEVER ACCOUNT UNLOCK"
}

// mariadbGrants also recreates the control account's companion, which does the manager's logged writes and is bound by
// read_only. CONNECTION ADMIN admits an account to a server that refuses clients or has no connection left.
func mariadbGrants(a InternalAccount) []string {
	if a.Replication {
		return []string{"GRANT REPLICATION SLAVE, CONNECTION ADMIN ON *.* TO " + a.Name, revokeReadOnlyAdmin(a.Name)}
	}
	writer := Account(WriterUser(a.User), "localhost")
	return []string{
		grantAll(a.Name),
		"DROP USER IF EXISTS " + writer,
		"CREATE USER " + writer + mariadbInternalOptions(a),
		"GRANT EVENT, SET USER, CONNECTION ADMIN ON *.* TO " + writer,
		"GRANT SELECT, INSERT, DELETE, CREATE ON heartbeat.* TO " + writer,
	}
}

func mariadbCreateRoot(account, password string) []string {
	return append([]string{"CREATE USER " + account + mariadbIdentified(password)}, mariadbGrantRoot(account)...)
}

func mariadbGrantRoot(account string) []string {
	return []string{grantAll(account), revokeReadOnlyAdmin(account)}
}

func revokeReadOnlyAdmin(account string) string {
	return "REVOKE READ_ONLY ADMIN ON *.* FROM " + account
}

// mariadbReadAccount returns an account under the column names of ReadAccount. It adds second_password, and
// companion_damaged, which is 1 for a local account whose WriterUser is missing or differs from what mariadbGrants
// creates.
func mariadbReadAccount(user, host string) string {
	field := func(table, name, otherwise string) string {
		return fmt.Sprintf("COALESCE(JSON_VALUE(%s.Priv, '$.%s'), '%s')", table, name, otherwise)
	}
	access := func(table string, mask, want uint64) string {
		return fmt.Sprintf("CAST(%s AS UNSIGNED) & %d = %d", field(table, "access", "0"), mask, want)
	}
	locked := func(table string) string { return field(table, "account_locked", "0") + " NOT IN ('0', 'false')" }
	const (
		replication = accessReplicationSlave | accessConnectionAdmin
		writer      = accessEvent | accessSetUser | accessConnectionAdmin
	)
	columns := []string{
		"IF(" + locked("u") + ", 'Y', 'N') AS account_locked",
		"IF(" + field("u", "password_last_changed", "1") + " = '0', 'Y', 'N') AS password_expired",
		field("u", "password_lifetime", "-1") + " AS password_lifetime",
		"IF(" + field("u", "ssl_type", "0") + " = '0', '', 'SPECIFIED') AS ssl_type",
		"IF(" + access("u", replication, replication) + ", 'Y', 'N') AS Repl_slave_priv",
		"IF(" + access("u", accessAll, accessAll) + ", 'Y', 'N') AS All_priv",
		"COALESCE(JSON_LENGTH(u.Priv, '$.auth_or'), 0) > 1 AS second_password", // one element stays after a rotation
		field("u", "max_statement_time", "0") + " + 0 > 0 AS restricted",
		"u.Host = 'localhost' AND NOT EXISTS (SELECT 1 FROM mysql.global_priv w WHERE w.Host = u.Host AND w.User = " + Quote(WriterUser(user)) +
			" AND " + access("w", writer|accessReadOnlyAdmin, writer) + " AND NOT (" + locked("w") + ")" +
			" AND " + field("w", "authentication_string", "") + " = " + field("u", "authentication_string", "") + ") AS companion_damaged",
	}
	for _, name := range []string{"plugin", "authentication_string", "ssl_cipher", "x509_issuer", "x509_subject"} {
		columns = append(columns, field("u", name, "")+" AS "+name)
	}
	for _, name := range []string{"max_questions", "max_updates", "max_connections", "max_user_connections"} {
		columns = append(columns, field("u", name, "0")+" AS "+name)
	}
	return "SELECT " + strings.Join(columns, ", ") + " FROM mysql.global_priv u WHERE u.User = " + Quote(user) + " AND u.Host = " + Quote(host)
}
