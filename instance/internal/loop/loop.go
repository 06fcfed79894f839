// Package loop runs an instance's role one step at a time, with retries and logging.
//
// It knows no replication mode. The mode supplies the decisions and the steps; see agent.Loop for asynchronous
// replication.
package loop

import (
	"context"
	"errors"
	"iter"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sync/semaphore"
	"k8s.io/apimachinery/pkg/util/wait"

	"cnmsql.co/operator/instance/internal/clock"
	"cnmsql.co/operator/instance/pace"
)

// ErrStale marks a step whose decision is out of date. The step changed nothing that the next decision cannot see, so
// the loop decides again almost at once.
var ErrStale = errors.New("the state changed after the decision")

// Step is one decision: an action to run, or a pause.
type Step struct {
	// Name and Why describe the step in the log.
	Name, Why string
	// Run performs the action. It is nil if there is nothing to do now.
	Run func(ctx context.Context) error
	// Done, if set, is called after Run has succeeded and the step has been logged.
	Done func()
	// Pause is how long to wait before the next pass if Run is nil.
	Pause time.Duration
}

// Steps yields the decisions of one pass. Each is made after the previous step has finished. An error means that no
// decision could be made, and ends the pass.
type Steps func(ctx context.Context) iter.Seq2[Step, error]

// Loop runs passes of Steps.
type Loop struct {
	steps Steps
	clock clock.Clock
	log   logr.Logger
	wake  clock.Signal
	// running is held while a step runs.
	running *semaphore.Weighted

	afterFailure, afterStale wait.Backoff
	// logged is the last failure that was logged, and loggedAt is when.
	logged   string
	loggedAt time.Duration
}

// New returns a Loop that is not running yet.
func New(steps Steps, c clock.Clock, log logr.Logger) *Loop {
	l := &Loop{steps: steps, clock: c, log: log, wake: clock.NewSignal(), running: semaphore.NewWeighted(1)}
	l.forgetFailures()
	return l
}

// Wake ends the current pause.
func (l *Loop) Wake() { l.wake.Set() }

// Lock waits for the running step to finish and blocks further steps until Unlock.
func (l *Loop) Lock(ctx context.Context) error { return l.running.Acquire(ctx, 1) }

// Unlock allows steps again.
func (l *Loop) Unlock() { l.running.Release(1) }

// Run runs passes until ctx is done.
func (l *Loop) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		l.wake.Wait(ctx, l.pass(ctx))
	}
	return nil
}

// pass runs steps until there is nothing to do, and returns the pause before the next pass.
func (l *Loop) pass(ctx context.Context) time.Duration {
	count := 0
	for step, err := range l.steps(ctx) {
		if err == nil {
			if step.Run == nil {
				return step.Pause
			}
			err = l.run(ctx, step)
		}
		if ctx.Err() != nil {
			break
		}
		if err != nil {
			return l.failed(step, err)
		}
		l.forgetFailures()
		if count++; count == pace.MaxSteps {
			l.log.Info("too many consecutive steps without reaching a steady state; pausing")
			return pace.LastWait
		}
	}
	return 0
}

func (l *Loop) run(ctx context.Context, step Step) error {
	if err := l.Lock(ctx); err != nil {
		return err
	}
	defer l.Unlock()
	started := l.clock.Now()
	if err := step.Run(ctx); err != nil {
		return err
	}
	l.log.Info(step.Why, "step", step.Name, "took", (l.clock.Now() - started).Round(time.Millisecond).String())
	if step.Done != nil {
		step.Done()
	}
	return nil
}

// failed logs a failed step and returns the pause before the retry. A repeated failure is logged once a minute.
func (l *Loop) failed(step Step, err error) time.Duration {
	if errors.Is(err, ErrStale) {
		l.afterFailure = clock.Backoff(pace.FirstRepeat, pace.LastRepeat)
		l.log.Info("deciding again", "step", step.Name, "reason", err.Error())
		return l.afterStale.Step()
	}
	now, failure := l.clock.Now(), step.Name+": "+err.Error()
	if failure != l.logged || now-l.loggedAt >= time.Minute {
		l.log.Error(err, "step failed", "step", step.Name, "why", step.Why)
		l.logged, l.loggedAt = failure, now
	}
	return l.afterFailure.Step()
}

func (l *Loop) forgetFailures() {
	l.afterFailure = clock.Backoff(pace.FirstRepeat, pace.LastRepeat)
	l.afterStale = clock.Backoff(time.Millisecond, pace.LastRepeat)
	l.logged = ""
}
