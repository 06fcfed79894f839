package reserved

import (
	"slices"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// operatorColumns has the tables that the operator creates in the schema heartbeat.
var operatorColumns = map[string][]string{
	"heartbeat":       {"ts", "server_id", "file", "position", "relay_master_log_file", "exec_master_log_pos", "generation"},
	"ack_request":     {"id", "ts"},
	"accounts":        {"User", "Host", "annotation"},
	"disabled_events": {"id", "server_uuid", "events"},
	"held_events":     {"id", "event_schema", "event_name", "resume"},
}

// OperatorTable reports whether a table has the name and the columns, in order, of one that the operator keeps in the
// schema heartbeat. Every other table there is the user's.
func OperatorTable(schema, table string, columns []string) bool {
	return schema == flavor.HeartbeatDatabase && len(columns) > 0 && slices.Equal(columns, operatorColumns[table])
}

// NeverUsers reports whether a schema of exactly this name has no user data on any server of a Cluster.
func NeverUsers(name string) bool { return ServerSchemas().With(flavor.LocalDatabase).Contains(name) }

// OperatorColumns returns the columns of one of the operator's tables in the schema heartbeat, or nil.
func OperatorColumns(table string) []string { return slices.Clone(operatorColumns[table]) }
