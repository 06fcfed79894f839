package eventstate

import (
	"strings"
	"unicode"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// List is the query whose rows Scan reads.
const List = "SELECT EVENT_SCHEMA, EVENT_NAME, STATUS, DEFINER, CHARACTER_SET_CLIENT, COLLATION_CONNECTION, ORIGINATOR," +
	" COALESCE(FLOOR(UNIX_TIMESTAMP(LAST_ALTERED)), 0), LAST_EXECUTED IS NOT NULL," +
	" (ON_COMPLETION = 'PRESERVE' AND CONVERT_TZ(EXECUTE_AT, TIME_ZONE, '+00:00') <= UTC_TIMESTAMP()) IS TRUE" +
	" FROM information_schema.EVENTS ORDER BY 1, 2"

// Name is the schema and the name of an event.
type Name = [2]string

// Event is a scheduled event.
type Event struct {
	Name                               Name
	Status, Definer, Client, Collation string
	// Originator is the ID of the server on which it was last created or altered, at Altered, in Unix seconds.
	Originator string
	Altered    int64
	// Ran is true if this server has run it. Spent is true for a one-time event whose time has passed, and which is not
	// dropped after its run.
	Ran, Spent bool
}

// Scan reads a row of List with sql.Rows.Scan.
func Scan(scan func(...any) error) (e Event, err error) {
	err = scan(&e.Name[0], &e.Name[1], &e.Status, &e.Definer, &e.Client, &e.Collation, &e.Originator, &e.Altered, &e.Ran, &e.Spent)
	return e, err
}

func (e Event) String() string { return e.Name[0] + "." + e.Name[1] }

// Enabled reports whether a scheduler runs the event.
func (e Event) Enabled() bool { return flavor.EventEnabled(e.Status) }

// Replicated reports whether the event is disabled because it was replicated.
func (e Event) Replicated() bool { return flavor.EventReplicated(e.Status) }

// Alter returns the query for the statement that sets the event's status, such as DISABLE, and keeps its definer. Run
// that statement after Session.
func (e Event) Alter(d *flavor.Dialect, status string) string {
	return d.Events.InCharacterSet(strings.TrimSuffix(e.enable(d), "ENABLE")+status, e.Client)
}

// Session gives a session the event's character sets, because an altered event takes on those of the session.
func (e Event) Session(d *flavor.Dialect) string { return d.Events.Session(e.Client, e.Collation) }

func (e Event) enable(d *flavor.Dialect) string {
	return d.Events.Enable(e.Name[0], e.Name[1], e.Definer)
}

// InsertHeld returns the statement that lists the event as held.
func (e Event) InsertHeld(d *flavor.Dialect, id int) string {
	resume := e.enable(d) + ";"
	if !strings.ContainsFunc(resume, func(r rune) bool { return r > unicode.MaxASCII }) {
		resume = e.Session(d) + "; " + resume + " " + flavor.ResetNames + ";"
	}
	return flavor.InsertHeldEvent(id, e.Name[0], e.Name[1], resume)
}
