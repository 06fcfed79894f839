package timezone

import (
	"math"
	"slices"
	"time"
)

// localType is a row of mysql.time_zone_transition_type.
type localType struct {
	offset       int
	dst          bool
	abbreviation string
}

// transition is a row of mysql.time_zone_transition. localType is an index into rules.types.
type transition struct {
	at        int64
	localType int
}

// rules describe one zone from 1970, before which the server converts nothing, to 2038, where the output of
// mysql_tzinfo_to_sql also ends.
type rules struct {
	types       []localType
	transitions []transition
}

func rulesOf(location *time.Location) rules {
	var r rules
	for t := time.Unix(0, 0).In(location); !t.IsZero() && t.Unix() <= math.MaxInt32; {
		abbreviation, offset := t.Zone()
		r.add(t.Unix(), localType{offset, t.IsDST(), abbreviation})
		_, end := t.ZoneBounds()
		if !end.IsZero() && !end.After(t) {
			// For a zone that is given by a rule, ZoneBounds ends a leap year a day early and then does not advance.
			end = t.Add(24 * time.Hour)
		}
		t = end
	}
	return r
}

// add records the local time from a moment on, unless it is unchanged.
func (r *rules) add(at int64, local localType) {
	index := slices.Index(r.types, local)
	if index < 0 {
		index, r.types = len(r.types), append(r.types, local)
	}
	switch {
	case len(r.transitions) == 0:
		r.transitions = append(r.transitions, transition{math.MinInt32, index})
	case r.transitions[len(r.transitions)-1].localType != index:
		r.transitions = append(r.transitions, transition{at, index})
	}
}

func (r rules) equal(other rules) bool {
	return slices.Equal(r.types, other.types) && slices.Equal(r.transitions, other.transitions)
}
