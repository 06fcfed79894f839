package grantsql

import (
	"crypto/sha1" // #nosec G505 -- the server's password hash
	"encoding/json"
	"errors"
	"fmt"

	"cnmsql.co/operator/internal/mysql/flavor"
)

const (
	nativePlugin  = "mysql_native_password"
	readOnlyAdmin = "READ_ONLY ADMIN"
)

// mariadb has no account attributes, so a table stores the Annotation. The row is written before the account statement:
// after an interruption, no account lacks its owner and no old password its deadline. The server logs account
// statements verbatim, so passwords are set by their hash.
var mariadb = Dialect{
	Name:                "MariaDB",
	Bypass:              readOnlyAdmin,
	RevokesRolesByReset: true,
	Writer:              flavor.WriterUser,
	// Otherwise a GRANT would recreate an account that was just dropped, without a password.
	Session:       []string{"SET SESSION sql_mode = 'NO_AUTO_CREATE_USER'"},
	Probe:         "REPLACE INTO heartbeat.accounts VALUES ('', '', JSON_OBJECT('probe', NOW(6)))",
	ReadSettings:  "SELECT 0, @@global.lower_case_table_names, @@global.skip_name_resolve" + allRows,
	ReadAccount:   func(n Name) string { return "SELECT Priv FROM mysql.global_priv" + n.where() + allRows },
	ParseAccount:  mariadbParseAccount,
	ReadExpired:   mariadbReadExpired,
	ReadAgeing:    mariadbReadAgeing,
	ReadDeadlines: "SELECT User, Host, JSON_VALUE(annotation, '$.cnmsql.discardAt') AS deadline FROM heartbeat.accounts HAVING deadline > 0" + allRows,
	ReadOwned: "SELECT a.User, a.Host, JSON_CONTAINS(p.Priv, 'true', '$.account_locked') AND JSON_CONTAINS(a.annotation, 'true', '$.cnmsql.removed')" +
		" FROM mysql.global_priv p JOIN heartbeat.accounts a ON a.User = p.User AND a.Host = p.Host" +
		" WHERE JSON_VALUE(a.annotation, '$.cnmsql.owner') <> ''" + allRows,
	Marks: &MarkTable{
		Find: "SELECT 1 FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'heartbeat' AND TABLE_NAME = 'accounts'" + allRows,
		Create: []string{
			flavor.CreateHeartbeatDatabase,
			"CREATE TABLE IF NOT EXISTS heartbeat.accounts (User varchar(128) NOT NULL, Host varchar(255) NOT NULL, annotation text NOT NULL," +
				" PRIMARY KEY (User, Host)) ENGINE=InnoDB ROW_FORMAT=DYNAMIC CHARACTER SET utf8mb4 COLLATE utf8mb4_bin",
		},
		Read:   func(n Name) string { return "SELECT annotation FROM heartbeat.accounts" + n.where() + allRows },
		Delete: func(n Name) string { return "DELETE FROM heartbeat.accounts" + n.where() },
	},
	Create: func(n Name, password string, a Annotation) []string {
		return append(mariadbAnnotate(n, a), "CREATE USER "+n.SQL()+" IDENTIFIED VIA "+native(NativeHash(password))+" ACCOUNT LOCK")
	},
	SetPassword: func(n Name, password string, current Credential, retain *Annotation) []string {
		statement := "ALTER USER " + n.SQL() + " IDENTIFIED VIA " + native(NativeHash(password))
		if retain == nil || current.Plugin != nativePlugin || len(current.Hash) != len(NativeHash("")) {
			return []string{statement}
		}
		return append(mariadbAnnotate(n, *retain), statement+" OR "+native(current.Hash))
	},
	DiscardOld: func(n Name, current Credential) string {
		return "ALTER USER " + n.SQL() + " IDENTIFIED VIA " + flavor.Identifier(current.Plugin) + " USING " + flavor.Quote(current.Hash)
	},
	Annotate: mariadbAnnotate,
	privileges: privileges([]string{"DELETE HISTORY"}, []string{"SHOW CREATE ROUTINE"}, []string{"BINLOG MONITOR", "SLAVE MONITOR"}, []string{
		"BINLOG ADMIN", "BINLOG REPLAY", "CONNECTION ADMIN", "FEDERATED ADMIN", readOnlyAdmin, "REPLICATION MASTER ADMIN",
		"REPLICATION SLAVE ADMIN", "SET USER",
	}),
	aliases: map[string]string{
		"READ ONLY ADMIN": readOnlyAdmin, "REPLICATION CLIENT": "BINLOG MONITOR", "REPLICA MONITOR": "SLAVE MONITOR",
		"REPLICATION REPLICA": "REPLICATION SLAVE", "REPLICATION REPLICA ADMIN": "REPLICATION SLAVE ADMIN",
	},
}

