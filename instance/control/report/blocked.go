package report

import (
	"context"
	"time"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// trackBlocked measures how long a writable primary has gone without acknowledgements. The caller holds the lock.
func (r *Reporter) trackBlocked(m *protocol.MySQL, readAt time.Duration) {
	s := m.SemiSync
	r.blockedFor = r.acks.Track(m.Writable() && (s.Waiting > 0 || !s.CanAcknowledge()), s.Done, readAt)
}

// Blocked reports whether a primary that can be revoked has gone without acknowledgements for the failure timeout.
func (r *Reporter) Blocked() bool {
	c := r.o.Watcher.Cluster()
	r.mu.Lock()
	defer r.mu.Unlock()
	return c != nil && c.FencesByAcknowledgements() && r.facts != nil && (r.unacknowledged || r.blockedFor >= c.Spec.FailureTimeout())
}

// watchBlocked polls the semi-sync counters of a primary that can be revoked. The server's facts are read too rarely for
// that: every delay here lets clients read stale data for longer.
//
// The failure timeout counts from the last acknowledgement, not from the start of a wait. On an idle primary, only the
// next heartbeat write begins to wait, up to a second after a partition.
func (r *Reporter) watchBlocked(ctx context.Context) {
	var waiting, silent clock.Stall
	for r.o.Acknowledgements != nil && ctx.Err() == nil {
		timeout, revocable := r.revocable()
		if !revocable {
			waiting.Reset()
			silent.Reset()
			r.setUnacknowledged(false)
			clock.Sleep(ctx, pace.FactsEvery)
			continue
		}
		call, cancel := context.WithTimeout(ctx, ReadTimeout)
		now := r.o.Clock.Now()
		acks, err := r.o.Acknowledgements(call)
		cancel()
		if err != nil {
			r.o.Log.V(1).Info("cannot read the semi-sync counters", "error", err.Error())
		} else {
			waited, silence := waiting.Track(acks.Waiting > 0, acks.Done, now), silent.Track(true, acks.Done, now)
			r.setUnacknowledged(waited >= timeout/2 && silence >= timeout)
		}
		clock.Sleep(ctx, pace.BlockedEvery)
	}
}

// revocable returns the failure timeout, and whether this server is a writable primary that its replicas can revoke.
func (r *Reporter) revocable() (time.Duration, bool) {
	c := r.o.Watcher.Cluster()
	if c == nil || !c.FencesByAcknowledgements() {
		return 0, false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return c.Spec.FailureTimeout(), r.facts.Writable() && r.facts.SemiSync.SourceEnabled
}

func (r *Reporter) setUnacknowledged(is bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.unacknowledged = is
}

// withBlocked sets SemiSync.Stalled and SemiSync.Blocked from the regular reads. The caller holds the lock.
func (r *Reporter) withBlocked(m *protocol.MySQL) *protocol.MySQL {
	if m == nil || r.blockedFor < protocol.StalledAfter {
		return m
	}
	out := *m
	out.SemiSync.Stalled, out.SemiSync.Blocked = true, r.blockedFor >= protocol.BlockedAfter
	return &out
}
