package register

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

// ErrStandby is the error of a write by an operator that does not lead.
var ErrStandby = errors.New("this operator is not the leader")

// Gate admits work while this operator leads.
type Gate struct {
	mu sync.Mutex
	// term is nil on a standby.
	term context.Context //nolint:containedctx // the life of all admitted work
	// validUntil is the earliest time at which a standby may take over.
	validUntil time.Time
	// changed is closed and replaced when term or validUntil changes.
	changed chan struct{}
	resign  []func()
	work    sync.WaitGroup
	// partitioned is nil unless YieldWhen was called.
	partitioned func() bool
}

// NewGate returns the Gate of a standby.
func NewGate() *Gate { return &Gate{changed: make(chan struct{})} }

// OnResign registers f to run after each term, once its work has returned.
func (g *Gate) OnResign(f func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.resign = append(g.resign, f)
}

// Enter admits one piece of work; ok is false on a standby. The returned context also ends with the term. The caller
// must call leave when the work has returned.
func (g *Gate) Enter(ctx context.Context) (_ context.Context, leave func(), ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.leads() {
		return ctx, nil, false
	}
	g.work.Add(1)
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(g.term, cancel)
	return ctx, func() {
		stop()
		cancel()
		g.work.Done()
	}, true
}

// EachTerm calls f once in every term, until ctx ends. f's context ends with the term.
func (g *Gate) EachTerm(ctx context.Context, f func(context.Context)) {
	for ctx.Err() == nil {
		_, _, changed := g.state()
		if term, leave, ok := g.Enter(ctx); ok {
			f(term)
			<-term.Done()
			leave()
			continue
		}
		select {
		case <-ctx.Done():
		case <-changed:
		}
	}
}

// Leads reports whether a term is in progress.
func (g *Gate) Leads() bool {
	leads, _, _ := g.state()
	return leads
}

// Confirm returns nil if no other operator can have been elected. While a renewal is overdue, as after a pause of this
// process, it waits for the outcome.
func (g *Gate) Confirm(ctx context.Context) error {
	for {
		leads, validUntil, changed := g.state()
		if !leads {
			return ErrStandby
		}
		if time.Now().Before(validUntil) {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("waiting for the renewal of the leader lease: %w", ctx.Err())
		case <-changed:
		}
	}
}

// Lead admits work until term ends. It returns when that work has returned and the OnResign functions have run.
func (g *Gate) Lead(term context.Context) {
	g.change(func() { g.term = term })
	<-term.Done()
	var resign []func()
	g.change(func() { g.term, resign = nil, g.resign })
	g.work.Wait()
	for _, f := range resign {
		f()
	}
}

// renewed records a successful write of the Lease that began at this time.
func (g *Gate) renewed(began time.Time) {
	g.change(func() { g.validUntil = began.Add(leaseDuration) })
}

func (g *Gate) leads() bool { return g.term != nil && g.term.Err() == nil }

func (g *Gate) state() (leads bool, validUntil time.Time, changed <-chan struct{}) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.leads(), g.validUntil, g.changed
}

func (g *Gate) change(f func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f()
	close(g.changed)
	g.changed = make(chan struct{})
}
