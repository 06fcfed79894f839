package report

import (
	"context"

	"cnmsql.co/operator/instance/internal/clock"
	"cnmsql.co/operator/instance/internal/wake"
	"cnmsql.co/operator/instance/pace"
	"cnmsql.co/operator/instance/protocol"
)

// gauge is what was last read of a volume, and since when it has been asked again.
type gauge struct {
	read  []protocol.Volume
	asked clock.Since
}

// measure reads a volume again and again, until ctx ends. It matters even without a server. It waits for nobody and
// nobody for it: a file system may not answer.
func (r *Reporter) measure(ctx context.Context, n int) {
	for ctx.Err() == nil {
		r.mu.Lock()
		r.volumes[n].asked.Track(true, r.o.Clock.Now())
		r.mu.Unlock()
		read := r.o.Volumes[n]()
		r.mu.Lock()
		r.volumes[n] = gauge{read: protocol.JudgeVolumes(read, r.volumes[n].read)}
		r.mu.Unlock()
		wake.Sleep(ctx, pace.FactsEvery)
	}
}

// measured is what is known of the volumes. The caller holds the lock.
func (r *Reporter) measured() (all []protocol.Volume) {
	now := r.o.Clock.Now()
	for n := range r.volumes {
		g := &r.volumes[n]
		hangs := g.asked.Elapsed(now) >= pace.HangBound
		for _, v := range g.read {
			v.Hangs = hangs
			all = append(all, v)
		}
	}
	return all
}

// NoRoom tells that the server cannot write, as far as is known.
func (r *Reporter) NoRoom() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return (&protocol.Report{Volumes: r.measured()}).NoRoom() != ""
}
