package flavor

import (
	"strconv"
	"strings"
)

// Scheduled events. A replica marks every replicated event as disabled on the replica side, whether or not it is
// enabled on the source. So the primary keeps a one-row table that records the disabled events and the server that
// wrote it.
const (
	ReadEvents = "SELECT EVENT_SCHEMA, EVENT_NAME, STATUS FROM information_schema.EVENTS ORDER BY EVENT_SCHEMA, EVENT_NAME"
	// FindDisabledEvents returns whether the table exists.
	FindDisabledEvents = "SELECT COUNT(*) > 0 FROM information_schema.TABLES" +
		" WHERE TABLE_SCHEMA = '" + HeartbeatDatabase + "' AND TABLE_NAME = 'disabled_events'"
	// ReadDisabledEvents returns the row, and whether this server wrote it.
	ReadDisabledEvents        = "SELECT server_uuid = @@global.server_uuid, events FROM heartbeat.disabled_events"
	CreateDisabledEventsTable = "CREATE TABLE IF NOT EXISTS heartbeat.disabled_events (id tinyint NOT NULL PRIMARY KEY," +
		" server_uuid char(36) CHARACTER SET ascii NOT NULL, events longtext CHARACTER SET utf8mb4 NOT NULL) ENGINE=InnoDB"
)

// WriteDisabledEvents returns the statement that replaces the row.
func WriteDisabledEvents(serverUUID, events string) string {
	return "REPLACE INTO heartbeat.disabled_events (id, server_uuid, events) VALUES (1, " + Quote(serverUUID) + ", " + Quote(events) + ")"
}

// EventEnabled reports whether an event with this status runs.
func EventEnabled(status string) bool { return status == "ENABLED" }

// EventReplicated reports whether a status means that the event was replicated: REPLICA_SIDE_DISABLED, or
// SLAVESIDE_DISABLED in older versions.
func EventReplicated(status string) bool { return strings.HasSuffix(status, "SIDE_DISABLED") }

// ReadEvent returns the query for the attributes that EnableEvent needs. It finds no row unless the event was
// replicated.
func ReadEvent(schema, name string) string {
	return "SELECT DEFINER, CHARACTER_SET_CLIENT, COLLATION_CONNECTION FROM information_schema.EVENTS" +
		" WHERE STATUS LIKE '%SIDE\\_DISABLED' AND EVENT_SCHEMA = " + Quote(schema) + " AND EVENT_NAME = " + Quote(name)
}

// EnableEvent returns the statement that enables an event and keeps its definer, given as user@host. The event takes on
// the session's character sets; see EventSession.
func EnableEvent(schema, name, definer string) string {
	at := max(strings.LastIndex(definer, "@"), 0)
	return "ALTER DEFINER = " + Quote(definer[:at]) + "@" + Quote(strings.TrimPrefix(definer[at:], "@")) +
		" EVENT " + Identifier(schema) + "." + Identifier(name) + " ENABLE"
}

// EventSession returns the statement that gives a session an event's character sets. Later statements must be encoded
// in the client character set; see InCharacterSet.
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
	ResetNames = "SET NAMES utf8mb4"
)

// InsertHeldEvent returns the statement that adds a row to HeldEvents.
func InsertHeldEvent(id int, schema, name, resume string) string {
	return "INSERT INTO " + HeldEvents + " VALUES (" + strconv.Itoa(id) + ", " + Quote(schema) + ", " + Quote(name) + ", " + Quote(resume) + ")"
}
