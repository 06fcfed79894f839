package snapshot

import (
	"context"
	"errors"
)

// Watch returns a context that ends when the instance or the Cluster changes its state, as at the start of a failover. It
// fails if they are changing already.
func (p *Pauser) Watch(ctx context.Context) (context.Context, context.CancelCauseFunc, error) {
	report := p.o.Report()
	before, err := situationOf(p.o.Cluster(), &report)
	if err != nil {
		return nil, nil, err
	}
	ctx, end := context.WithCancelCause(ctx)
	go (&hold{PauserOptions: p.o, end: end, rolesOnly: true}).watch(ctx, before, report.MySQL)
	return ctx, end, nil
}

// Borrow runs a function that pauses the applier for another purpose than a snapshot. A step of the role loop or a
// snapshot cancels the function and waits for it, so it must return promptly.
func (p *Pauser) Borrow(ctx context.Context, pause func(context.Context) error) error {
	r := &run{done: make(chan struct{})}
	ctx, r.end = context.WithCancelCause(ctx)
	defer r.end(nil)
	if !p.claim(r) {
		return errors.New("the instance is paused for a volume snapshot")
	}
	defer p.o.Changed()
	defer close(r.done)
	err := p.o.AwaitStep(ctx)
	if err == nil {
		err = pause(ctx)
	}
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

func (p *Pauser) claim(r *run) bool {
	p.requests.Lock()
	defer p.requests.Unlock()
	if p.Active() {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.last = r
	return true
}
