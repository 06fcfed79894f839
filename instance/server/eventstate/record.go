// Package eventstate decides which scheduled events may run on a new primary. It is pure.
//
// A replica disables every replicated event, whatever its status on the primary, so the primary keeps a Record. An event
// that may have been dormant is held: it stays disabled, and flavor.HeldEvents has the statement that resumes it.
package eventstate

import (
	"encoding/json"
	"net/url"
	"slices"
	"strconv"
)

// Record is what a primary last saw of its events.
type Record struct {
	Disabled []Name
	// SchedulerOff is true if the primary ran none of its events.
	SchedulerOff bool
	// ServerID is the primary's, and Altered the latest Event.Altered. Older managers record neither.
	ServerID string
	Altered  int64
}

// RecordOf returns the record of a server with these events.
func RecordOf(events []Event, serverID string, schedulerOff bool) Record {
	r := Record{ServerID: serverID, SchedulerOff: schedulerOff}
	for _, e := range events {
		if r.Altered = max(r.Altered, e.Altered); !e.Enabled() {
			r.Disabled = append(r.Disabled, e.Name)
		}
	}
	return r
}

// String returns the stored form, a JSON list of names. The other fields are in a name without a schema, which older
// managers ignore.
func (r Record) String() string {
	rest := url.Values{"server": {r.ServerID}, "altered": {strconv.FormatInt(r.Altered, 10)}}
	if r.SchedulerOff {
		rest.Set("scheduler", "off")
	}
	text, _ := json.Marshal(append(slices.Clone(r.Disabled), Name{"", rest.Encode()})) // strings always encode
	return string(text)
}

// ParseRecord is the inverse of Record.String.
func ParseRecord(text string) (Record, error) {
	var names []Name
	if err := json.Unmarshal([]byte(text), &names); err != nil {
		return Record{}, err
	}
	last := len(names) - 1
	if last < 0 || names[last][0] != "" {
		return Record{Disabled: names}, nil
	}
	rest, err := url.ParseQuery(names[last][1])
	if err != nil {
		return Record{}, err
	}
	r := Record{Disabled: names[:last], ServerID: rest.Get("server"), SchedulerOff: rest.Has("scheduler")}
	r.Altered, err = strconv.ParseInt(rest.Get("altered"), 10, 64)
	return r, err
}

// Active reports whether an event is enabled, or was on the primary as far as the record shows.
func (r Record) Active(e Event) bool {
	return e.Enabled() || e.Replicated() && !slices.Contains(r.Disabled, e.Name)
}

// Action is what a primary does with an event.
type Action int

// The actions. Disable is for an event that is disabled here already, so that the replicas follow.
const (
	Leave Action = iota
	Enable
	Disable
	Hold
)

// Succeed decides for a new primary. former is its predecessor's record, or nil, and own describes the server itself.
func Succeed(e Event, former *Record, own Record) Action {
	switch {
	case former == nil && e.Replicated():
		return Hold
	case former == nil:
		return Maintain(e, Record{})
	case former.SchedulerOff && !own.SchedulerOff && former.Active(e):
		return Hold
	case !e.Replicated():
		return Maintain(e, *former)
	case e.Originator == former.ServerID && e.Originator != own.ServerID && e.Altered > former.Altered:
		// The statement came after the record, and may have enabled or disabled it.
		return Hold
	case !former.Active(e):
		return Leave
	case e.Spent:
		return Hold
	}
	return Enable
}

// Inherit decides after the promotion of a replica cluster, from the source's running and dormant events.
func Inherit(e Event, running, dormant []Name) Action {
	switch {
	case slices.Contains(dormant, e.Name):
		return Hold
	case !e.Replicated() || !slices.Contains(running, e.Name):
		return Leave
	case e.Spent:
		return Hold
	}
	return Enable
}

// Maintain decides for a running primary, about the events that are disabled since its last record.
func Maintain(e Event, last Record) Action {
	switch {
	case e.Enabled() || slices.Contains(last.Disabled, e.Name):
	case e.Replicated():
		// It was loaded from the dump of a replica, which does not show whether the event ran on its primary.
		return Hold
	case e.Spent && e.Ran:
		// The server does not log that a one-time event has finished, so a clone or a backup would run it again.
		return Disable
	}
	return Leave
}
