package mysqld

import (
	"context"
	"time"
)

// Restart stops the present server and starts another at once, without counting a crash. It sends SIGTERM, and SIGKILL
// when that takes longer than within; with 0, SIGKILL at once. It does not wait, and does nothing if no server runs.
func (s *Supervisor) Restart(within time.Duration) {
	select {
	case s.restart <- within:
	default:
	}
}

// dropRestart forgets a request that was meant for an earlier server.
func (s *Supervisor) dropRestart() {
	select {
	case <-s.restart:
	default:
	}
}

func (s *Supervisor) stopToRestart(ctx context.Context, p *Process, within time.Duration) {
	by, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	s.stopProcess(by, p)
}
