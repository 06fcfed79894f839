package replicacluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// ErrCannotHold marks a Hold that is refused. The message gives the reason.
var ErrCannotHold = errors.New("the applier cannot be paused")

// Why a Hold ends.
var (
	errRoleChanged = errors.New("the primary or the state of the replica cluster has changed")
	errHeldTooLong = errors.New("the applier was paused for too long")
	errReleased    = errors.New("the applier was released")
)

// Hold is exclusive control of the applier. While it lasts, the server's data changes only through RunTo.
type Hold struct {
	f       *Follower
	stepper Stepper
	ctx     context.Context //nolint:containedctx // the lifetime of the Hold
	end     context.CancelCauseFunc
}

// Hold stops the applier, so that the data can be compared with the source's at one GTID set. The Hold ends with Release,
// with ctx, after limit, or when the instance's role or the Cluster's state changes. Replication then resumes.
func (f *Follower) Hold(ctx context.Context, limit time.Duration) (*Hold, error) {
	h, feed, err := f.newHold(ctx, limit)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCannotHold, err)
	}
	if err := h.control(ctx, feed.Stop); err != nil {
		h.end(err)
		return nil, fmt.Errorf("pausing the applier: %w", err)
	}
	return h, nil
}

func (f *Follower) newHold(ctx context.Context, limit time.Duration) (*Hold, Feed, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	stepper, steps := f.owner.(Stepper)
	switch {
	case !f.mayHold():
		return nil, nil, errors.New("this instance is not the primary of a replica cluster in the state Following")
	case f.hold != nil:
		return nil, nil, errors.New("another comparison is pausing it")
	case f.replica.Delay > 0:
		return nil, nil, errors.New("minApplyDelay keeps the Cluster behind its source")
	case !steps || f.last.channel == nil || f.last.channel.Problem != nil:
		return nil, nil, errors.New("the Cluster is not replicating from a server")
	}
	h := &Hold{f: f, stepper: stepper}
	h.ctx, h.end = context.WithCancelCause(ctx)
	timer := time.AfterFunc(limit, func() { h.end(errHeldTooLong) })
	context.AfterFunc(h.ctx, func() {
		timer.Stop()
		h.forget()
	})
	f.hold = h
	return h, f.owner, nil
}

// mayHold is called with the mutex held.
func (f *Follower) mayHold() bool {
	return f.memory.Leading() && f.replica != nil && f.replica.State == api.ReplicaFollowing
}

func (h *Hold) forget() {
	h.f.mu.Lock()
	if h.f.hold == h {
		h.f.hold = nil
	}
	h.f.mu.Unlock()
	h.f.o.Changed()
}

// RunTo applies transactions until the server has executed set, which is unresolved, and stops there. If the server has
// executed more already, it stays where it is.
func (h *Hold) RunTo(ctx context.Context, set gtid.Set) error {
	return h.control(ctx, func(ctx context.Context) error { return h.stepper.RunTo(ctx, set) })
}

func (h *Hold) control(ctx context.Context, action func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(h.ctx, func() { cancel(context.Cause(h.ctx)) })()
	if err := h.f.turn.Acquire(ctx, 1); err != nil {
		return context.Cause(ctx)
	}
	defer h.f.turn.Release(1)
	if err := context.Cause(h.ctx); err != nil {
		return err
	}
	return action(ctx)
}

// Release lets replication resume. It returns an error if the Hold had ended before, so that the data may have changed.
// It may be called more than once.
func (h *Hold) Release() error {
	h.end(errReleased)
	h.forget()
	if err := context.Cause(h.ctx); !errors.Is(err, errReleased) {
		return err
	}
	return nil
}
