package report

import (
	"context"
	"slices"
	"time"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// volumeProbe is the last result for a volume, and how long the next probe has been running.
type volumeProbe struct {
	read       []protocol.Volume
	pending    clock.Since
	resumption resumption
	// wroteAt is when the last successful probe began.
	wroteAt time.Duration
}

// measure probes a volume repeatedly until ctx is done, also while mysqld is stopped. Nothing waits for it, because the
// file system may hang.
func (r *Reporter) measure(ctx context.Context, n int) {
	for ctx.Err() == nil {
		r.mu.Lock()
		began, wroteAt := r.o.Clock.Now(), r.volumes[n].wroteAt
		r.volumes[n].pending.Track(true, began)
		r.mu.Unlock()
		read := r.o.Volumes[n]()
		if !slices.ContainsFunc(read, func(v protocol.Volume) bool { return v.Error != "" }) {
			wroteAt = began
		}
		r.mu.Lock()
		r.volumes[n] = volumeProbe{read: protocol.JudgeVolumes(read, r.volumes[n].read), resumption: r.volumes[n].resumption, wroteAt: wroteAt}
		r.trackResumption(ctx, n)
		r.mu.Unlock()
		clock.Sleep(ctx, pace.FactsEvery)
	}
}

// measured returns the last results for all volumes. The caller holds the lock.
func (r *Reporter) measured() (all []protocol.Volume) {
	now := r.o.Clock.Now()
	for n := range r.volumes {
		g := &r.volumes[n]
		hangs := g.pending.Elapsed(now) >= pace.HangBound
		for _, v := range g.read {
			v.Hangs, v.Stalled = hangs, !v.Full && g.resumption.stalls(r.facts)
			v.WroteAgoMillis = new((now - g.wroteAt).Milliseconds())
			all = append(all, v)
		}
	}
	return all
}

// NoRoom reports whether a volume is known to be full, read-only, failing or hung, or mysqld has not resumed since.
func (r *Reporter) NoRoom() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return (&protocol.Report{Volumes: r.measured()}).NoRoom() != ""
}
