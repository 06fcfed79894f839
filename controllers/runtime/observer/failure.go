package observer

import (
	"context"
	"fmt"
	"time"

	"cnmsql.co/operator/internal/protocol/ask"
)

// Primary marks the target that is the current primary of a Cluster with fencing by acknowledgements.
type Primary struct {
	// Generation is the one that the replicas' reports must name.
	Generation int64
	// FailureTimeout is how long the primary may go unreached while replicas report its silence.
	FailureTimeout time.Duration
}

// tick is how often a countdown advances.
const tick = 25 * time.Millisecond

// errFailed is the cause of a request that was abandoned because the instance has failed.
var errFailed = fmt.Errorf("neither the operator nor a replica reaches the instance: %w", errTimeout)

// countdown measures for how long a suspected primary has not been reached. It leaves out time in which this process did
// not run, and expires only after at least half of the timeout was spent on queries.
type countdown struct {
	timeout time.Duration
	// at is the time of the last step, and queried that of the last query.
	at, queried time.Time
	silent      time.Duration
}

// newCountdown starts at a replica's first report of silence, which comes at half of the timeout.
func newCountdown(timeout time.Duration, now time.Time) countdown {
	return countdown{timeout: timeout, at: now, silent: timeout / 2}
}

// step advances to now. reached is when the primary's last report arrived. query is true if a query is due.
func (c *countdown) step(now, reached time.Time) (query, expired bool) {
	gap, interval := now.Sub(c.at), c.timeout/4
	c.at = now
	if gap > interval {
		// The open queries may have timed out during this pause.
		c.silent = min(c.silent, c.timeout/2)
	} else {
		c.silent += min(gap, 4*tick)
	}
	c.silent = min(c.silent, now.Sub(reached))
	if query = now.Sub(c.queried) >= interval; query {
		c.queried = now
	}
	return query, c.silent >= c.timeout
}

// suspect starts to query the primary if a replica reports its silence. The caller holds the observer's lock.
func (g *group) suspect() {
	w := g.watchers[g.primary.Instance]
	if w == nil || w.suspected || !g.silenceReported() {
		return
	}
	w.suspected = true
	primary := g.primary
	g.observer.wait.Go(func() { w.verify(primary) })
}

// silenceReported reports whether a reachable replica has lost contact with the current primary. The caller holds the
// observer's lock.
func (g *group) silenceReported() bool {
	for _, w := range g.watchers {
		r := w.sight().Report
		if r == nil || r.PrimaryContact == nil {
			continue
		}
		if c := r.PrimaryContact; c.SilentMillis > 0 && c.Instance == g.primary.Instance && c.Generation == g.primary.Primary.Generation {
			return true
		}
	}
	return false
}

// verify queries a primary for as long as replicas report its silence. Queries overlap, so that neither a lost packet
// nor a slow response counts as a failure.
func (w *watcher) verify(primary Target) {
	o, timeout := w.group.observer, primary.Primary.FailureTimeout
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	for c := newCountdown(timeout, o.o.Now()); w.stillSuspected(primary); {
		reached := w.lastReached()
		query, expired := c.step(o.o.Now(), reached)
		if query {
			o.wait.Go(func() { w.query(timeout) })
		}
		if expired {
			w.markFailed(reached)
		}
		select {
		case <-w.ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// stillSuspected ends the suspicion if the replicas reach the primary again, or if it is no longer the same primary.
func (w *watcher) stillSuspected(primary Target) bool {
	g := w.group
	g.observer.mu.Lock()
	defer g.observer.mu.Unlock()
	if g.primary == primary && g.silenceReported() {
		return true
	}
	w.suspected = false
	g.suspect() // for a new generation or timeout
	return false
}

func (w *watcher) query(timeout time.Duration) {
	ctx, cancel := context.WithTimeout(w.ctx, timeout)
	defer cancel()
	if r, err := w.fetch(ctx); err == nil {
		w.store(r)
	}
}

func (w *watcher) lastReached() time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.arrived
}

// markFailed makes the instance unreachable and abandons the requests to it, unless a report has arrived after reached.
// The next report ends this state.
func (w *watcher) markFailed(reached time.Time) {
	w.mu.Lock()
	if w.alive.Err() != nil || !w.arrived.Equal(reached) {
		w.mu.Unlock()
		return
	}
	w.fail()
	w.asked, w.report, w.noResponse = true, nil, true
	if w.silence == "" {
		w.silence = ask.Cause(errFailed)
	}
	w.mu.Unlock()
	w.group.observer.wake(w.group.key, nil, nil)
	w.log().Info("neither the operator nor a replica reaches the primary", "lastReport", reached)
	w.reconnect()
}

// unlessFailed returns a context that also ends when the instance fails, so that no reconcile waits for a lost node.
func (w *watcher) unlessFailed(ctx context.Context) (context.Context, context.CancelFunc) {
	w.mu.Lock()
	alive := w.alive
	w.mu.Unlock()
	ctx, cancel := context.WithCancelCause(ctx)
	if alive.Err() != nil {
		cancel(errFailed)
	}
	stop := context.AfterFunc(alive, func() { cancel(errFailed) })
	return ctx, func() {
		stop()
		cancel(nil)
	}
}
