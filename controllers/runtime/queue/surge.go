package queue

import (
	"context"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// This file postpones work that no client waits for while many Clusters fail over at once, as after the loss of a
// node. The CPU time of the API server and of the operator then decides when the last primary is routed.
//
// Nothing starves: a surge lasts at most Limit, and the next one cannot start until as much time has passed as it took.

const (
	// Threshold is how many concurrent failovers start a surge. It ends with the last of them.
	Threshold = 4
	// Limit is the longest surge. A failover that takes longer no longer counts, because it waits for something else.
	Limit = 10 * time.Second
)

// SurgeTracker follows the failovers in progress. The zero value is ready to use, and a nil Tracker never has a surge.
type SurgeTracker struct {
	mu sync.Mutex
	// failovers holds when each was first seen.
	failovers map[types.NamespacedName]time.Time
	current   *surge // nil between surges
	notBefore time.Time
	queue     workqueue.TypedInterface[reconcile.Request]
}

type surge struct {
	began     time.Time
	ended     chan struct{}
	postponed map[types.NamespacedName]struct{}
}

// Set records whether a Cluster's clients are waiting for a failover.
func (t *SurgeTracker) Set(cluster types.NamespacedName, waiting bool) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.failovers == nil {
		t.failovers = map[types.NamespacedName]time.Time{}
	}
	if _, known := t.failovers[cluster]; !waiting {
		delete(t.failovers, cluster)
	} else if !known {
		t.failovers[cluster] = time.Now()
	}
	switch n := t.recent(); {
	case t.current != nil && n == 0:
		t.end()
	case t.current == nil && n >= Threshold && !time.Now().Before(t.notBefore):
		t.begin()
	}
}

// Clear forgets all failovers, and ends a surge.
func (t *SurgeTracker) Clear() {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	clear(t.failovers)
	if t.current != nil {
		t.end()
	}
}

// Wait blocks until the current surge or ctx ends.
func (t *SurgeTracker) Wait(ctx context.Context) {
	if t == nil {
		return
	}
	t.mu.Lock()
	s := t.current
	t.mu.Unlock()
	if s != nil {
		select {
		case <-s.ended:
		case <-ctx.Done():
		}
	}
}

// Postpone reports whether there is a surge. If so, the Cluster is enqueued at its end.
func (t *SurgeTracker) Postpone(cluster types.NamespacedName) bool {
	if t == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.current == nil || t.queue == nil {
		return false
	}
	t.current.postponed[cluster] = struct{}{}
	return true
}

// Start implements source.Source for the one controller that calls Postpone.
func (t *SurgeTracker) Start(_ context.Context, queue workqueue.TypedRateLimitingInterface[reconcile.Request]) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.queue = queue
	return nil
}

// String names the source in controller-runtime's log.
func (*SurgeTracker) String() string { return "postponed passes" }

func (t *SurgeTracker) recent() (n int) {
	for _, since := range t.failovers {
		if time.Since(since) < Limit {
			n++
		}
	}
	return n
}

func (t *SurgeTracker) begin() {
	s := &surge{began: time.Now(), ended: make(chan struct{}), postponed: map[types.NamespacedName]struct{}{}}
	t.current = s
	time.AfterFunc(Limit, func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.current == s {
			t.end()
		}
	})
}

func (t *SurgeTracker) end() {
	s := t.current
	t.current, t.notBefore = nil, time.Now().Add(time.Since(s.began))
	close(s.ended)
	for cluster := range s.postponed {
		t.queue.Add(reconcile.Request{NamespacedName: cluster})
	}
}
