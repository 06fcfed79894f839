package observer

import (
	"context"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"cnmsql.co/operator/internal/protocol"
)

// changes is the source of one controller.
type changes struct {
	observer *Observer
	// ignores is true for two successive reports whose difference the controller does not read; nil if it reads all.
	ignores func(before, after *protocol.Report) bool
}

// subscriber is a source that has been started.
type subscriber struct {
	changes
	queue workqueue.TypedInterface[reconcile.Request]
}

// Changes returns a source that enqueues a Cluster when the state of one of its instances changes. Each controller
// needs its own.
func (o *Observer) Changes() source.Source { return changes{observer: o} }

// CertificateChanges is Changes for only the certificates in use, and whether an instance is reachable. A failover changes
// the reports many times, and passes over the certificates would take a third of the operator's CPU time meanwhile.
func (o *Observer) CertificateChanges() source.Source {
	return changes{o, func(before, after *protocol.Report) bool { return ptr.Equal(before.Certificates, after.Certificates) }}
}

// Crashes is Changes for only the unexpected exits of mysqld, and whether an instance is reachable.
func (o *Observer) Crashes() source.Source {
	return changes{observer: o, ignores: func(before, after *protocol.Report) bool {
		return before.Boot == after.Boot && before.Server.Restarts == after.Server.Restarts
	}}
}

// Start implements source.Source.
func (c changes) Start(_ context.Context, queue workqueue.TypedRateLimitingInterface[reconcile.Request]) error {
	o := c.observer
	o.mu.Lock()
	defer o.mu.Unlock()
	o.subscribers = append(o.subscribers, subscriber{c, queue})
	return nil
}

// String names the source in controller-runtime's log.
func (changes) String() string { return "instance reports" }

// Observed reports whether this process has tried to reach each instance of a Cluster. Later Pods do not reset it.
func (c changes) Observed(cluster types.NamespacedName) bool {
	o := c.observer
	o.mu.Lock()
	defer o.mu.Unlock()
	g := o.groups[cluster]
	if g == nil {
		return false
	}
	for _, w := range g.watchers {
		if !g.observed && !w.sight().Asked {
			return false
		}
	}
	g.observed = true
	return true
}

// wake enqueues a Cluster after one of its reports has changed. A report is nil if the instance was or is unreachable. A
// queue holds each Cluster once, so this never blocks.
func (o *Observer) wake(cluster types.NamespacedName, before, after *protocol.Report) {
	o.mu.Lock()
	subscribers := o.subscribers
	o.mu.Unlock()
	for _, s := range subscribers {
		if s.ignores == nil || before == nil || after == nil || !s.ignores(before, after) {
			s.queue.Add(reconcile.Request{NamespacedName: cluster})
		}
	}
}
