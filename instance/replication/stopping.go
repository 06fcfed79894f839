package replication

import "sync/atomic"

// Stopping is the progress of this Pod's shutdown. The zero value means that none has begun.
type Stopping struct {
	asked, stepDown atomic.Bool
}

// Facts reports whether the Pod is being stopped, and whether the primary role must be given up now.
func (s *Stopping) Facts() (shuttingDown, stepDownDue bool) {
	return s.asked.Load(), s.stepDown.Load()
}

// Requested reports whether the Pod is being stopped.
func (s *Stopping) Requested() bool { return s.asked.Load() }

// Request records that the Pod is being stopped.
func (s *Stopping) Request() { s.asked.Store(true) }

// StepDown records that the role must be given up now.
func (s *Stopping) StepDown() { s.stepDown.Store(true) }
