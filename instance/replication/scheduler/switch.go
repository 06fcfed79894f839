package scheduler

import (
	"context"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// Server runs statements; see mysql.Server.
type Server interface {
	Dialect() *flavor.Dialect
	Execute(ctx context.Context, statement string) error
}

// Switch keeps the server's event scheduler on while it is the writable primary, and off otherwise. It does nothing on
// a flavor that suspends the scheduler by itself.
//
// MariaDB's read_only is not enough: a privileged definer bypasses it, and the scheduler logs the DROP EVENT of any
// expired event. Both would be errant transactions.
type Switch struct {
	server  Server
	current func() protocol.Report
	log     logr.Logger
	wake    clock.Signal
}

// NewSwitch returns a Switch that is not running yet. current returns the current report.
func NewSwitch(server Server, current func() protocol.Report, log logr.Logger) *Switch {
	return &Switch{server: server, current: current, log: log, wake: clock.NewSignal()}
}

// Wake triggers a check. It is called after every decision of the role loop.
func (s *Switch) Wake() { s.wake.Set() }

// Run checks the scheduler until ctx is done. It logs the first of consecutive failures.
func (s *Switch) Run(ctx context.Context) error {
	failed := false
	for s.server.Dialect().Events.StopScheduler != "" && ctx.Err() == nil {
		err := s.Apply(ctx)
		if err != nil && !failed && ctx.Err() == nil {
			s.log.Error(err, "cannot start or stop the event scheduler; retrying")
		}
		failed = err != nil
		s.wake.Wait(ctx, pace.RestPause)
	}
	return nil
}

// Apply starts or stops the scheduler as the current report requires.
func (s *Switch) Apply(ctx context.Context) error {
	r, events := s.current(), s.server.Dialect().Events
	if r.MySQL == nil || events.StopScheduler == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, pace.StepTimeout)
	defer cancel()
	if report.WritablePrimary(r) {
		return s.server.Execute(ctx, events.StartScheduler)
	}
	return s.server.Execute(ctx, events.StopScheduler)
}
