package flavor

import (
	"fmt"

	"cnmsql.co/operator/internal/mysql/errno"
)

// RelayLogSQL is how to apply a relay log that the server would discard if its threads were simply started, and how to
// discard one that it cannot read. A flavor with KeepsRelayLog has only UseGTIDs, Reset and Unusable.
type RelayLogSQL struct {
	// SourceFile and ApplierFile are in the data directory while the server is configured as a replica.
	SourceFile, ApplierFile string
	// Seek points the stopped applier at an offset in a relay log file, leaves GTID mode and keeps the files.
	Seek func(file string, offset int64) string
	// ApplyUntil starts the applier, which stops by itself at an offset in a relay log file.
	ApplyUntil func(file string, offset int64) string
	// UseGTIDs returns to GTID mode and discards the relay log. Reset discards one that the server cannot open.
	UseGTIDs, Reset string
	// Unusable are the errors of these statements and of the applier that mean that the server cannot read its relay log.
	Unusable []uint16
	// TruncateOption makes crash recovery remove from the binary log what the storage engine had not committed. It is
	// empty if the flavor has no such option.
	TruncateOption string
}

var mariadbRelayLog = RelayLogSQL{
	SourceFile: "master.info", ApplierFile: "relay-log.info",
	// A parallel applier crashes the server (SIGSEGV) if MASTER_LOG_FILE is empty, as it is after a restart. No source
	// has a file of this name, so a receiver that a user starts fails instead of fetching old transactions.
	Seek: func(file string, offset int64) string {
		return fmt.Sprintf("CHANGE MASTER TO MASTER_USE_GTID = no, MASTER_LOG_FILE = 'relay-log-replay.000000', MASTER_LOG_POS = 4, "+
			"RELAY_LOG_FILE = %s, RELAY_LOG_POS = %d", Quote(file), offset)
	},
	ApplyUntil: func(file string, offset int64) string {
		return fmt.Sprintf("START SLAVE SQL_THREAD UNTIL RELAY_LOG_FILE = %s, RELAY_LOG_POS = %d", Quote(file), offset)
	},
	UseGTIDs: "CHANGE MASTER TO MASTER_USE_GTID = slave_pos",
	Reset:    "RESET SLAVE",
	// EE_FILENOTFOUND, ER_MASTER_INFO, ER_RELAY_LOG_FAIL, ER_RELAY_LOG_INIT, ER_SLAVE_RELAY_LOG_READ_FAILURE
	Unusable: []uint16{
		errno.OpenFile, errno.ConnectionMetadata, errno.RelayLogPurge, errno.RelayLogInit, errno.RelayLogRead,
	},
	TruncateOption: "--init-rpl-role=SLAVE",
}
