package scheduler

import (
	"context"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/internal/report"
	"cnmsql.co/operator/instance/internal/wake"
	"cnmsql.co/operator/instance/pace"
	"cnmsql.co/operator/instance/protocol"
)

// Scheduler makes MySQL's scheduled events run on this instance while it is the writable primary, as they did on the one
// before. It looks when it is woken: after a promotion, every few seconds, and in the moment for which a primary still serves when
// its role is to be moved, so that the next one knows which of them are disabled.
type Scheduler struct {
	keep    func(ctx context.Context) error
	current func() protocol.Report
	log     logr.Logger
	wake    wake.Signal
}

// New makes a Scheduler. keep is mysql.Server's KeepEvents, report the present report.
func New(keep func(ctx context.Context) error, current func() protocol.Report, log logr.Logger) *Scheduler {
	return &Scheduler{keep: keep, current: current, log: log, wake: wake.NewSignal()}
}

// Wake makes it look. It is called whenever the role loop has decided.
func (e *Scheduler) Wake() { e.wake.Set() }

// Run goes on until ctx ends. Nobody waits for it, and it may wait for acknowledgements: who closes the server ends that.
func (e *Scheduler) Run(ctx context.Context) error {
	first := wake.Backoff(pace.FirstRepeat, pace.LastRepeat)
	backoff, logged := first, false
	for ctx.Err() == nil {
		var err error
		if report.WritablePrimary(e.current()) {
			err = e.keep(ctx)
		}
		if err == nil {
			backoff, logged = first, false
			select {
			case <-ctx.Done():
			case <-e.wake:
			}
			continue
		}
		// What passes by itself is not told: after a promotion replicas have yet to come, and a step-down ends what is under way.
		pause := backoff.Step()
		if pause == pace.LastRepeat && !logged {
			e.log.Error(err, "cannot keep the scheduled events as they were on the former primary; trying on. "+
				"One that is to run now can be enabled by hand: ALTER EVENT ... ENABLE")
			logged = true
		}
		wake.Sleep(ctx, pause)
	}
	return nil
}
