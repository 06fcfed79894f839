package mysqld

import (
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/internal/protocol"
)

const (
	corruptPage     = "2026-01-02T03:04:05.678901Z 0 [ERROR] [MY-011906] [InnoDB] Database page corruption on disk"
	unknownVariable = "2026-01-02T03:04:05.678901Z 0 [ERROR] [MY-000067] [Server] unknown variable 'x=1'."
	diskFull        = "2026-01-02T03:04:05.678901Z 0 [ERROR] [MY-012640] [InnoDB] Error number 28 means 'No space left on device'"
)

func exitAfter(s *Supervisor, exit Exit, intended bool, lines ...string) State {
	s.log.Begin()
	for _, line := range lines {
		s.log.Take(line)
	}
	s.countDamage(exit, intended)
	return s.State()
}

func TestAnExitForAnotherReasonEndsTheCountOfDamagedExits(t *testing.T) {
	for name, tc := range map[string]struct {
		exit     Exit
		intended bool
		lines    []string
		want     int
	}{
		"damage again":     {Exit{Code: 2}, false, []string{corruptPage}, 2},
		"OOM kill":         {Exit{Code: -1, Signal: syscall.SIGKILL}, false, []string{corruptPage}, 0},
		"rejected option":  {Exit{Code: 1}, false, []string{corruptPage, unknownVariable}, 0},
		"requested stop":   {Exit{Code: 2}, true, []string{corruptPage}, 0},
		"full disk":        {Exit{Code: 1}, false, []string{diskFull}, 0},
		"crash of a build": {Exit{Code: -1, Signal: syscall.SIGILL}, false, nil, 0},
	} {
		s := NewSupervisor(SupervisorOptions{Log: logr.Discard()})
		exitAfter(s, Exit{Code: 2}, false, corruptPage)
		if st := exitAfter(s, tc.exit, tc.intended, tc.lines...); st.DamagedExits != tc.want || (st.Damage != "") != (tc.want > 0) {
			t.Errorf("%s: %+v, want %d", name, st, tc.want)
		}
	}
}

func TestDamageIsForgottenOnlyAfterASteadyRun(t *testing.T) {
	s := NewSupervisor(SupervisorOptions{Log: logr.Discard(), SteadyAfter: time.Hour})
	exitAfter(s, Exit{Code: 2}, false, corruptPage)
	s.update(func(st *State) { st.Server = protocol.ServerRunning })
	if st := s.State(); st.DamagedExits != 1 {
		t.Errorf("just started: %+v", st)
	}
	s.update(func(st *State) { st.Since = st.Since.Add(-time.Hour) })
	if st := s.State(); st.DamagedExits != 0 {
		t.Errorf("after an hour: %+v", st)
	}
}
