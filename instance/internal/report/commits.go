package report

import (
	"context"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/clock"
	"cnmsql.co/operator/instance/internal/wake"
	"cnmsql.co/operator/instance/mysql"
	"cnmsql.co/operator/instance/pace"
	"cnmsql.co/operator/instance/protocol"
)

// watchCommits makes it known at once when acknowledgements do not come any more, until ctx ends. It looks only where that can be
// helped: a commit that waits for one replica cannot wait for fewer.
func (r *Reporter) watchCommits(ctx context.Context) {
	s := clock.Stall{}
	for r.o.Acknowledgements != nil && ctx.Err() == nil {
		now, pause := mysql.Acknowledgements{}, pace.FactsEvery
		if r.awaitsSeveral() {
			pause = pace.AcksEvery
			call, cancel := context.WithTimeout(ctx, protocol.StalledAfter)
			read, err := r.o.Acknowledgements(call)
			cancel()
			if err != nil {
				r.o.Log.V(1).Info("cannot read whether commits are acknowledged", "error", err.Error())
			}
			now = read
		}
		r.tellStall(s.Track(now.Waiting > 0, now.Done, r.o.Clock.Now()) >= protocol.StalledAfter)
		wake.Sleep(ctx, pause)
	}
}

func (r *Reporter) tellStall(stalled bool) {
	r.mu.Lock()
	changed := stalled != r.stalled
	r.stalled = stalled
	r.mu.Unlock()
	if changed {
		r.wake.Set()
	}
}

// awaitsSeveral tells that commits of this server wait for more than one replica.
func (r *Reporter) awaitsSeveral() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.facts.Writable() && r.facts.SemiSync.SourceEnabled && r.facts.SemiSync.SourceActive && r.facts.SemiSync.WaitFor > 1
}

// withAcknowledgements is the facts with what is known of acknowledgements besides.
func withAcknowledgements(m *protocol.MySQL, stalled, lapsed bool) *protocol.MySQL {
	if m == nil || !stalled && !lapsed {
		return m
	}
	out := *m
	out.SemiSync.Stalled = stalled
	out.SemiSync.SourceActive = out.SemiSync.SourceActive && !lapsed
	return &out
}

// lapse is that waiting commits were let go: clients were told of what nobody had acknowledged. A server that is told to wait
// again has forgotten it at once, so the manager says it in its place until the Cluster has it on record.
type lapse struct {
	generation int64
	at         time.Duration
}

// lapseTold is for how long a lapse is told at least. The record that is seen may be of one before, and about to go.
const lapseTold = 10 * time.Second

func (l *lapse) recorded(c *api.Cluster, now time.Duration) bool {
	if l == nil || c == nil {
		return false
	}
	s := c.Status.SemiSync
	return c.Status.CurrentPrimaryGeneration != l.generation || s == nil ||
		s.Lapse != nil && s.Lapse.Generation == l.generation && now-l.at >= lapseTold
}
