package flavor

import (
	"path"
	"strconv"
)

// RecoveryChannel is the replication channel that replays archived transactions. Its files are <relay_log>-<channel>.
const RecoveryChannel = "recovery"

// Recovery describes the server that takes, restores or verifies a backup, and what archiving reads from a primary.
type Recovery struct {
	// Isolate and Small are added to the options that all flavors share. Isolate lifts the limits of a Cluster's
	// server, to which Replay adds; Small fits it into a Job.
	Isolate, Small []string
	// Account creates the temporary account. StatementTimeout is the session variable that limits a statement's time.
	Account          func(account, password string) string
	StatementTimeout string
	// AccountsMatching lists the name and the host of each account whose name matches a regular expression.
	AccountsMatching func(pattern string) string
	// Executed returns the transactions that the data holds, without a binary log.
	Executed string
	// SetExecuted records them in a copy that does not know them. It is nil if every copy does.
	SetExecuted func(gtids string) string
	// ForgetSource removes the donor's replication settings from a copy.
	ForgetSource string
	// GroupChannels lists the channels of Group Replication, which ForgetSource skips. It is empty without that feature.
	GroupChannels string

	// Applier are the options of replay, with at most so many workers.
	Applier func(workers int) []string
	// Apply starts the applier on a relay log file, Wait waits a second for it, and Reset removes the channel.
	Apply func(file string) []string
	Wait  func(gtids string) string
	Reset []string
	// Status has the column Running. Workers lists the parallel workers; it is empty if replay is serial.
	Status, Running, Workers string
	// StateFile is in the binary log's directory. A server without binary logs reads from it what precedes its first.
	StateFile string

	// Committed returns the file and the offset up to which the binary log is committed, as rows of name and value. It
	// is empty if the executed set has only committed transactions.
	Committed string
}

// Recovery returns the flavor's table. It is shared and must not be modified.
func (d *Dialect) Recovery() *Recovery {
	if d != nil && d == dialects[MariaDB] {
		return &mariadbRecovery
	}
	return &mysqlRecovery
}

const (
	forRecovery     = " FOR CHANNEL '" + RecoveryChannel + "'"
	recoveryName    = " '" + RecoveryChannel + "'"
	temporaryLimits = " WITH MAX_USER_CONNECTIONS 100 PASSWORD EXPIRE NEVER"
)

func accountsMatching(pattern string) string {
	return "SELECT User AS name, Host AS host FROM mysql.user WHERE User REGEXP " + Quote(pattern)
}

