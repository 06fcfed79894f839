package store

import (
	"context"
	"sync/atomic"
	"time"
)

const (
	// renewBefore is how long before its expiry a credential is replaced. It covers an upload that starts with it.
	renewBefore = 5 * time.Minute
	// renewTimeout is the longest that a renewal delays a request whose credential is still valid.
	renewTimeout = 5 * time.Second
	// renewInterval is the pause after such a renewal has failed.
	renewInterval = 15 * time.Second
)

// credentialCache holds a temporary credential and renews it early. While the renewal fails, for whatever reason, the
// credential is used until it expires or the store rejects it.
type credentialCache[T comparable] struct {
	issue func(context.Context) (value T, expires time.Time, err error)
	now   func() time.Time
	// turn is held during a call of issue. Unlike a mutex, it lets a canceled request stop waiting.
	turn    chan struct{}
	current atomic.Pointer[credential[T]]
}

type credential[T comparable] struct {
	value          T
	renew, expires time.Time
	// suspect asks for a renewal before its time.
	suspect atomic.Bool
	// retry is the earliest next renewal. The cache's turn guards it.
	retry time.Time
}

func newCredentialCache[T comparable](issue func(context.Context) (T, time.Time, error)) *credentialCache[T] {
	return &credentialCache[T]{issue: issue, now: time.Now, turn: make(chan struct{}, 1)}
}

func (c *credentialCache[T]) get(ctx context.Context) (value T, err error) {
	c.renewEarly(ctx)
	if current := c.valid(); current != nil {
		return current.value, nil
	}
	select {
	case c.turn <- struct{}{}:
		defer func() { <-c.turn }()
	case <-ctx.Done():
		return value, ctx.Err()
	}
	if current := c.valid(); current != nil {
		return current.value, nil
	}
	return c.replace(ctx)
}

func (c *credentialCache[T]) valid() *credential[T] {
	if current := c.current.Load(); current != nil && c.now().Before(current.expires) {
		return current
	}
	return nil
}

// renewEarly delays only one request, and leaves it half of its own time and of the credential's.
func (c *credentialCache[T]) renewEarly(ctx context.Context) {
	select {
	case c.turn <- struct{}{}:
		defer func() { <-c.turn }()
	default:
		return
	}
	current, now := c.valid(), c.now()
	if current == nil || now.Before(current.retry) || now.Before(current.renew) && !current.suspect.Load() {
		return
	}
	timeout := min(renewTimeout, current.expires.Sub(now)/2)
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(deadline)/2)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if _, err := c.replace(ctx); err != nil {
		current.retry = c.now().Add(renewInterval)
	}
}

func (c *credentialCache[T]) replace(ctx context.Context) (T, error) {
	value, expires, err := c.issue(ctx)
	if err == nil {
		c.current.Store(&credential[T]{value: value, expires: expires, renew: expires.Add(-min(renewBefore, expires.Sub(c.now())/2))})
	}
	return value, err
}

// reject forgets a credential that the store does not accept, unless it was replaced already.
func (c *credentialCache[T]) reject(value T) {
	if current := c.current.Load(); current != nil && current.value == value {
		c.current.CompareAndSwap(current, nil)
	}
}

// suspect asks for the renewal of a credential that may have been revoked, and keeps it meanwhile.
func (c *credentialCache[T]) suspect(value T) {
	if current := c.current.Load(); current != nil && current.value == value {
		current.suspect.Store(true)
	}
}
