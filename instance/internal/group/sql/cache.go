package sql

import (
	"context"
	"sync"
	"time"
)

const (
	// queryWait is how long readers wait for a query before they use its previous result.
	queryWait = 200 * time.Millisecond
	// blockedLimit bounds a statement that no caller waits for. It is long because abandoning it would not end it.
	blockedLimit = 10 * time.Minute
)

// cache has the last result of a query that blocks while Group Replication stops, which can take a minute. At most one
// query runs at a time.
type cache[T any] struct {
	mu      sync.Mutex
	value   T
	started time.Time
	// done is closed when the running query ends. It is nil if none runs.
	done chan struct{}
}

// get starts the query unless one is running or began less than maxAge ago. A failed query leaves the previous result.
func (c *cache[T]) get(ctx context.Context, maxAge time.Duration, query func(context.Context) (T, error)) T {
	c.mu.Lock()
	if c.done == nil && time.Since(c.started) >= maxAge {
		c.done, c.started = make(chan struct{}), time.Now()
		go c.refresh(context.WithoutCancel(ctx), query)
	}
	done, left := c.done, queryWait-time.Since(c.started)
	c.mu.Unlock()
	if done != nil {
		select {
		case <-done:
		case <-time.After(left):
		case <-ctx.Done():
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.value
}

func (c *cache[T]) refresh(ctx context.Context, query func(context.Context) (T, error)) {
	ctx, cancel := context.WithTimeout(ctx, blockedLimit)
	defer cancel()
	value, err := query(ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil {
		c.value = value
	}
	close(c.done)
	c.done = nil
}

// forget drops the result, so that the next get queries.
func (c *cache[T]) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	var zero T
	if c.value = zero; c.done == nil {
		c.started = time.Time{}
	}
}
