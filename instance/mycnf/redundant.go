package mycnf

import (
	"cmp"
	"strings"
)

const (
	on  = "ON,TRUE,1"
	off = "OFF,FALSE,0"
)

// ownValues are the spellings, separated by commas, of the values that managed options have on every instance at all
// times. Options that change with the role, such as read_only, or that differ between instances are not listed.
var ownValues = map[string]string{
	"gtid_mode":                            "ON",
	"enforce_gtid_consistency":             on,
	"log_replica_updates":                  on,
	"replica_preserve_commit_order":        on,
	"replica_parallel_type":                "LOGICAL_CLOCK",
	"replica_exec_mode":                    "STRICT",
	"replicate_same_server_id":             on,
	"rpl_stop_replica_timeout":             stopReplicaSeconds,
	"skip_replica_start":                   on,
	"persisted_globals_load":               off,
	"relay_log_recovery":                   off,
	"relay_log_purge":                      on,
	"rpl_semi_sync_source_wait_point":      "AFTER_SYNC",
	"rpl_semi_sync_source_wait_no_replica": on,
	"sync_binlog":                          "1",
	"innodb_flush_log_at_trx_commit":       "1",
	"innodb_force_recovery":                "0",
	"innodb_read_only":                     off,
	"port":                                 "3306",
	"report_port":                          "3306",
	"bind_address":                         "*",
	"mysqlx":                               off,
	"secure_file_priv":                     "NULL",
	"performance_schema":                   on,
}

// redundant reports whether a managed option is set to the value that it has anyway. Prefixes other than loose_ change
// the meaning of a value, so they never match.
func (t Target) redundant(key, value string) bool {
	name := strings.TrimPrefix(plainName(key), "loose_")
	if name == "binlog_format" {
		return strings.EqualFold(value, cmp.Or(t.BinlogFormat, "ROW"))
	}
	// The old semi-sync plugins are not loaded, so the server does not know their names for these variables.
	if !strings.HasPrefix(name, "rpl_semi_sync_") {
		name = modern(name)
	}
	values, listed := ownValues[name]
	return listed && lists(values, value)
}
