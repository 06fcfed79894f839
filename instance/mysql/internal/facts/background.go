package facts

import (
	"context"
	"sync"
	"time"

	"github.com/go-logr/logr"
)

const (
	// refreshWait is how long a reader waits for a refresh before it uses the previous value.
	refreshWait = 100 * time.Millisecond
	// refreshTimeout bounds a refresh. It is long because a query that is abandoned keeps its session in the server.
	refreshTimeout = 10 * time.Minute
)

// background caches the result of a query that can block behind a stalled commit. At most one refresh runs at a time.
type background[T any] struct {
	mu    sync.Mutex
	value T
	// readAt is when value was read. It is zero if value must be read again.
	readAt time.Time
	// running is closed when the refresh that began at startedAt ends. It is nil if none runs.
	running   chan struct{}
	startedAt time.Time
}

func (b *background[T]) forget() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.readAt = time.Time{}
}

// get returns the value, after a refresh if it is older than maxAge and the refresh is quick. A refresh that
// fails is logged to the logger in ctx, and leaves the previous value.
func (b *background[T]) get(ctx context.Context, maxAge time.Duration, read func(context.Context) (T, error)) T {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.running == nil && (b.readAt.IsZero() || time.Since(b.readAt) >= maxAge) {
		b.running, b.startedAt = make(chan struct{}), time.Now()
		go b.refresh(context.WithoutCancel(ctx), read)
	}
	if running, left := b.running, refreshWait-time.Since(b.startedAt); running != nil {
		b.mu.Unlock()
		select {
		case <-running:
		case <-time.After(left):
		case <-ctx.Done():
		}
		b.mu.Lock()
	}
	return b.value
}

func (b *background[T]) refresh(ctx context.Context, read func(context.Context) (T, error)) {
	ctx, cancel := context.WithTimeout(ctx, refreshTimeout)
	defer cancel()
	value, err := read(ctx)
	b.mu.Lock()
	defer b.mu.Unlock()
	if err == nil {
		b.value, b.readAt = value, time.Now()
	} else if ctx.Err() == nil {
		logr.FromContextOrDiscard(ctx).V(1).Info("cannot refresh a cached part of the server state", "error", err.Error())
	}
	close(b.running)
	b.running = nil
}
