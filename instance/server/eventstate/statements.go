package eventstate

import (
	"strconv"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// These statements are the same on both flavors.
const (
	// ReadScheduler returns the server's ID and the state of its event scheduler.
	ReadScheduler = "SELECT @@global.server_id, @@global.event_scheduler"
	// FindHeld returns whether flavor.HeldEvents exists.
	FindHeld = "SELECT COUNT(*) > 0 FROM information_schema.TABLES" +
		" WHERE TABLE_SCHEMA = '" + flavor.HeartbeatDatabase + "' AND TABLE_NAME = 'held_events'"
	// ListHeld returns the rows of flavor.HeldEvents.
	ListHeld = "SELECT id, event_schema, event_name FROM " + flavor.HeldEvents + " ORDER BY id"
)

// DeleteHeld removes a row of flavor.HeldEvents.
func DeleteHeld(id int) string {
	return "DELETE FROM " + flavor.HeldEvents + " WHERE id = " + strconv.Itoa(id)
}
