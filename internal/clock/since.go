package clock

import "time"

// Since measures how long a condition has been true. The zero value is a condition that is false.
type Since struct{ at *time.Duration }

// Track records whether the condition is true now and returns how long it has been.
func (s *Since) Track(active bool, now time.Duration) time.Duration {
	if !active {
		s.at = nil
		return 0
	}
	if s.at == nil {
		s.at = &now
	}
	return now - *s.at
}

// Elapsed returns how long the condition has been true, or 0 if it is false.
func (s *Since) Elapsed(now time.Duration) time.Duration { return s.Track(s.at != nil, now) }

// Stall measures how long work has been pending while a counter of completed work has not moved.
type Stall struct {
	since Since
	done  uint64
}

// Track records the current state and returns how long the stall has lasted.
func (s *Stall) Track(pending bool, done uint64, now time.Duration) time.Duration {
	if done != s.done {
		s.since, s.done = Since{}, done
	}
	return s.since.Track(pending, now)
}

// Reset ends the current stall.
func (s *Stall) Reset() { s.since = Since{} }
