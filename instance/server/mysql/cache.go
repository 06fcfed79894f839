package mysql

import (
	"context"
	"sync"
	"time"

	"github.com/go-logr/logr"
)

// This file keeps the last result of a query that can block, so that readers of the server's state do not.

// queryTimeout bounds a query. It is long because an abandoned query keeps its session in the server.
const queryTimeout = 10 * time.Minute

// CachePolicy says when Get starts a query and how long it waits for the result.
type CachePolicy struct {
	// MaxAge is how long the result of a successful query is used.
	MaxAge time.Duration
	// MinInterval is the minimum time between the starts of two queries, even if the first one failed.
	MinInterval time.Duration
	// Wait is how long after the start of a query readers wait for it. Then they get the previous result.
	Wait time.Duration
}

// Cached is the last result of one query. At most one query runs at a time. The zero value is empty and ready to use.
type Cached[T any] struct {
	mu    sync.Mutex
	value T
	// readAt is when value was read. It is zero if value must be read again.
	readAt time.Time
	// running is closed when the query that began at startedAt ends. It is nil if none runs.
	running   chan struct{}
	startedAt time.Time
}

// Get starts the query if it is due, and returns the latest result. A query that fails is logged to the logger in ctx,
// and leaves the previous result.
func (v *Cached[T]) Get(ctx context.Context, p CachePolicy, query func(context.Context) (T, error)) T {
	v.mu.Lock()
	defer v.mu.Unlock()
	expired := v.readAt.IsZero() || time.Since(v.readAt) >= p.MaxAge
	if v.running == nil && expired && time.Since(v.startedAt) >= p.MinInterval {
		v.running, v.startedAt = make(chan struct{}), time.Now()
		go v.refresh(context.WithoutCancel(ctx), query)
	}
	if running, left := v.running, p.Wait-time.Since(v.startedAt); running != nil {
		v.mu.Unlock()
		select {
		case <-running:
		case <-time.After(left):
		case <-ctx.Done():
		}
		v.mu.Lock()
	}
	return v.value
}

func (v *Cached[T]) refresh(ctx context.Context, query func(context.Context) (T, error)) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	value, err := query(ctx)
	v.mu.Lock()
	defer v.mu.Unlock()
	if err == nil {
		v.value, v.readAt = value, time.Now()
	} else if ctx.Err() == nil {
		logr.FromContextOrDiscard(ctx).V(1).Info("cannot refresh a cached part of the server state", "error", err.Error())
	}
	close(v.running)
	v.running = nil
}

// Expire treats the result as older than MaxAge. Get still returns it while the next query blocks or fails.
func (v *Cached[T]) Expire() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.readAt = time.Time{}
}

// Clear drops the result. Unless a query is running, the next Get starts one regardless of MinInterval.
func (v *Cached[T]) Clear() {
	v.mu.Lock()
	defer v.mu.Unlock()
	var zero T
	v.value, v.readAt = zero, time.Time{}
	if v.running == nil {
		v.startedAt = time.Time{}
	}
}
