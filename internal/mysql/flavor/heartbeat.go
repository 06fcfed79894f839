package flavor

import (
	"fmt"
	"strconv"
	"time"
)

// HeartbeatSource is the source UUID of the heartbeat GTIDs in every Cluster. It is derived from the name
// https://cnmsql.co/heartbeat and belongs to no server. Package mysql explains why heartbeats have their own source.
const HeartbeatSource = "29097d16-3f4e-5a7c-9eab-aac8df9156a3"

// The table has pt-heartbeat's name and columns, so that tools for that table can read it. One more column holds the
// primary generation of the write. The position columns stay empty, because positions are GTIDs here.
const (
	HeartbeatDatabase    = "heartbeat"
	CreateHeartbeatTable = "CREATE TABLE IF NOT EXISTS heartbeat.heartbeat (" +
		"ts varchar(26) CHARACTER SET ascii NOT NULL, server_id int unsigned NOT NULL PRIMARY KEY," +
		" file varchar(255) CHARACTER SET ascii DEFAULT NULL, position bigint unsigned DEFAULT NULL," +
		" relay_master_log_file varchar(255) CHARACTER SET ascii DEFAULT NULL, exec_master_log_pos bigint unsigned DEFAULT NULL," +
		" generation bigint DEFAULT NULL) ENGINE=InnoDB"
	// AddHeartbeatGeneration adds that column to a table that pt-heartbeat created.
	AddHeartbeatGeneration  = "ALTER TABLE heartbeat.heartbeat ADD COLUMN generation bigint DEFAULT NULL"
	CreateHeartbeatDatabase = "CREATE DATABASE IF NOT EXISTS " + HeartbeatDatabase
	// TryHeartbeatTable succeeds if the table has pt-heartbeat's columns.
	TryHeartbeatTable = "SELECT ts, server_id, file, position FROM heartbeat.heartbeat LIMIT 0"
	ReadHeartbeats    = "SELECT server_id, ts, COALESCE(generation, 0) FROM heartbeat.heartbeat"
	// NumberAutomatically and Rollback undo NumberStamp.
	NumberAutomatically = "SET SESSION gtid_next = 'AUTOMATIC'"
	Rollback            = "ROLLBACK"
)

// HeartbeatSession holds the session variables for heartbeat writes. A write is logged as a statement with only
// constants, so it has the same effect on a server whose row differs or is missing.
var HeartbeatSession = map[string]string{"binlog_format": "'STATEMENT'", "transaction_isolation": "'REPEATABLE-READ'"}

// stampLayout is the format of a heartbeat's UTC time, as pt-heartbeat --utc writes it.
const stampLayout = "2006-01-02T15:04:05.000000"

// NumberStamp returns the statement that assigns the heartbeat GTID with this number to the session's next transaction.
func NumberStamp(number uint64) string {
	return "SET SESSION gtid_next = '" + HeartbeatSource + ":" + strconv.FormatUint(number, 10) + "'"
}

// Stamp returns the statement that writes a heartbeat.
func Stamp(serverID uint32, generation int64, at time.Time) string {
	return fmt.Sprintf("REPLACE INTO heartbeat.heartbeat (ts, server_id, generation) VALUES ('%s', %d, %d)",
		at.UTC().Format(stampLayout), serverID, generation)
}

// ParseStamp parses a heartbeat's time, including one that pt-heartbeat --utc wrote.
func ParseStamp(text string) (time.Time, error) {
	at, err := time.Parse("2006-01-02T15:04:05", text) // a fraction of a second is accepted
	if err != nil {
		return time.Time{}, fmt.Errorf("invalid heartbeat timestamp %.40q", text)
	}
	return at, nil
}
