package register

import (
	"context"
	"time"
)

const (
	// yieldChecks is in how many consecutive checks a leader must be partitioned. After a pause of this process, the
	// first one sees only old reports.
	yieldChecks = 3
	// yieldFor is how long the Lease is left to the standby. Without one, this operator then leads again.
	yieldFor = 4 * retryPeriod
	// yieldEvery limits the changes of leader while the standby is no better off.
	yieldEvery = 2 * time.Minute
)

// YieldWhen makes a leader hand over to the standby while partitioned returns true. A leader that reaches only the API
// server would keep its lease, and could not fail over. Call it before the manager starts.
func (g *Gate) YieldWhen(partitioned func() bool) { g.partitioned = partitioned }

// watchPartition calls depose when the leader should yield, until ctx ends. It reports whether it did.
func (e *election) watchPartition(ctx context.Context, depose func()) bool {
	for checks := 0; e.gate.partitioned != nil && pause(ctx, retryPeriod); {
		if !e.gate.partitioned() {
			checks, e.yielded = 0, time.Time{}
			continue
		}
		if checks++; checks >= yieldChecks && e.gate.Leads() && time.Since(e.yielded) >= yieldEvery {
			e.yielded = time.Now()
			depose()
			return true
		}
	}
	return false
}

// yield releases the Lease after a term, and gives the standby time to take it.
func (e *election) yield(ctx context.Context) {
	e.log.Info("no instance on another node is reachable; leaving the leader lease to the standby")
	if err := e.release(ctx); err != nil {
		e.log.Error(err, "cannot release the leader lease")
	}
	pause(ctx, yieldFor)
}

func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
