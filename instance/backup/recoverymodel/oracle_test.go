package recoverymodel

import (
	"slices"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// A state is a server's data after a transaction or a reset of its GTIDs. States are immutable and form a tree.
type state struct {
	parent *state
	// data lists the effects of all transactions up to here. Two transactions have the same effect only if one is the
	// other applied again.
	data     string
	executed gtid.Set
	// at is the true time of the commit.
	at time.Time
	// id, statement and events are zero for the root and for a reset.
	id        transactionID
	statement string
	events    []byte
}

// since returns the states after an ancestor, oldest first. ok is false if a replica cannot get from there to s.
func (s *state) since(ancestor *state) (path []*state, ok bool) {
	for ; s != ancestor; s = s.parent {
		if s.events == nil {
			return nil, false
		}
		path = append(path, s)
	}
	slices.Reverse(path)
	return path, true
}

// asOf returns the last state on the way to s that is not later than t.
func (s *state) asOf(t time.Time) *state {
	for s.parent != nil && s.at.After(t) {
		s = s.parent
	}
	return s
}

// between returns the states on the way to s that were current at some time from one time to another.
func (s *state) between(from, to time.Time) (states []*state) {
	oldest := s.asOf(from)
	for s = s.asOf(to); s != oldest; s = s.parent {
		states = append(states, s)
	}
	return append(states, oldest)
}

// shared returns the last state on the way to both s and other.
func (s *state) shared(other *state) *state {
	for s != other {
		if s.at.After(other.at) {
			s = s.parent
		} else {
			other = other.parent
		}
	}
	return s
}

// An epoch is a time in which production's data only grew. A failover, a restored volume or a recovery starts the next.
type epoch struct {
	start time.Time
	tip   *state
	// keeps is the time up to which targets must still give the earlier epochs' data. It is zero after a failover, which
	// disowns what it lost.
	keeps time.Time
}

// oracle is what production committed. Rehearsals are no part of it.
type oracle struct {
	epochs []epoch
	states []*state
	// archivedAt is the last time at which the status reported everything as recoverable, and backedUpAt is its lag
	// before the newest base backup. The latest point is never older. They are zero if the objects that prove them are lost.
	archivedAt, backedUpAt time.Time
}

func (o *oracle) tip() *state { return o.epochs[len(o.epochs)-1].tip }

func (o *oracle) begin(tip *state) { o.epochs = append(o.epochs, epoch{start: time.Now(), tip: tip}) }

func (o *oracle) record(s *state) {
	o.epochs[len(o.epochs)-1].tip, o.states = s, append(o.states, s)
}

// from returns the epoch of a time and all later ones.
func (o *oracle) from(t time.Time) []epoch {
	first := len(o.epochs) - 1
	for first > 0 && o.epochs[first].start.After(t) {
		first--
	}
	return o.epochs[first:]
}

// atTime returns the right results for a time target: the data at that time, with or without what a later failover lost.
// The result may lack the commits of the last slack.
func (o *oracle) atTime(t time.Time, slack time.Duration) (states []*state) {
	epochs := o.from(t)
	survived := epochs[0].tip.asOf(t)
	for i, e := range epochs {
		if i > 0 && !t.After(e.keeps) {
			// A restore that lost nothing archived closes no history, so a later failover can still disown that time.
			if archived := epochs[i-1].tip.asOf(e.keeps); archived.shared(e.tip) != archived {
				break
			}
		}
		survived = survived.shared(e.tip)
		states = slices.Concat(states, e.tip.between(t.Add(-slack), t), survived.between(t.Add(-slack), t))
	}
	return states
}

// latest returns the right results for the latest point while the archive may lag.
func (o *oracle) latest() (states []*state) {
	safe := o.archivedAt
	if o.backedUpAt.After(safe) {
		safe = o.backedUpAt
	}
	epochs := o.from(safe)
	survived := epochs[0].tip.asOf(safe)
	for _, e := range epochs {
		survived = survived.shared(e.tip)
		states = append(states, e.tip.between(survived.at, time.Now())...)
	}
	return states
}

// named returns the states after each transaction that had a GTID.
func (o *oracle) named(id transactionID) []*state {
	return slices.DeleteFunc(slices.Clone(o.states), func(s *state) bool { return s.id != id })
}

// current returns the state after the transaction that has a GTID on the primary now; nil if there is none.
func (o *oracle) current(id transactionID) *state {
	for s := o.tip(); s.events != nil; s = s.parent {
		if s.id == id {
			return s
		}
	}
	return nil
}
