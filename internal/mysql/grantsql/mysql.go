package grantsql

import (
	"encoding/json"
	"errors"
	"slices"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// mysql stores the Annotation in the account's ATTRIBUTE. The server logs a password as its hash.
var mysql = Dialect{
	Name:           "MySQL",
	PartialRevokes: true,
	PrefixLengths:  true,
	Probe:          flavor.CreateHeartbeatDatabase,
	ReadSettings:   "SELECT @@global.partial_revokes, @@global.lower_case_table_names, @@global.skip_name_resolve" + allRows,
	ReadAccount: func(n Name) string {
		return "SELECT plugin, authentication_string, JSON_UNQUOTE(JSON_EXTRACT(User_attributes, '$.additional_password'))," +
			" JSON_EXTRACT(User_attributes, '$.metadata'), CASE ssl_type WHEN '' THEN 'NONE' WHEN 'ANY' THEN 'SSL' ELSE ssl_type END," +
			" JSON_ARRAY(max_user_connections, max_questions, max_updates, max_connections), account_locked FROM mysql.user" + n.where() + allRows
	},
	ParseAccount: mysqlParseAccount,
	ReadExpired: func(n Name) string {
		const days = "COALESCE(password_lifetime, @@global.default_password_lifetime)"
		return "SELECT 1 FROM mysql.user" + n.where() + " AND (password_expired = 'Y' OR " +
			"TIMESTAMPDIFF(DAY, password_last_changed, NOW()) >= NULLIF(" + days + ", 0))" + allRows
	},
	ReadAgeing: func(n Name) string {
		return "SELECT 1 FROM mysql.user" + n.where() + " AND password_lifetime IS NULL AND @@global.default_password_lifetime > 0" + allRows
	},
	ReadSchemaGrants: "SELECT User, Host, Db, User_attributes->>'$.metadata.cnmsql.owner' FROM mysql.db JOIN mysql.user USING (User, Host)" +
		" WHERE LOCATE('_', Db) > 0" + allRows,
	ReadDeadlines: "SELECT User, Host, JSON_EXTRACT(User_attributes, '$.metadata.cnmsql.discardAt') AS deadline FROM mysql.user" +
		" HAVING deadline > 0" + allRows,
	ReadOwned: "SELECT User, Host, account_locked = 'Y' AND User_attributes->>'$.metadata.cnmsql.removed' = 'true' FROM mysql.user" +
		" WHERE User_attributes->>'$.metadata.cnmsql.owner' <> ''" + allRows,
	Create: func(n Name, password string, a Annotation) []string {
		return []string{"CREATE USER " + n.SQL() + " IDENTIFIED BY " + flavor.Quote(password) + " ACCOUNT LOCK ATTRIBUTE " + a.quoted()}
	},
	SetPassword: mysqlSetPassword,
	DiscardOld:  func(n Name, _ Credential) string { return "ALTER USER " + n.SQL() + " DISCARD OLD PASSWORD" },
	Annotate: func(n Name, a Annotation) []string {
		return []string{"ALTER USER " + n.SQL() + " ATTRIBUTE " + a.quoted()}
	},
	privileges: privileges(nil, nil, []string{"CREATE ROLE", "DROP ROLE", "REPLICATION CLIENT"}, nil),
	dynamic:    true,
}

// mysqlSetPassword keeps the account's plugin if that takes a password. A change of plugin cannot retain the old one.
func mysqlSetPassword(n Name, password string, current Credential, retain *Annotation) []string {
	if !slices.Contains([]string{flavor.AuthPlugin, "mysql_native_password", "sha256_password"}, current.Plugin) {
		return []string{"ALTER USER " + n.SQL() + flavor.Identified(password)}
	}
	statement := "ALTER USER " + n.SQL() + " IDENTIFIED BY " + flavor.Quote(password)
	if retain != nil && current.Hash != "" {
		statement += " RETAIN CURRENT PASSWORD ATTRIBUTE " + retain.quoted()
	}
	return []string{statement}
}

func mysqlParseAccount(row []string) (Account, error) {
	var limits [4]int64
	if len(row) != 7 || json.Unmarshal([]byte(row[5]), &limits) != nil {
		return Account{}, errors.New("unexpected row in mysql.user")
	}
	a := Account{
		Current: Credential{row[0], row[1]}, Annotation: ParseAnnotation(row[3]), Locked: row[6] == "Y",
		Options: Options{row[4], limits[0], limits[1], limits[2], limits[3]},
	}
	if row[2] != "" {
		a.Old = []Credential{{row[0], row[2]}}
	}
	return a, nil
}
