package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/e2e/framework"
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
	// resident is the memory of the largest instance manager at the end, in bytes; 0 on a side without one.
	resident int64
	// trace is the run's timeline, if requested, with the start of the pause.
	trace *timeline
	since time.Time
}

// measure disturbs a side once under the writers, and checks every instance against their ledgers.
func (b *bench) measure(ctx context.Context, s *side, name string) (result, error) {
	how := s.ways[name]
	if err := prepare(ctx, s, how); err != nil {
		return result{}, err
	}
	t := newTimeline(b.trace)
	w, err := startWriters(ctx, s, t)
	if err != nil {
		return result{}, err
	}
	defer w.stop()
	observing, stop := context.WithCancel(ctx)
	defer stop()
	if b.trace {
		// Start before the wait for calm, so that the watches have delivered the initial state when the fault begins.
		if err := s.observe(observing, t); err != nil {
			return result{}, err
		}
	}
	if err := w.awaitCalm(ctx); err != nil {
		return result{}, err
	}
	begin := time.Now()
	if err := disturb(ctx, s, name, t, w); err != nil {
		return result{}, err
	}
	if err := errors.Join(s.settle(ctx), w.awaitCalm(ctx)); err != nil {
		return result{}, err
	}
	end := time.Now()
	w.stop()
	stop()
	r := result{trace: t}
	if w.service != nil {
		r.service = w.service.ledger.Gap(begin, end)
	}
	r.since, r.direct = w.direct.ledger.Pause(begin, end)
	if r.lost, err = w.verify(ctx, s); err == nil && r.lost > 0 && slices.Contains([]string{product, mariadb, productGroup}, s.name) {
		err = fmt.Errorf("%d acknowledged writes are lost", r.lost)
	}
	if err == nil && s.resident != nil {
		r.resident, err = s.resident(ctx)
	}
	return r, err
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
func disturb(ctx context.Context, s *side, name string, t *timeline, w *writers) error {
	how := s.ways[name]
	primary, err := s.primary(ctx)
	if err != nil {
		return err
	}
	other := s.instances[slices.IndexFunc(s.instances, func(name string) bool { return name != primary })]
	t.add("bench", "%s of %s begins", name, primary)
	if err := how.do(ctx, t, primary, other); err != nil {
		return err
	}
	t.add("bench", "the command has returned")
	limit := calmWithin
	if how.mayResume {
		limit = resumeWithin
	}
	err = framework.Await(ctx, "another primary than "+primary, limit, func(ctx context.Context) (bool, string, error) {
		now, err := s.primary(ctx)
		return now != "" && now != primary, now, err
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
