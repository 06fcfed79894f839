package lag

import (
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// Tracker measures the lag behind any server from samples of its unresolved position. The zero value has none. It is
// not safe for concurrent use.
type Tracker struct{ samples samples }

// Add records that position contains everything that the server had committed at a time of the local clock.
func (t *Tracker) Add(at time.Duration, position gtid.Set) { t.samples.add(sample{at, position}) }

// Reached returns the time of the newest sample that executed contains, and whether it is the latest sample. known is
// false if there is none.
func (t *Tracker) Reached(executed gtid.Set) (at time.Duration, latest, known bool) {
	t.samples.advance(gtid.Timeline{}, executed)
	if t.samples.executed == nil {
		return 0, false, false
	}
	return t.samples.executed.at, len(t.samples.pending) == 0, true
}
