package flavor

// Snapshot describes how a server is paused for a volume snapshot, and how the snapshot is opened.
type Snapshot struct {
	// StopsApplier is set if a replica is paused by stopping its applier. Otherwise it is paused by Lock.
	StopsApplier bool
	// Lock waits briefly for the commits in flight, and blocks new ones until the session ends.
	Lock []string
	// BlockDDL keeps DDL statements out of a snapshot of a running server, until the session ends. It is empty if crash
	// recovery logs no transaction of its own for them.
	BlockDDL []string
	// Flush makes the data directory of a paused server recoverable without the binary log.
	Flush []string
	// RedoPositions returns the end of the redo log, and how much of it is on disk. It is empty if Flush always writes all
	// of it.
	RedoPositions string
	// Position returns the transactions of a running server that has a binary log.
	Position string
	// Recover are the options of the crash recovery, besides those of the binary log.
	Recover []string
	// RollBackPrepared is the option that rolls back unfinished commits in a snapshot without a binary log. It is empty if
	// a paused server has none.
	RollBackPrepared string
	// Channels are the patterns of the files in the data directory that describe replication channels.
	Channels []string
}

// Snapshot returns the flavor's table. It is shared and must not be modified.
func (d *Dialect) Snapshot() *Snapshot {
	if d != nil && d == dialects[MariaDB] {
		return &mariadbSnapshot
	}
	return &mysqlSnapshot
}

var mysqlSnapshot = Snapshot{
	StopsApplier: true,
	Lock:         []string{"SET SESSION lock_wait_timeout = 1", "FLUSH LOCAL TABLES WITH READ LOCK"},
	// A new binary log file makes the server store all GTIDs in mysql.gtid_executed.
	Flush:    []string{"FLUSH LOCAL BINARY LOGS", "FLUSH LOCAL ENGINE LOGS"},
	Position: "SELECT @@global.gtid_executed",
	Recover:  []string{"--innodb-doublewrite=ON"},
}

var mariadbSnapshot = Snapshot{
	Lock:     []string{"SET SESSION lock_wait_timeout = 1", "BACKUP STAGE START", "BACKUP STAGE BLOCK_COMMIT"},
	BlockDDL: []string{"SET SESSION lock_wait_timeout = 1", "BACKUP STAGE START", "BACKUP STAGE BLOCK_DDL"},
	Flush:    []string{"FLUSH LOCAL ENGINE LOGS"},
	// In 10.11, that statement obeys innodb_flush_log_at_trx_commit: with 0 it does nothing.
	RedoPositions: `SELECT MAX(IF(VARIABLE_NAME = 'INNODB_LSN_CURRENT', VARIABLE_VALUE, NULL)),
 MAX(IF(VARIABLE_NAME = 'INNODB_LSN_FLUSHED', VARIABLE_VALUE, NULL)) FROM information_schema.GLOBAL_STATUS`,
	Position: "SELECT @@global.gtid_binlog_pos",
	// As a semi-sync replica, some versions would truncate the binary log and others would not.
	Recover: []string{"--innodb-doublewrite=ON", "--rpl-semi-sync-slave-enabled=OFF"},
	// Lock does not wait for a parallel applier's transaction that is prepared and waits for its turn to commit. The
	// position does not include it. The option leaves the XA transactions of applications prepared.
	RollBackPrepared: "--tc-heuristic-recover=ROLLBACK",
	Channels:         []string{"master*.info", "relay-log*.info", "multi-master.info"},
}
