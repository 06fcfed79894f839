package catchup

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// MaxPause is how long a planned switchover may take before the old primary resumes.
const MaxPause = 4 * time.Second

// An interrupted switchover is retried after FirstBackoff, doubling up to longestBackoff. Each attempt disconnects the
// primary's clients.
const (
	FirstBackoff   = 10 * time.Second
	longestBackoff = 10 * time.Minute
)

// WaitAgain returns an interrupted switchover to its wait, with the same deadline.
func WaitAgain(p *plan.Plan, t *api.PrimaryTransition) {
	c := measure(p.View, t.Cause, p.Instance(t.To))
	c.Since, c.Interruptions, c.InterruptedAt = *t.WaitingSince, t.Interruptions+1, new(p.Now())
	p.Status.CatchUp, p.CatchUpTracked = c, true
	p.Recheck(Poll)
}

func backoffLeft(view *plan.View, c *api.CatchUpStatus) time.Duration {
	if c.InterruptedAt == nil {
		return 0
	}
	backoff := min(FirstBackoff<<min(max(c.Interruptions-1, 0), 10), longestBackoff)
	return backoff - view.Snapshot.Now.Sub(c.InterruptedAt.Time).Abs()
}

// JustInterrupted reports whether the instances may still be returning to their roles after an interrupted switchover.
func JustInterrupted(view *plan.View) bool {
	c := view.Status.CatchUp
	return c != nil && c.InterruptedAt != nil && view.Snapshot.Now.Sub(c.InterruptedAt.Time).Abs() < api.PrimaryLeaseTTL
}
