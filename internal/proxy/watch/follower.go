package watch

import (
	"context"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

const (
	// The pause between two attempts to connect doubles from firstRetry to lastRetry.
	firstRetry = 50 * time.Millisecond
	lastRetry  = 500 * time.Millisecond
	// resolvePause follows each lookup of a disconnected instance.
	resolvePause = time.Second
)

// follower keeps the stream of one instance open.
type follower struct {
	w      *watcher
	host   string
	stop   context.CancelFunc
	update func(change func())
	// moved signals a new address.
	moved     chan struct{}
	resolving atomic.Bool

	// watcher.mu guards these. resolved is from DNS, and hinted from other managers.
	peer             *peer
	resolved, hinted []netip.Addr
	lookupErr        error
}

func (f *follower) run(ctx context.Context) {
	for pauses := clock.Backoff(firstRetry, lastRetry); ctx.Err() == nil; {
		f.resolve(ctx)
		a := f.connect(ctx)
		if a.stream == nil {
			f.update(func() { f.peer.problem = f.explain(a.problem) })
		} else if f.read(ctx, a) > rolestream.Heartbeat {
			pauses = clock.Backoff(firstRetry, lastRetry)
		}
		sleep(ctx, pauses.Step(), f.moved)
	}
}

// read follows a stream, and returns how long it lasted.
func (f *follower) read(ctx context.Context, a attempt) time.Duration {
	p, began := f.peer, time.Now()
	err := a.stream.run(ctx, func(s rolestream.State) {
		f.update(func() {
			if !p.claims() {
				p.claimedAt = time.Now()
			}
			p.connected, p.problem, p.address, p.state, p.drain = true, connecting, a.address, s, drain{a.stream, s.Drain}
			f.lookupErr = nil
		})
	})
	f.w.Log.V(1).Info("a role stream has ended", "instance", p.name, "reason", err)
	f.update(func() {
		if p.connected {
			p.lostAt = time.Now()
		}
		p.connected, p.problem = false, dropped
	})
	return time.Since(began)
}

// resolve looks the instance up in the background, so that known addresses are tried while DNS is down.
func (f *follower) resolve(ctx context.Context) {
	if f.resolving.Swap(true) {
		return
	}
	f.w.running.Go(func() {
		defer f.resolving.Store(false)
		addresses, err := f.w.lookup(ctx, f.host)
		f.update(func() {
			if f.lookupErr = err; err == nil || notFound(err) {
				f.learn(&f.resolved, addresses)
			}
		})
		sleep(ctx, resolvePause, nil)
	})
}

// learn replaces f.resolved or f.hinted.
func (f *follower) learn(list *[]netip.Addr, addresses []netip.Addr) {
	if addresses = distinct(addresses); !slices.Equal(*list, addresses) {
		*list = addresses
		select {
		case f.moved <- struct{}{}:
		default:
		}
	}
}

// candidates returns the addresses to try. It keeps to one IP family, because the proxy would take a dual-stack Pod's
// other address for another server.
func (f *follower) candidates() []netip.Addr {
	f.w.mu.Lock()
	defer f.w.mu.Unlock()
	last := f.peer.address
	return slices.DeleteFunc(distinct(slices.Concat(f.resolved, f.hinted, []netip.Addr{last})), func(a netip.Addr) bool {
		return f.peer.claims() && a.Is4() != last.Is4()
	})
}

// explain combines a failure to connect with the last lookup.
func (f *follower) explain(p problem) problem {
	switch {
	case notFound(f.lookupErr):
		return noPod
	case p == connecting && f.lookupErr != nil:
		return noDNS
	}
	return p
}