// NativeHash returns the hash that mysql_native_password stores.
func NativeHash(password string) string {
	first := sha1.Sum([]byte(password))           // #nosec G401 -- the server's password hash
	return fmt.Sprintf("*%X", sha1.Sum(first[:])) // #nosec G401 -- the server's password hash
}

func native(hash string) string { return nativePlugin + " USING " + flavor.Quote(hash) }

func mariadbAnnotate(n Name, a Annotation) []string {
	return []string{"REPLACE INTO heartbeat.accounts VALUES (" + flavor.Quote(n.User) + ", " + flavor.Quote(n.Host) + ", " + a.quoted() + ")"}
}

// mariadbReadExpired relies on the server's encoding: a change time of 0 is PASSWORD EXPIRE, a lifetime of -1 the default.
func mariadbReadExpired(n Name) string {
	const (
		changed = "CAST(JSON_VALUE(Priv, '$.password_last_changed') AS SIGNED)"
		days    = "COALESCE(NULLIF(CAST(JSON_VALUE(Priv, '$.password_lifetime') AS SIGNED), -1), @@global.default_password_lifetime)"
	)
	return "SELECT 1 FROM mysql.global_priv" + n.where() + " AND (" + changed + " = 0 OR UNIX_TIMESTAMP() - " + changed +
		" >= 86400 * NULLIF(" + days + ", 0))" + allRows
}

func mariadbReadAgeing(n Name) string {
	return "SELECT 1 FROM mysql.global_priv" + n.where() +
		" AND COALESCE(JSON_VALUE(Priv, '$.password_lifetime'), '-1') = '-1' AND @@global.default_password_lifetime > 0" + allRows
}

func mariadbParseAccount(row []string) (Account, error) {
	type credential struct {
		Plugin string `json:"plugin"`
		Hash   string `json:"authentication_string"`
	}
	var priv struct {
		credential
		// Or has an empty entry in the place of the main credential.
		Or              []credential `json:"auth_or"`
		Locked          bool         `json:"account_locked"`
		SSLType         int          `json:"ssl_type"`
		UserConnections int64        `json:"max_user_connections"`
		Queries         int64        `json:"max_questions"`
		Updates         int64        `json:"max_updates"`
		Connections     int64        `json:"max_connections"`
	}
	if len(row) != 1 || json.Unmarshal([]byte(row[0]), &priv) != nil {
		return Account{}, errors.New("unexpected row in mysql.global_priv")
	}
	require, known := map[int]string{0: "NONE", 1: "SSL", 2: "X509"}[priv.SSLType]
	if !known {
		require = "SPECIFIED"
	}
	a := Account{
		Current: Credential(priv.credential), Locked: priv.Locked,
		Options: Options{require, priv.UserConnections, priv.Queries, priv.Updates, priv.Connections},
	}
	for _, c := range priv.Or {
		if c.Plugin != "" {
			a.Old = append(a.Old, Credential(c))
		}
	}
	return a, nil
}
