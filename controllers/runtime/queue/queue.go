// Package queue is the work queue of the controllers that query instances. It keeps one Cluster from delaying another.
//
// Invariants:
//   - An urgent request starts before every routine one.
//   - A limited number of passes run at once. A pass stops counting when it begins to wait for an instance, which may
//     hang until a timeout, or to route clients after a failover. Spare workers continue meanwhile.
package queue

import (
	"context"
	"sync"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// SpareWorkers is how many passes of a controller can wait for instances without delaying the others.
const SpareWorkers = 64

// Priorities. controller-runtime gives the initial list a negative one.
const (
	routine = 0
	urgent  = 100
)

// Queue limits and orders the passes of one controller.
type Queue struct {
	priorityqueue.PriorityQueue[reconcile.Request]
	isUrgent func(reconcile.Request) bool
	// slots has one element for each pass that counts, and for each worker that is next.
	slots chan struct{}

	mu      sync.Mutex
	counted map[reconcile.Request]bool
}

// New wraps a priority queue. isUrgent must not block; nil means that all requests are routine.
func New(q priorityqueue.PriorityQueue[reconcile.Request], limit int, isUrgent func(reconcile.Request) bool) *Queue {
	return &Queue{PriorityQueue: q, isUrgent: isUrgent, slots: make(chan struct{}, limit), counted: map[reconcile.Request]bool{}}
}

// Add implements workqueue.TypedInterface.
func (q *Queue) Add(r reconcile.Request) { q.AddWithOpts(priorityqueue.AddOpts{}, r) }

// AddAfter implements workqueue.TypedDelayingInterface.
func (q *Queue) AddAfter(r reconcile.Request, after time.Duration) {
	q.AddWithOpts(priorityqueue.AddOpts{After: after}, r)
}

// AddWithOpts implements priorityqueue.PriorityQueue.
func (q *Queue) AddWithOpts(o priorityqueue.AddOpts, requests ...reconcile.Request) {
	for _, r := range requests {
		o := o
		if q.isUrgent != nil && q.isUrgent(r) {
			o.Priority = new(urgent)
		}
		q.PriorityQueue.AddWithOpts(o, r)
	}
}

// GetWithPriority implements priorityqueue.PriorityQueue. It returns the priority for a requeue, which is judged again.
func (q *Queue) GetWithPriority() (_ reconcile.Request, priority int, shutdown bool) {
	q.slots <- struct{}{}
	r, _, shutdown := q.PriorityQueue.GetWithPriority()
	if shutdown {
		<-q.slots
		return r, routine, true
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.counted[r] = true
	return r, routine, false
}

// Done implements workqueue.TypedInterface.
func (q *Queue) Done(r reconcile.Request) {
	q.release(r)
	q.PriorityQueue.Done(r)
}

func (q *Queue) release(r reconcile.Request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.counted[r] {
		delete(q.counted, r)
		<-q.slots
	}
}

type releaseKey struct{}

// WithPass returns the context for the pass over a request.
func (q *Queue) WithPass(ctx context.Context, r reconcile.Request) context.Context {
	return context.WithValue(ctx, releaseKey{}, func() { q.release(r) })
}

// Yield lets another pass start, because the pass of ctx is about to wait. It does nothing outside a pass.
func Yield(ctx context.Context) {
	if release, ok := ctx.Value(releaseKey{}).(func()); ok {
		release()
	}
}
