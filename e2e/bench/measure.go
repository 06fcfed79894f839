package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/e2e/internal/steal"
)

const (
	// calm is how long writes must be acknowledged, with no pause above calmPause, before a run starts and before it
	// ends.
	calm      = 2 * time.Second
	calmPause = 500 * time.Millisecond
	// calmWithin is how long that may take.
	calmWithin = 2 * time.Minute
)

// result holds the longest pauses of one run.
type result struct {
	service, direct time.Duration
	// lost are the acknowledged writes that no instance holds at the end.
	lost int
	// pss is the largest PSS of our processes in a Pod at the end, in bytes; 0 on a side without them.
	pss int64
	// rejoin is empty on a side without the operator.
	rejoin rejoin
	// steal is the share of CPU time that the hypervisor took until writes had resumed.
	steal float64
	// work is how long the primary took for the workload of -heavy.
	work time.Duration
	// rate is the commits a second of the way commitRate.
	rate float64
	// trace is the run's timeline, if requested, with the start of the pause.
	trace *timeline
	since time.Time
}

// measure disturbs a side once under the writers, and checks every instance against their ledgers.
func (b *bench) measure(ctx context.Context, s *side, name string) (r result, err error) {
	how := s.ways[name]
	if err := prepare(ctx, s, how); err != nil {
		return r, err
	}
	if how.cleanUp != nil {
		defer func() { err = errors.Join(err, how.cleanUp(context.WithoutCancel(ctx))) }()
	}
	observing, stop := context.WithCancel(ctx)
	defer stop()
	if b.idle > 0 && s.operated {
		if _, err := s.db.OpenSessions(observing, b.idle); err != nil {
			return r, err
		}
	}
	t := newTimeline(b.trace)
	w, err := startWriters(ctx, s, t)
	if err != nil {
		return r, err
	}
	defer w.stop()
	if b.trace {
		// Start before the wait for calm, so that the watches have delivered the initial state when the fault begins.
		if err := s.observe(observing, t); err != nil {
			return r, err
		}
	}
	stopChanges, err := b.prepareNetwork(ctx)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, stopChanges()) }()
	if err := w.awaitCalm(ctx); err != nil {
		return r, err
	}
	primary, err := s.primary(ctx)
	if err != nil {
		return r, err
	}
	volume, err := b.e.ClaimUID(ctx, podKey(primary))
	if err != nil {
		return r, err
	}
	if r, err = timeFault(ctx, s, name, primary, t, w); err != nil {
		// Without a pause, the fault was not injected.
		if s.operated && ctx.Err() == nil && r.service > calmPause && !errors.Is(err, errMisplaced) {
			r.rejoin = failed
		}
		return r, err
	}
	w.stop()
	stop()
	if !s.operated {
		r.lost, err = w.verify(ctx, s)
		return r, err
	}
	if r.lost, r.rejoin, err = b.checkRejoin(ctx, s, w, primary, volume); err != nil {
		return r, err
	}
	r.pss, err = s.pss(ctx)
	return r, err
}

// timeFault disturbs the primary, waits until the side is whole and writes are calm, and returns the pauses. They are
// also returned with an error, for the trace.
func timeFault(ctx context.Context, s *side, name, primary string, t *timeline, w *writers) (result, error) {
	before, err := steal.Read()
	if err != nil {
		return result{}, err
	}
	begin := time.Now()
	err = disturb(ctx, s, name, primary, t, w)
	repaired := time.Now()
	after, statErr := steal.Read()
	if err = errors.Join(err, statErr); err == nil {
		err = errors.Join(s.settle(ctx), w.awaitCalmSince(ctx, repaired))
	}
	end := time.Now()
	r := result{trace: t, steal: after.StealSince(before)}
	if w.service != nil {
		var since time.Time
		since, r.service = w.service.ledger.Pause(begin, end)
		t.reach(stageService, since.Add(r.service))
	}
	r.since, r.direct = w.direct.ledger.Pause(begin, end)
	t.reach(stageDirect, r.since.Add(r.direct))
	return r, err
}

// checkRejoin requires that every instance of a Cluster has every acknowledged write and the same checksums, and
// reports whether the former primary has kept its volume. settle has replaced the volume if the status said diverged.
func (b *bench) checkRejoin(ctx context.Context, s *side, w *writers, former string, volume types.UID) (lost int, how rejoin, err error) {
	if lost, err = w.verify(ctx, s); lost > 0 {
		err = fmt.Errorf("%d acknowledged writes are lost", lost)
	}
	for _, a := range w.applications() {
		if err == nil {
			err = s.db.AwaitEqualChecksums(ctx, s.instances, a.table, "id, written", time.Minute)
		}
	}
	switch {
	case ctx.Err() != nil:
		return 0, "", ctx.Err()
	case err != nil:
		return lost, failed, err
	}
	switch now, err := b.e.ClaimUID(ctx, podKey(former)); {
	case err != nil:
		return 0, "", err
	case now != volume:
		return 0, recloned, nil
	}
	return 0, rejoined, nil
}

func prepare(ctx context.Context, s *side, how way) error {
	if s.prepare != nil {
		if err := s.prepare(ctx); err != nil {
			return err
		}
	}
	if how.prepare != nil {
		return how.prepare(ctx)
	}
	return nil
}

// resumeWithin is how long a way with mayResume waits for another primary.
const resumeWithin = 20 * time.Second

// disturb injects the fault, waits until another instance is the primary and all writers have written again, and
// repairs the fault.
func disturb(ctx context.Context, s *side, name, primary string, t *timeline, w *writers) error {
	how := s.ways[name]
	other := s.instances[slices.IndexFunc(s.instances, func(name string) bool { return name != primary })]
	t.add("bench", "%s of %s begins", name, primary)
	t.startStages()
	if err := how.do(ctx, t, primary, other); err != nil {
		return err
	}
	t.add("bench", "the command has returned")
	limit := calmWithin
	if how.mayResume {
		limit = resumeWithin
	}
	err := framework.Await(ctx, "another primary than "+primary, limit, func(ctx context.Context) (bool, string, error) {
		now, err := s.primary(ctx)
		return how.ofReplica || now != "" && now != primary, now, err
	})
	if err != nil && how.mayResume && ctx.Err() == nil {
		t.add("bench", "%s is still the primary", primary)
		return w.awaitWrites(ctx, time.Now())
	}
	if err != nil || how.heal == nil {
		return err
	}
	if err := w.awaitWrites(ctx, time.Now()); err != nil {
		return err
	}
	t.add("bench", "%s is healed", name)
	return how.heal(ctx, primary)
}
