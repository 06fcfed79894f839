package flavor

import "strings"

// InternalMaxConnections exempts the internal accounts from the server's max_user_connections.
const InternalMaxConnections = "100000"

// GroupPrivilege lets a member of a replication group connect to the others.
const GroupPrivilege = "GROUP_REPLICATION_STREAM"

var mysqlAccounts = AccountsSQL{
	Read:              ReadAccount,
	Hosts:             func(user string) string { return "SELECT Host AS host FROM mysql.user WHERE User = " + Quote(user) },
	Plugin:            AuthPlugin,
	DeprecatedPlugins: mysqlDeprecatedPlugins,
	ControlPrivileges: []string{
		"BACKUP_ADMIN", "BINLOG_ADMIN", "CLONE_ADMIN", "CONNECTION_ADMIN", "REPLICATION_SLAVE_ADMIN", "SYSTEM_USER", "SYSTEM_VARIABLES_ADMIN",
	},
	ReplicationPrivileges: []string{"BACKUP_ADMIN", "CONNECTION_ADMIN"},
	Create:                mysqlCreateAccount,
	Restore:               mysqlRestoreAccount,
	Drop:                  func(account string) string { return "DROP USER IF EXISTS " + account },
	Initialize: func(rootPassword string) []string {
		return []string{"SET NAMES utf8mb4", "SET SESSION sql_mode = ''", "ALTER USER " + Account("root", "localhost") + Identified(rootPassword)}
	},
	CreateRoot: func(account, password string) []string {
		return []string{"CREATE USER " + account + Identified(password), grantAll(account)}
	},
	ResetRoot: func(account, password string) []string {
		return []string{
			"CREATE USER IF NOT EXISTS " + account + Identified(password),
			"ALTER USER " + account + Identified(password),
			discardOldPassword(account),
			"ALTER USER " + account + " ACCOUNT UNLOCK",
			grantAll(account),
		}
	},
	LockRoot: func(account, password string) string {
		return "ALTER USER IF EXISTS " + account + Identified(password) + " ACCOUNT LOCK"
	},
	MigrateRoot: func(password string, accounts ...string) string {
		return "ALTER USER IF EXISTS " + strings.Join(accounts, Identified(password)+", ") + Identified(password)
	},
	// The authentication plugin of the application's account is the user's choice.
	CreateOwner: func(account, password string) string {
		return "CREATE USER " + account + " IDENTIFIED BY " + Quote(password)
	},
	ResetOwner: func(account, password string) []string {
		return []string{"ALTER USER " + account + " IDENTIFIED BY " + Quote(password), discardOldPassword(account)}
	},
	CreateDatabase: createDatabase,
	GrantDatabase: func(database, account string) string {
		return "GRANT ALL ON " + Identifier(database) + ".* TO " + account
	},
	LiteralGrants: "SELECT @@global.partial_revokes",
	PreparedXA:    "XA RECOVER",
	Plugins:       "SELECT plugin, User, Host FROM mysql.user WHERE account_locked = 'N' ORDER BY 1, 2, 3",
}

func mysqlCreateAccount(a InternalAccount) []string {
	create := "CREATE USER " + a.Name + Identified(a.Password)
	if a.Replication {
		create += require(a)
	}
	return []string{create + " WITH MAX_USER_CONNECTIONS " + InternalMaxConnections + " PASSWORD EXPIRE NEVER", mysqlGrant(a)}
}

// mysqlRestoreAccount keeps a new account locked until it has its privileges: a session would keep the lack of them.
func mysqlRestoreAccount(a InternalAccount) []string {
	return []string{
		"CREATE USER IF NOT EXISTS " + a.Name + Identified(a.Password) + " ACCOUNT LOCK",
		mysqlGrant(a),
		"ALTER USER " + a.Name + Identified(a.Password) + require(a) +
			" WITH MAX_QUERIES_PER_HOUR 0 MAX_UPDATES_PER_HOUR 0 MAX_CONNECTIONS_PER_HOUR 0 MAX_USER_CONNECTIONS " + InternalMaxConnections +
			" PASSWORD EXPIRE NEVER PASSWORD HISTORY 0 PASSWORD REUSE INTERVAL 0 DAY PASSWORD REQUIRE CURRENT OPTIONAL" +
			" FAILED_LOGIN_ATTEMPTS 0 PASSWORD_LOCK_TIME 0 ACCOUNT UNLOCK",
	}
}

func require(a InternalAccount) string {
	if !a.Replication {
		return " REQUIRE NONE"
	}
	return " REQUIRE SUBJECT " + Quote(a.Subject)
}

func mysqlGrant(a InternalAccount) string {
	if !a.Replication {
		return grantAll(a.Name)
	}
	// CONNECTION_ADMIN: replicas keep reading from a server that refuses clients or has no connection left.
	privileges := "REPLICATION SLAVE, BACKUP_ADMIN, CONNECTION_ADMIN"
	if a.Group {
		privileges += ", " + GroupPrivilege
	}
	return "GRANT " + privileges + " ON *.* TO " + a.Name
}

func grantAll(account string) string { return "GRANT ALL ON *.* TO " + account + " WITH GRANT OPTION" }

func discardOldPassword(account string) string {
	return "ALTER USER " + account + " DISCARD OLD PASSWORD"
}

func createDatabase(name, characterSet, collation string) string {
	s := "CREATE DATABASE " + Identifier(name)
	if characterSet != "" {
		s += " CHARACTER SET " + Quote(characterSet)
	}
	if collation != "" {
		s += " COLLATE " + Quote(collation)
	}
	return s
}
