// Package hostedtest has the SQL that makes a plain server look like a hosted service.
//
// The accounts and privileges follow the providers' documentation. The tables' columns, the procedures' bodies and the
// exact partial revokes are not documented, and are approximations. A plain server cannot have a provider's own
// privileges, authentication plugins or purging of binary logs.
//
// The package is pure.
package hostedtest

import (
	"slices"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// Fixture is one service. Run each list in order on one session, as an account with all privileges. Those for MySQL need
// 8.0 or later.
type Fixture struct {
	Name   string
	Flavor flavor.Flavor
	// Setup applies the service's default settings, and creates its accounts, roles, tables and procedures.
	Setup []string
	// Retain makes the service keep its binary logs, as its customer must before a migration.
	Retain []string
	// Background is one round of the service's logged writes. It can be repeated.
	Background []string
	// Parameters are the spec.mysql.parameters that match the service's settings.
	Parameters map[string]string

	// role or else grants give an administrator its privileges.
	role   string
	grants func(account string) []string
}

// All returns every fixture.
func All() []Fixture { return []Fixture{RDS(), RDSMariaDB(), Aurora(), CloudSQL(), Azure()} }

// User returns the statements that create name@'%' as the service creates its customer's administrator.
func (f Fixture) User(name, password string) []string {
	account := flavor.Account(name, "%")
	create := []string{"CREATE USER " + account + " IDENTIFIED BY " + flavor.Quote(password)}
	if f.role == "" {
		return append(create, f.grants(account)...)
	}
	return append(create, "GRANT "+f.role+" TO "+account, "SET DEFAULT ROLE "+f.role+" TO "+account)
}

// common are the privileges that every service gives to an administrator.
const common = "SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, RELOAD, PROCESS, REFERENCES, INDEX, ALTER, SHOW DATABASES, " +
	"CREATE TEMPORARY TABLES, LOCK TABLES, EXECUTE, REPLICATION SLAVE, REPLICATION CLIENT, CREATE VIEW, SHOW VIEW, " +
	"CREATE ROUTINE, ALTER ROUTINE, CREATE USER, EVENT, TRIGGER"

const commonMySQL = common + ", CREATE ROLE, DROP ROLE, APPLICATION_PASSWORD_ADMIN, ROLE_ADMIN, XA_RECOVER_ADMIN"

func grant(privileges, account string) string {
	return "GRANT " + privileges + " ON *.* TO " + account + " WITH GRANT OPTION"
}

func serviceAccounts(privileges string, accounts ...string) (list []string) {
	for _, a := range accounts {
		list = append(list, "CREATE USER "+a+" IDENTIFIED BY 'Provider-1'", "GRANT "+privileges+" ON *.* TO "+a)
	}
	return list
}

func amazon(name string, kind flavor.Flavor, sqlMode string) Fixture {
	return Fixture{
		Name: name, Flavor: kind, Parameters: map[string]string{"sql_mode": sqlMode},
		Setup: slices.Concat(serviceAccounts("ALL", "rdsadmin@localhost"), serviceAccounts("REPLICATION SLAVE", "rdsrepladmin@'%'"), []string{
			"SET GLOBAL sql_mode = " + flavor.Quote(sqlMode),
			"CREATE TABLE mysql.rds_heartbeat2 (id INT PRIMARY KEY, value BIGINT)",
			"CREATE TABLE mysql.rds_sysinfo (name VARCHAR(100) PRIMARY KEY, value VARCHAR(100))",
			"CREATE TABLE mysql.rds_configuration (name VARCHAR(100) PRIMARY KEY, value VARCHAR(100))",
			"INSERT INTO mysql.rds_configuration VALUES ('binlog retention hours', NULL)",
			"CREATE DEFINER = rdsadmin@localhost PROCEDURE mysql.rds_set_configuration(setting VARCHAR(100), amount INT)" +
				" UPDATE mysql.rds_configuration SET value = amount WHERE name = setting",
			"CREATE DEFINER = rdsadmin@localhost PROCEDURE mysql.rds_show_configuration() SELECT * FROM mysql.rds_configuration",
		}),
		Retain: []string{"CALL mysql.rds_set_configuration('binlog retention hours', 168)"},
		Background: []string{
			// RDS logs its heartbeat as a statement.
			"SET SESSION binlog_format = 'STATEMENT'",
			"INSERT INTO mysql.rds_heartbeat2 (id, value) VALUES (1, 1) ON DUPLICATE KEY UPDATE value = value + 1",
			"SET SESSION binlog_format = 'ROW'",
			"REPLACE INTO mysql.rds_sysinfo VALUES ('innodb_txn_key', NOW(6))",
		},
	}
}

// RDS is Amazon RDS for MySQL from 8.0.36 on.
func RDS() Fixture {
	f := amazon("RDS", flavor.MySQL, "NO_ENGINE_SUBSTITUTION")
	f.role = "rds_superuser_role"
	f.Setup = append(f.Setup, "CREATE ROLE "+f.role, grant(commonMySQL, f.role))
	return f
}

// RDSMariaDB is Amazon RDS for MariaDB.
func RDSMariaDB() Fixture {
	f := amazon("RDS for MariaDB", flavor.MariaDB, "STRICT_TRANS_TABLES,ERROR_FOR_DIVISION_BY_ZERO,NO_AUTO_CREATE_USER,NO_ENGINE_SUBSTITUTION")
	f.grants = func(account string) []string { return []string{grant(common, account)} }
	return f
}

// Aurora is Aurora MySQL version 3. Its administrator bypasses read_only.
func Aurora() Fixture {
	f := amazon("Aurora", flavor.MySQL, "")
	f.role = "rds_superuser_role"
	f.Setup = append(f.Setup, "CREATE ROLE AWS_LOAD_S3_ACCESS, AWS_SELECT_S3_ACCESS, AWS_LAMBDA_ACCESS, "+f.role,
		grant(commonMySQL+", CONNECTION_ADMIN, SHOW_ROUTINE", f.role),
		"CREATE TABLE mysql.aurora_s3_load_history (id SERIAL PRIMARY KEY, file_name TEXT)")
	f.Background = append(f.Background, "INSERT INTO mysql.aurora_s3_load_history (file_name) VALUES ('orders.csv')")
	return f
}

// CloudSQL is Google Cloud SQL for MySQL. Its administrator bypasses read_only.
func CloudSQL() Fixture {
	const role = "cloudsqlsuperuser"
	return Fixture{
		Name: "Cloud SQL", Flavor: flavor.MySQL, role: role, Parameters: map[string]string{"partial_revokes": "ON"},
		Setup: slices.Concat(
			serviceAccounts("ALL", "cloudsqlimport@localhost", "cloudsqlexport@'127.0.0.1'", "cloudsqloneshot@'127.0.0.1'", "cloudsqlapplier@localhost"),
			serviceAccounts("REPLICATION SLAVE", "cloudsqlreplica@'%'"),
			[]string{
				"SET GLOBAL partial_revokes = ON", "CREATE ROLE cloudiamgroup, " + role,
				grant(commonMySQL+", SHUTDOWN, CREATE TABLESPACE, CONNECTION_ADMIN, SHOW_ROUTINE", role),
				"REVOKE CREATE, DROP, INDEX, ALTER, CREATE VIEW, CREATE ROUTINE, ALTER ROUTINE ON mysql.* FROM " + role,
				"CREATE TABLE mysql.heartbeat (id INT PRIMARY KEY, master_time DATETIME(6))",
				"CREATE TABLE mysql.audit_log_rules (id SERIAL PRIMARY KEY, username TEXT)",
				"CREATE TABLE mysql.cloudsql_replica_index (id SERIAL PRIMARY KEY, definition TEXT)",
				"CREATE PROCEDURE mysql.cloudsql_list_audit_rule() SELECT * FROM mysql.audit_log_rules",
			}),
		Background: []string{"REPLACE INTO mysql.heartbeat VALUES (1, NOW(6))", "INSERT INTO mysql.audit_log_rules (username) VALUES ('*')"},
	}
}

// Azure is Azure Database for MySQL, Flexible Server. The service also has lower_case_table_names=1, which SQL cannot set.
func Azure() Fixture {
	return Fixture{
		Name: "Azure", Flavor: flavor.MySQL, Parameters: map[string]string{"sql_generate_invisible_primary_key": "ON"},
		grants: func(account string) []string { return []string{grant(commonMySQL, account)} },
		Setup: append(serviceAccounts("ALL", "azure_superuser@localhost", "azure_superuser@'127.0.0.1'"),
			"SET GLOBAL sql_generate_invisible_primary_key = ON", "SET GLOBAL binlog_expire_logs_seconds = 0", "SET GLOBAL binlog_row_image = 'MINIMAL'",
			"CREATE TABLE mysql.__az_state__ (id INT PRIMARY KEY, updated DATETIME(6))",
			"CREATE DEFINER = azure_superuser@localhost PROCEDURE mysql.az_kill(id BIGINT) KILL id"),
		Retain:     []string{"SET GLOBAL binlog_expire_logs_seconds = 604800"},
		Background: []string{"REPLACE INTO mysql.__az_state__ VALUES (1, NOW(6))"},
	}
}
