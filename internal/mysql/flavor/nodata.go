package flavor

import (
	"strconv"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// EmptyTransaction returns MySQL's statements that commit one GTID with this original commit time. The session cannot be
// used afterwards.
func EmptyTransaction(id gtid.Set, at time.Time) []string {
	return []string{
		"SET SESSION original_commit_timestamp = " + strconv.FormatInt(at.UnixMicro(), 10),
		"SET SESSION gtid_next = " + Quote(id.String()),
		"COMMIT",
	}
}

// RestartBinaryLog returns MariaDB's statements that delete the binary logs and start a new one at a position. The relay
// log and gtid_slave_pos stay.
func RestartBinaryLog(position gtid.Set) []string {
	return []string{"FLUSH LOCAL ENGINE LOGS", "RESET MASTER", "SET GLOBAL gtid_binlog_state = " + Quote(position.String())}
}
