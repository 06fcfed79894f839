package group

import (
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/role/member"
)

// journal logs what the loop does, without repeating itself.
type journal struct {
	log   logr.Logger
	doing string
	// failure is the last failure that was logged, and failedAt is when.
	failure  string
	failedAt time.Duration
}

func (j *journal) decided(d member.Decision) {
	if d.Why != j.doing {
		j.doing = d.Why
		j.log.Info(d.Why, "role", d.Role)
	}
}

// finished logs the end of a step. A repeated failure is logged once a minute.
func (j *journal) finished(f finished, now time.Duration) {
	step, took := string(f.step.Kind), f.took.Round(time.Millisecond).String()
	switch err := f.result.Err; {
	case f.step.Kind == member.AskPeers:
		j.log.V(1).Info("queried the peers", "answers", len(f.result.Reports), "took", took)
	case err == nil:
		j.log.Info("step finished", "step", step, "why", f.step.Why, "took", took)
	case step+err.Error() != j.failure || now-j.failedAt >= time.Minute:
		j.failure, j.failedAt = step+err.Error(), now
		j.log.Error(err, "step failed", "step", step, "why", f.step.Why, "took", took)
	}
}
