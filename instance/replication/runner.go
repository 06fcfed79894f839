package replication

import (
	"context"
	"errors"
	"iter"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sync/semaphore"
	"k8s.io/apimachinery/pkg/util/wait"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol/pace"
)

// errStale marks a step whose decision is out of date. The step changed nothing that the next decision cannot see, so
// the loop decides again almost at once.
var errStale = errors.New("the state changed after the decision")

// task is one decision: an action to run, or a pause.
type task struct {
	// Name and Why describe the step in the log.
	Name, Why string
	// Run performs the action. It is nil if there is nothing to do now.
	Run func(ctx context.Context) error
	// Done, if set, is called after Run has succeeded and the step has been logged.
	Done func()
	// Pause is how long to wait before the next pass if Run is nil.
	Pause time.Duration
}

// tasks yields the decisions of one pass. Each is made after the previous step has finished. An error means that no
// decision could be made, and ends the pass.
type tasks func(ctx context.Context) iter.Seq2[task, error]

// runner runs an instance's role one step at a time, with retries and logging. Loop supplies the steps.
type runner struct {
	steps tasks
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

// newRunner returns a runner that is not running yet.
func newRunner(steps tasks, c clock.Clock, log logr.Logger) *runner {
	r := &runner{steps: steps, clock: c, log: log, wake: clock.NewSignal(), running: semaphore.NewWeighted(1)}
	r.forgetFailures()
	return r
}

// Wake ends the current pause.
func (r *runner) Wake() { r.wake.Set() }

// Lock waits for the running step to finish and blocks further steps until Unlock.
func (r *runner) Lock(ctx context.Context) error { return r.running.Acquire(ctx, 1) }

// Unlock allows steps again.
func (r *runner) Unlock() { r.running.Release(1) }

// Run runs passes until ctx is done.
func (r *runner) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		r.wake.Wait(ctx, r.pass(ctx))
	}
	return nil
}

// pass runs steps until there is nothing to do, and returns the pause before the next pass.
func (r *runner) pass(ctx context.Context) time.Duration {
	count := 0
	for step, err := range r.steps(ctx) {
		if err == nil {
			if step.Run == nil {
				return step.Pause
			}
			err = r.run(ctx, step)
		}
		if ctx.Err() != nil {
			break
		}
		if err != nil {
			return r.failed(step, err)
		}
		r.forgetFailures()
		if count++; count == pace.MaxSteps {
			r.log.Info("too many consecutive steps without reaching a steady state; pausing")
			return pace.LastWait
		}
	}
	return 0
}

func (r *runner) run(ctx context.Context, step task) error {
	if err := r.Lock(ctx); err != nil {
		return err
	}
	defer r.Unlock()
	started := r.clock.Now()
	if err := step.Run(ctx); err != nil {
		return err
	}
	r.log.Info(step.Why, "step", step.Name, "took", (r.clock.Now() - started).Round(time.Millisecond).String())
	if step.Done != nil {
		step.Done()
	}
	return nil
}

// failed logs a failed step and returns the pause before the retry. A repeated failure is logged once a minute.
func (r *runner) failed(step task, err error) time.Duration {
	if errors.Is(err, errStale) {
		r.afterFailure = clock.Backoff(pace.FirstRepeat, pace.LastRepeat)
		r.log.Info("deciding again", "step", step.Name, "reason", err.Error())
		return r.afterStale.Step()
	}
	now, failure := r.clock.Now(), step.Name+": "+err.Error()
	if failure != r.logged || now-r.loggedAt >= time.Minute {
		r.log.Error(err, "step failed", "step", step.Name, "why", step.Why)
		r.logged, r.loggedAt = failure, now
	}
	return r.afterFailure.Step()
}

func (r *runner) forgetFailures() {
	r.afterFailure = clock.Backoff(pace.FirstRepeat, pace.LastRepeat)
	r.afterStale = clock.Backoff(time.Millisecond, pace.LastRepeat)
	r.logged = ""
}
