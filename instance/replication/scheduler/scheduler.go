// Package scheduler keeps MySQL's scheduled events running on the primary across promotions.
package scheduler

import (
	"context"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// Scheduler enables MySQL's scheduled events on the writable primary as they were on the former primary. It runs when
// woken: after a promotion, every few seconds, and just before a switchover, so that the next primary knows which
// events are disabled.
type Scheduler struct {
	keep    func(ctx context.Context) error
	current func() protocol.Report
	log     logr.Logger
	wake    clock.Signal
}

// New returns a Scheduler. keep is mysql.Server's KeepEvents, and current returns the current report.
func New(keep func(ctx context.Context) error, current func() protocol.Report, log logr.Logger) *Scheduler {
	return &Scheduler{keep: keep, current: current, log: log, wake: clock.NewSignal()}
}

// Wake triggers a check. It is called after every decision of the role loop.
func (e *Scheduler) Wake() { e.wake.Set() }

// Run checks the events until ctx is done. A check may block on semi-sync acknowledgements until the server is demoted,
// so nothing waits for it.
func (e *Scheduler) Run(ctx context.Context) error {
	first := clock.Backoff(pace.FirstRepeat, pace.LastRepeat)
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
		// Brief failures are expected and not logged: replicas reconnect after a promotion, and a step-down aborts the
		// statement.
		pause := backoff.Step()
		if pause == pace.LastRepeat && !logged {
			e.log.Error(err, "cannot restore the former primary's scheduled events; retrying. "+
				"To enable an event now, run ALTER EVENT ... ENABLE")
			logged = true
		}
		clock.Sleep(ctx, pause)
	}
	return nil
}
