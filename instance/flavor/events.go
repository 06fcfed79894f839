package flavor

import (
	"strconv"
	"strings"
)

// Scheduled events. What a replica is sent of an event it takes as disabled in a way of its own, whether the event is enabled
// or disabled on its source. So the primary keeps a table with one row: which events are disabled, and on which server.
const (
	ReadEvents = "SELECT EVENT_SCHEMA, EVENT_NAME, STATUS FROM information_schema.EVENTS ORDER BY EVENT_SCHEMA, EVENT_NAME"
	// FindDisabledEvents tells whether there is the table.
	FindDisabledEvents = "SELECT COUNT(*) > 0 FROM information_schema.TABLES" +
		" WHERE TABLE_SCHEMA = '" + HeartbeatDatabase + "' AND TABLE_NAME = 'disabled_events'"
	// ReadDisabledEvents returns the row, with whether this server is the one.
	ReadDisabledEvents        = "SELECT server_uuid = @@global.server_uuid, events FROM heartbeat.disabled_events"
	CreateDisabledEventsTable = "CREATE TABLE IF NOT EXISTS heartbeat.disabled_events (id tinyint NOT NULL PRIMARY KEY," +
		" server_uuid char(36) CHARACTER SET ascii NOT NULL, events longtext CHARACTER SET utf8mb4 NOT NULL) ENGINE=InnoDB"
)

// WriteDisabledEvents returns the statement that replaces the row.
func WriteDisabledEvents(serverUUID, events string) string {
	return "REPLACE INTO heartbeat.disabled_events (id, server_uuid, events) VALUES (1, " + Quote(serverUUID) + ", " + Quote(events) + ")"
}

// EventEnabled tells whether an event of this status runs.
func EventEnabled(status string) bool { return status == "ENABLED" }

// EventReplicated tells whether an event has this status because it came from a source: REPLICA_SIDE_DISABLED, in older
// versions SLAVESIDE_DISABLED.
func EventReplicated(status string) bool { return strings.HasSuffix(status, "SIDE_DISABLED") }

// ReadEvent returns the query for what EnableEvent needs of an event that came from a source. It has no row for another one.
func ReadEvent(schema, name string) string {
	return "SELECT DEFINER, CHARACTER_SET_CLIENT, COLLATION_CONNECTION FROM information_schema.EVENTS" +
		" WHERE STATUS LIKE '%SIDE\\_DISABLED' AND EVENT_SCHEMA = " + Quote(schema) + " AND EVENT_NAME = " + Quote(name)
}

// EnableEvent returns the statement that enables an event and leaves its definer, given as user@host, as it is. An event takes
// on the character sets of the session: see EventSession.
func EnableEvent(schema, name, definer string) string {
	at := max(strings.LastIndex(definer, "@"), 0)
	return "ALTER DEFINER = " + Quote(definer[:at]) + "@" + Quote(strings.TrimPrefix(definer[at:], "@")) +
		" EVENT " + Identifier(schema) + "." + Identifier(name) + " ENABLE"
}

// EventSession returns the statement after which a session has the character sets of an event. It then reads statements in the
// first of them: InCharacterSet.
func EventSession(client, collation string) string {
	return "SET SESSION character_set_client = " + Quote(client) + ", collation_connection = " + Quote(collation)
}

// InCharacterSet returns the query for the bytes of a text in a character set.
func InCharacterSet(text, set string) string {
	return "SELECT CAST(CONVERT(" + Quote(text) + " USING " + Identifier(set) + ") AS BINARY)"
}

// The events that a recovery has disabled. HeldEvents has the statements that enable them again, because a plain
// ALTER EVENT would change their definers. ResetNames undoes EventSession.
const (
	HeldEvents       = HeartbeatDatabase + ".held_events"
	DropHeldEvents   = "DROP TABLE IF EXISTS " + HeldEvents
	CreateHeldEvents = "CREATE TABLE " + HeldEvents + " (id int NOT NULL PRIMARY KEY, event_schema varchar(64) NOT NULL," +
		" event_name varchar(64) NOT NULL, resume text NOT NULL) ENGINE=InnoDB CHARACTER SET utf8mb4"
	DescribeEvents = "SELECT EVENT_SCHEMA AS db, EVENT_NAME AS name, STATUS AS status, DEFINER AS definer," +
		" CHARACTER_SET_CLIENT AS client, COLLATION_CONNECTION AS collation_name FROM information_schema.EVENTS ORDER BY 1, 2"
	ResetNames = "SET NAMES utf8mb4"
)

// InsertHeldEvent returns the statement that adds a row to HeldEvents.
func InsertHeldEvent(id int, schema, name, resume string) string {
	return "INSERT INTO " + HeldEvents + " VALUES (" + strconv.Itoa(id) + ", " + Quote(schema) + ", " + Quote(name) + ", " + Quote(resume) + ")"
}
