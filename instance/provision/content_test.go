package provision_test

import (
	"testing"

	"cnmsql.co/operator/instance/testing/mysqltest"
)

// mysqlContent and mariadbContent are what queries return on a new server.
var mysqlContent = map[string]string{
	"SELECT COUNT(*) FROM information_schema.SCHEMATA WHERE SCHEMA_NAME LIKE '%lost%'": "0",
	"SELECT @@performance_schema": "1",
	"SELECT COUNT(*) FROM mysql.user WHERE authentication_string = '' AND account_locked = 'N'":      "0",
	"SELECT COUNT(*) FROM mysql.user WHERE user LIKE 'cnmsql%' AND password_lifetime = 0":            "2",
	"SELECT GROUP_CONCAT(User) FROM mysql.user WHERE plugin <> 'caching_sha2_password'":              "owner",
	"SELECT @@innodb_flush_method <> 'nosync' AND CONCAT(@@innodb_doublewrite) IN ('ON', '1')":       "1",
	"SELECT COUNT(*) > 100 FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'performance_schema'": "1",
}

var mariadbContent = map[string]string{
	"SELECT GROUP_CONCAT(User, '@', Host ORDER BY User) FROM mysql.global_priv": "cnmsql_control@localhost,cnmsql_control_writer@localhost," +
		"cnmsql_replication@%,mariadb.sys@localhost,owner@%,root@localhost",
	"SELECT GROUP_CONCAT(GRANTEE) FROM information_schema.USER_PRIVILEGES WHERE PRIVILEGE_TYPE = 'READ_ONLY ADMIN'": "'cnmsql_control'@'localhost'",
	"SELECT GROUP_CONCAT(User) FROM mysql.user WHERE authentication_string = ''":                                    "mariadb.sys",
	"SELECT GROUP_CONCAT(SCHEMA_NAME ORDER BY BINARY SCHEMA_NAME) FROM information_schema.SCHEMATA" +
		" WHERE SCHEMA_NAME NOT LIKE '%lost+found'": "information_schema,my_app,mysql,performance_schema,sys",
	"SELECT COUNT(*) FROM mysql.db WHERE User IN ('', 'PUBLIC')": "0",
	"SELECT COUNT(*) FROM mysql.proxies_priv":                    "0",
	"SELECT COUNT(*) > 100 FROM mysql.help_topic":                "1",
	"SELECT COUNT(*) FROM sys.version":                           "1",
}

func expectRows(t *testing.T, s *mysqltest.Server, queries map[string]string) {
	t.Helper()
	for query, want := range queries {
		if got := s.Query(t, query); got != want {
			t.Errorf("%s: %q, want %q", query, got, want)
		}
	}
}