var mysqlRecovery = Recovery{
	Isolate: []string{
		"--log-replica-updates=OFF", "--replica-preserve-commit-order=OFF", "--super-read-only=OFF", "--offline-mode=OFF",
		"--loose-group-replication=OFF", "--sql-require-primary-key=OFF",
		"--event-scheduler=DISABLED", "--rpl-stop-replica-timeout=3600", "--replica-max-allowed-packet=1G",
		// The password policy of the data must not reject the temporary account or the passwords in the Secrets.
		"--password-history=0", "--password-reuse-interval=0", "--loose-validate-password.policy=LOW",
		"--loose-validate-password.length=0", "--loose-validate-password.number-count=0",
		"--loose-validate-password.mixed-case-count=0", "--loose-validate-password.special-char-count=0",
	},
	Small: []string{
		"--innodb-dedicated-server=OFF", "--innodb-buffer-pool-instances=1", "--loose-innodb-redo-log-capacity=96M",
		"--performance-schema-error-size=0", "--performance-schema-digests-size=100", "--performance-schema-max-digest-length=0",
		"--performance-schema-max-sql-text-length=0", "--performance-schema-max-memory-classes=0",
		"--performance-schema-events-statements-history-long-size=10", "--performance-schema-events-waits-history-long-size=10",
		"--performance-schema-events-stages-history-long-size=10", "--performance-schema-events-transactions-history-long-size=10",
		// No client connects over the network, and generating keys takes time.
		"--auto-generate-certs=OFF", "--loose-sha256-password-auto-generate-rsa-keys=OFF", "--caching-sha2-password-auto-generate-rsa-keys=OFF",
	},
	Account: func(account, password string) string {
		return "CREATE USER " + account + Identified(password) + temporaryLimits
	},
	AccountsMatching: accountsMatching,
	StatementTimeout: "max_execution_time",
	Executed:         "SELECT @@global.gtid_executed",
	ForgetSource:     "RESET REPLICA ALL",
	GroupChannels:    "SELECT CHANNEL_NAME AS channel FROM performance_schema.replication_connection_configuration WHERE CHANNEL_NAME LIKE 'group_replication%'",
	Applier: func(workers int) []string {
		return []string{"--replica-parallel-workers=" + strconv.Itoa(workers), "--replica-transaction-retries=1000"}
	},
	// The channel needs a host. Its receiver is never started.
	Apply: func(file string) []string {
		return []string{
			"CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'recovery.invalid', RELAY_LOG_FILE = " + Quote(file) + ", RELAY_LOG_POS = 4" + forRecovery,
			"START REPLICA SQL_THREAD" + forRecovery,
		}
	},
	Wait:    func(gtids string) string { return "DO WAIT_FOR_EXECUTED_GTID_SET(" + Quote(gtids) + ", 1)" },
	Reset:   []string{"STOP REPLICA" + forRecovery, "RESET REPLICA ALL" + forRecovery},
	Status:  ShowReplicaStatus + forRecovery,
	Running: "Replica_SQL_Running",
	Workers: "SELECT APPLYING_TRANSACTION, LAST_ERROR_NUMBER, LAST_ERROR_MESSAGE" +
		" FROM performance_schema.replication_applier_status_by_worker WHERE CHANNEL_NAME =" + recoveryName,
}

var mariadbRecovery = Recovery{
	Isolate: []string{
		"--log-slave-updates=OFF", "--max-user-connections=0", "--transaction-read-only=OFF", "--max-statement-time=0",
		"--innodb-force-primary-key=OFF", "--slave-max-allowed-packet=1G", "--strict-password-validation=OFF",
		"--skip-ssl", "--require-secure-transport=OFF",
		// With DISABLED, the applier fails on CREATE EVENT.
		"--event-scheduler=OFF",
	},
	Small: []string{"--performance-schema=OFF", "--aria-pagecache-buffer-size=8M", "--loose-innodb-buffer-pool-size-max=128M"},
	Account: func(account, password string) string {
		return "CREATE USER " + account + mariadbIdentified(password) + temporaryLimits
	},
	AccountsMatching: accountsMatching,
	StatementTimeout: "max_statement_time",
	Executed:         "SELECT @@global.gtid_slave_pos",
	SetExecuted:      func(gtids string) string { return SetGlobal("gtid_slave_pos", Quote(gtids)) },
	ForgetSource:     "RESET SLAVE ALL",
	// A serial applier runs one transaction at a time, so its position in the file shows whether it is working.
	Applier: func(int) []string { return []string{"--slave-parallel-threads=0"} },
	// GTID mode would delete the file. The applier records gtid_slave_pos without it too.
	Apply: func(file string) []string {
		file = path.Base(file) // The server does not find a file by its path.
		return []string{
			"CHANGE MASTER" + recoveryName + " TO MASTER_HOST = 'recovery.invalid', MASTER_USE_GTID = no, RELAY_LOG_FILE = " + Quote(file) + ", RELAY_LOG_POS = 4",
			"START SLAVE" + recoveryName + " SQL_THREAD",
		}
	},
	Wait:      func(gtids string) string { return "DO MASTER_GTID_WAIT(" + Quote(gtids) + ", 1)" },
	Reset:     []string{"STOP SLAVE" + recoveryName, "RESET SLAVE" + recoveryName + " ALL"},
	Status:    "SHOW SLAVE" + recoveryName + " STATUS",
	Running:   "Slave_SQL_Running",
	StateFile: "binlog.state",
	Committed: "SHOW STATUS WHERE Variable_name IN ('Binlog_snapshot_file', 'Binlog_snapshot_position')",
}
