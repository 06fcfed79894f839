package report

import (
	"context"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// watchCommits reports promptly when semi-sync acknowledgements stop arriving, until ctx is done. It polls only while
// commits wait for several replicas. The loss of the last one is less urgent, and is left to withBlocked.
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
				r.o.Log.V(1).Info("cannot read the semi-sync counters", "error", err.Error())
			}
			now = read
		}
		r.setStalled(s.Track(now.Waiting > 0, now.Done, r.o.Clock.Now()) >= protocol.StalledAfter)
		clock.Sleep(ctx, pause)
	}
}

func (r *Reporter) setStalled(stalled bool) {
	r.mu.Lock()
	changed := stalled != r.stalled
	r.stalled = stalled
	r.mu.Unlock()
	if changed {
		r.wake.Set()
	}
}

// awaitsSeveral reports whether commits wait for more than one replica.
func (r *Reporter) awaitsSeveral() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.facts.Writable() && r.facts.SemiSync.SourceEnabled && r.facts.SemiSync.SourceActive && r.facts.SemiSync.WaitFor > 1
}

// withAcknowledgements returns m with the stall and the lapse added.
func withAcknowledgements(m *protocol.MySQL, stalled, lapsed bool) *protocol.MySQL {
	if m == nil || !stalled && !lapsed {
		return m
	}
	out := *m
	out.SemiSync.Stalled = stalled
	out.SemiSync.SourceActive = out.SemiSync.SourceActive && !lapsed
	return &out
}

// lapse records that commits returned to clients without a semi-sync acknowledgement. mysqld forgets this when
// semi-sync is enabled again, so the manager keeps reporting it until the Cluster's status records it.
type lapse struct {
	generation int64
	at         time.Duration
}

// shutdowns tracks mysqld.State.Shutdowns. generation is that in which the server was last shut down as the primary.
type shutdowns struct {
	seen       int
	generation int64
}

// shutDown returns protocol.Server.ShutDown. Each such shutdown is a lapse, because a commit may have begun to wait after
// the last read. The caller holds mu.
func (r *Reporter) shutDown(count int, c *api.Cluster) bool {
	if c == nil {
		return false
	}
	if count > r.shutdowns.seen {
		r.shutdowns.seen = count
		if c.Status.CurrentPrimary == r.o.Instance && c.SemiSyncEnabled() && c.Status.AcksBegan() && !c.Status.FollowsSource() {
			r.shutdowns.generation = c.Status.CurrentPrimaryGeneration
			r.lapsed()
		}
	}
	if r.lapse == nil {
		r.shutdowns.generation = 0
	}
	return r.lapse != nil && r.shutdowns.generation == c.Status.CurrentPrimaryGeneration
}

// minLapseReport is how long a lapse is reported at least. The record in the status may be of an earlier lapse and
// about to be removed.
const minLapseReport = 10 * time.Second

func (l *lapse) recorded(c *api.Cluster, now time.Duration) bool {
	if l == nil || c == nil {
		return false
	}
	s := c.Status.SemiSync
	return c.Status.CurrentPrimaryGeneration != l.generation || s == nil ||
		s.Lapse != nil && s.Lapse.Generation == l.generation && now-l.at >= minLapseReport
}
