// Package timed has the event queue that the simulators share.
package timed

import "time"

// Queue orders events by time, then by sequence number. The zero value is empty.
type Queue[E any] struct {
	// order has the next event last: most new events are due soon, so few entries have to move. It has no pointers,
	// which cost more to move.
	order []ticket
	// events stay in their slot until they are due. free lists the slots that can be reused.
	events []E
	free   []int
}

// ticket refers to the event in a slot.
type ticket struct {
	at         time.Duration
	seq, place int
}

func (t ticket) before(u ticket) bool { return t.at < u.at || t.at == u.at && t.seq < u.seq }

// Grow reserves space for n events in an empty queue.
func (q *Queue[E]) Grow(n int) { q.order, q.events = make([]ticket, 0, n), make([]E, 0, n) }

// Push adds an event.
func (q *Queue[E]) Push(at time.Duration, seq int, e E) {
	t := ticket{at: at, seq: seq, place: len(q.events)}
	if last := len(q.free) - 1; last >= 0 {
		t.place, q.free = q.free[last], q.free[:last]
		q.events[t.place] = e
	} else {
		q.events = append(q.events, e)
	}
	q.order = append(q.order, t)
	order, n := q.order, len(q.order)-1
	for ; n > 0 && order[n-1].before(t); n-- {
		order[n] = order[n-1]
	}
	order[n] = t
}

// Pop removes the next event. due is false when there is none until the given time.
func (q *Queue[E]) Pop(until time.Duration) (e E, due bool) {
	last := len(q.order) - 1
	if last < 0 || q.order[last].at > until {
		return e, false
	}
	place := q.order[last].place
	q.order, q.free = q.order[:last], append(q.free, place)
	return q.events[place], true
}
