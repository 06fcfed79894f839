package mysqld

import (
	"slices"
	"syscall"
	"time"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// damageEvidence is what one server's errors say about its files.
type damageEvidence struct {
	// line is its first error about a damaged file.
	line string
	// badOption is set if it also rejected an option, which is then why it exited.
	badOption bool
}

func (e *damageEvidence) take(format flavor.ErrorLog, l flavor.LogLine) {
	e.badOption = e.badOption || slices.Contains(format.BadOptions, l.Code)
	if e.line == "" && slices.Contains(format.Damage, l.Code) {
		e.line = l.Message
	}
}

// damage returns the current server's error about a damaged file; "" if there is none, or it rejected an option.
func (s *ServerLog) damage() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.evidence.badOption {
		return ""
	}
	return s.evidence.line
}

// countDamage updates State.DamagedExits after an exit. Call it after the server's log has been drained. SIGKILL comes
// from the OOM killer or the manager, never from a damaged file.
func (s *Supervisor) countDamage(exit Exit, intended bool) {
	line := s.log.damage()
	s.update(func(st *State) {
		if line == "" || intended || exit.Signal == syscall.SIGKILL || exit.Code == 0 {
			st.DamagedExits, st.Damage = 0, ""
			return
		}
		st.DamagedExits, st.Damage = st.DamagedExits+1, line
	})
}

// forgetDamageLocked clears the count once the server has responded for SteadyAfter. The caller holds s.mu.
func (s *Supervisor) forgetDamageLocked() {
	if st := &s.state; st.DamagedExits > 0 && st.Server == protocol.ServerRunning && time.Since(st.Since) >= s.o.SteadyAfter {
		st.DamagedExits, st.Damage = 0, ""
	}
}
