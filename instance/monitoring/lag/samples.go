package lag

import (
	"slices"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// sample is an unresolved position that contains everything the primary had committed at a time of the local clock.
type sample struct {
	at       time.Duration
	position gtid.Set
}

// maxPending bounds the samples of a replica that is far behind.
const maxPending = 512

// samples are the primary's positions that matter for the lag.
type samples struct {
	// executed is the newest one that this instance has executed; nil for none.
	executed *sample
	// pending are the later ones, oldest first.
	pending []sample
}

// add records a sample, unless a later one has been executed.
func (s *samples) add(n sample) {
	if s.executed != nil && n.at <= s.executed.at {
		return
	}
	i := len(s.pending)
	for i > 0 && s.pending[i-1].at > n.at {
		i--
	}
	if i > 0 && s.pending[i-1].position.Equal(n.position) {
		s.pending[i-1] = n
		return
	}
	s.pending = slices.Insert(s.pending, i, n)
	if len(s.pending) > maxPending {
		s.thin()
	}
}

// thin drops the sample whose loss adds the least relative error to the lag.
func (s *samples) thin() {
	last := len(s.pending) - 1
	cost := func(i int) float64 {
		next := s.pending[i+1].at
		return float64(next-s.pending[i-1].at) / float64(s.pending[last].at-next+time.Second)
	}
	cheapest := 1
	for i := 2; i < last; i++ {
		if cost(i) < cost(cheapest) {
			cheapest = i
		}
	}
	s.pending = slices.Delete(s.pending, cheapest, cheapest+1)
}

// advance finds the newest sample that is executed and reports whether it is a new one. Older samples are dropped even
// if they are not executed: a failover may have lost their transactions.
func (s *samples) advance(timeline gtid.Timeline, executed gtid.Set) bool {
	executed = timeline.Resolve(executed)
	has := func(n sample) bool { return executed.Contains(timeline.Resolve(n.position)) }
	if s.executed != nil && !has(*s.executed) { // crash recovery has rolled transactions back
		s.pending, s.executed = slices.Insert(s.pending, 0, *s.executed), nil
	}
	for i, n := range slices.Backward(s.pending) {
		if has(n) {
			s.executed, s.pending = &n, slices.Delete(s.pending, 0, i+1)
			return true
		}
	}
	return false
}
