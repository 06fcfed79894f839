package flavor

import "fmt"

// DataTools describes how the programs of an image create, copy and upgrade a data directory, for a flavor whose server
// does not do that itself.
type DataTools struct {
	// Bootstrap makes the server run the statements on its standard input and exit. These options override my.cnf.
	Bootstrap []string
	// Preamble and then Scripts create the system tables. Each script is a pattern below the server's base directory.
	Preamble string
	Scripts  []string
	// Backup streams and prepares a copy, Extract unpacks the stream, and Upgrade upgrades the system tables.
	Backup, Extract, Upgrade string
	// Upgrading are the options of the server that Upgrade connects to, after Programs.Repair.
	Upgrading []string
	// PauseWrites makes all writes wait until the session ends. It does not block Backup.
	PauseWrites string
	// PositionAt returns the GTID position at an offset of a binary log, or NULL.
	PositionAt func(binlog string, offset uint64) string
	// SetPosition deletes the binary logs and durably records which transactions the data holds.
	SetPosition func(position string) []string
}

// DataTools returns nil for a flavor whose server initializes, clones and upgrades its data itself.
func (d *Dialect) DataTools() *DataTools {
	if d != nil && d == dialects[MariaDB] {
		return &mariadbData
	}
	return nil
}

var mariadbData = DataTools{
	// The caller syncs the volume afterwards.
	Bootstrap: []string{
		"--bootstrap", "--silent-startup", "--skip-log-bin", "--skip-networking", "--read-only=OFF", "--autocommit=ON",
		"--transaction-read-only=OFF", "--sql-mode=", "--enforce-storage-engine=", "--innodb-force-primary-key=OFF",
		"--max-allowed-packet=16M", "--max-statement-time=0", "--strict-password-validation=OFF",
		"--debug-no-sync", "--innodb-flush-log-at-trx-commit=0",
	},
	Preamble: "CREATE DATABASE IF NOT EXISTS mysql;\nUSE mysql;\nSET @auth_root_socket = NULL;\n",
	// The scripts of mariadb-install-db, in its order, without the test database. 10.11 calls the directory and the files mysql.
	Scripts: []string{
		"share/m*/m*_system_tables.sql", "share/m*/m*_performance_tables.sql", "share/m*/m*_system_tables_data.sql",
		"share/m*/fill_help_tables.sql", "share/m*/maria_add_gis_sp_bootstrap.sql", "share/m*/m*_sys_schema.sql",
	},
	Backup:      "mariadb-backup",
	Extract:     "mbstream",
	Upgrade:     "mariadb-upgrade",
	Upgrading:   []string{"--skip-grant-tables", "--transaction-read-only=OFF", "--max-statement-time=0", "--max-user-connections=0", "--init-connect="},
	PauseWrites: "FLUSH LOCAL TABLES WITH READ LOCK",
	PositionAt: func(binlog string, offset uint64) string {
		return fmt.Sprintf("SELECT BINLOG_GTID_POS(%s, %d)", Quote(binlog), offset)
	},
	// With gtid_binlog_state the server refuses a replica that needs earlier transactions, instead of skipping them.
	SetPosition: func(position string) []string {
		return []string{
			"RESET MASTER", "SET GLOBAL gtid_binlog_state = " + Quote(position), "SET GLOBAL gtid_slave_pos = " + Quote(position), "FLUSH LOCAL ENGINE LOGS",
		}
	},
}
