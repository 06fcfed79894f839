package leaseholder

import (
	"context"
	"errors"
	"sync"
	"time"

	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol/pace"
)

// Fencer stops the server from accepting writes.
type Fencer interface {
	// Demote makes the server read-only and disconnects clients after drain. It returns nil only after reading back
	// that the server is read-only. If admit is true, clients may reconnect to read.
	Demote(ctx context.Context, drain time.Duration, admit bool) error
	// Gone reports whether no mysqld process exists.
	Gone() bool
	// Kill kills mysqld without a shutdown.
	Kill()
}

const (
	// clockCheck is how often the deadline is compared with the clock. A timer alone would not advance while the node
	// is suspended.
	clockCheck = 250 * time.Millisecond
)

// Run renews the lease while it is held, requests peer confirmations when renewals fail, and self-fences when both
// fail. These three never wait for each other. It returns when ctx is done.
func (h *Holder) Run(ctx context.Context) error {
	var group sync.WaitGroup
	group.Go(func() { h.renewals(ctx) })
	group.Go(func() { h.enforceDeadlines(ctx) })
	if h.confirmsLease() {
		group.Go(func() { h.confirmations(ctx) })
	}
	group.Wait()
	return nil
}

func (h *Holder) renewals(ctx context.Context) {
	for {
		s, now := h.current()
		if !s.Holding() {
			select {
			case <-ctx.Done():
				return
			case <-h.due:
			}
			continue
		}
		select {
		case <-ctx.Done():
			return
		case <-h.due:
		case <-time.After(s.RenewalAt() - now):
			// A grant may have postponed it.
			if s, now := h.current(); now >= s.RenewalAt() {
				h.renewOnce(ctx)
			}
		}
	}
}

// renewOnce renews the lease and logs when renewals start or stop failing.
func (h *Holder) renewOnce(ctx context.Context) {
	started := h.o.Clock.Now()
	err := h.renew(ctx)
	if ctx.Err() != nil || errors.Is(err, errNotMine) {
		return
	}
	h.mu.Lock()
	was := h.failing
	h.failing = err != nil
	if err != nil {
		h.setState(h.state.NotRenewed(started))
	}
	h.mu.Unlock()
	switch {
	case err != nil && !was:
		h.log.Info("cannot renew the primary lease", "error", err.Error())
	case err == nil && was:
		h.log.Info("renewing the primary lease again")
		h.o.Changed()
	}
}

// Failing reports whether the lease is held and its last renewal failed.
func (h *Holder) Failing() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.failing && h.state.Holding()
}

// enforceDeadlines starts self-fencing when it is due, and kills a server that is not read-only in time. It never waits
// for the demotion.
func (h *Holder) enforceDeadlines(ctx context.Context) {
	var tries sync.WaitGroup
	defer tries.Wait()
	var confirmed <-chan struct{}
	end := func() {}
	defer func() { end() }()
	for ctx.Err() == nil {
		h.notePeers()
		s, now := h.current()
		d := s.Due(now)
		switch {
		case d.Kill:
			h.log.Info("killing mysqld: it is paused, or was not confirmed read-only in time")
			end()
			h.o.Fencer.Kill()
			h.harmless()
			continue
		case d.Fence:
			end()
			confirmed, end = h.fence(ctx, d, &tries)
			continue
		}
		var tick <-chan time.Time
		if s.Holding() || d.Next != lease.Never {
			tick = time.After(h.await(d.Next))
		}
		select {
		case <-ctx.Done():
		case <-h.urgent:
		case <-tick:
		case <-confirmed:
			confirmed = nil
			h.log.Info("the server is read-only")
			h.harmless()
		}
	}
}

func (h *Holder) harmless() {
	h.update(func(s lease.State, _ time.Duration) lease.State { return s.Harmless() })
	h.o.Changed()
}

// fence starts to make the server read-only and to refuse clients. The channel is closed once that is confirmed. The
// function aborts the attempt.
//
// Reads are refused too. Only a renewal or a unanimous round rules out a successor, and both have failed.
func (h *Holder) fence(ctx context.Context, due lease.Due, tries *sync.WaitGroup) (<-chan struct{}, func()) {
	h.update(func(s lease.State, now time.Duration) lease.State {
		h.fences++
		return s.FenceBegun(now)
	})
	h.log.Info("self-fencing: making the server read-only", "reason", due.Why)
	h.o.Changed()
	ctx, cancel := context.WithCancel(ctx)
	confirmed := make(chan struct{})
	tries.Go(func() {
		for ctx.Err() == nil {
			if h.o.Fencer.Gone() || h.o.Fencer.Demote(ctx, pace.FenceDrain, false) == nil {
				close(confirmed)
				return
			}
			clock.Sleep(ctx, pace.FenceRetry)
		}
	})
	return confirmed, cancel
}
