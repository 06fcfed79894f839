package watch

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

const (
	lookupTimeout = 3 * time.Second
	// The pause between two rounds of discovery grows by searchStep up to lastSearch.
	searchStep = 250 * time.Millisecond
	lastSearch = 5 * time.Second
	// Ordinals are never reused, so those of an old Cluster can be high. Each round tries the first ones, and later rounds
	// also one window of the near or the far ones, in turn.
	firstOrdinals = 8
	window        = 16
	nearWindows   = 4
	farWindows    = 60
)

// discover searches for instances whenever no manager is connected, until ctx is done.
func (w *watcher) discover(ctx context.Context) {
	for round := 0; ctx.Err() == nil; {
		w.mu.Lock()
		connected := len(w.view.listed()) > 0
		w.mu.Unlock()
		if connected {
			round = 0
			sleep(ctx, time.Second, nil)
			continue
		}
		w.search(ctx, round)
		round++
		sleep(ctx, min(time.Duration(round)*searchStep, lastSearch), nil)
	}
}

func (w *watcher) search(ctx context.Context, round int) {
	var lookups sync.WaitGroup
	try := func(first, count int) {
		for n := first; n < first+count; n++ {
			lookups.Go(func() { w.tryInstance(ctx, fmt.Sprintf("%s-%d", w.Cluster, n)) })
		}
	}
	try(1, firstOrdinals)
	// Every Cluster has this Service, even while it is hibernated.
	_, err := w.lookup(ctx, api.InstanceHost(w.Namespace, w.Cluster+"-"+string(api.ServiceRW)))
	if err == nil && round > 0 {
		try(windowStart(round), window)
	}
	lookups.Wait()
	w.update(ctx, func() {
		switch {
		case err == nil:
			w.view.search = noPod
		case notFound(err):
			w.view.search = noCluster
		default:
			w.view.search = noDNS
		}
	})
}

func windowStart(round int) int {
	index := round / 2 % nearWindows
	if round%2 == 0 {
		index = nearWindows + (round/2-1)%farWindows
	}
	return firstOrdinals + index*window + 1
}

func (w *watcher) tryInstance(ctx context.Context, name string) {
	if addresses, err := w.lookup(ctx, api.InstanceHost(w.Namespace, name)); err == nil {
		w.update(ctx, func() {
			f := w.follow(ctx, name)
			f.learn(&f.resolved, addresses)
		})
	}
}

func (w *watcher) lookup(ctx context.Context, host string) ([]netip.Addr, error) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	return w.Lookup(ctx, host)
}

func notFound(err error) bool {
	dns, is := errors.AsType[*net.DNSError](err)
	return is && dns.IsNotFound
}
