package observer

import (
	"errors"
	"net"
	"syscall"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// overdueAfter is the age at which an instance's next report is missing.
const overdueAfter = protocol.WatchHeartbeat + time.Second

// Partitioned reports whether this operator's node seems to be partitioned from the others: instances respond from at
// most one node, and not at all from two or more. It goes by all Clusters, so that one Cluster's fault does not cause it.
func (o *Observer) Partitioned() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	nodes, responding := map[string]bool{}, map[string]bool{}
	for _, g := range o.groups {
		for _, w := range g.watchers {
			nodes[w.target.Node] = true
			if w.responds() {
				responding[w.target.Node] = true
			}
			if len(responding) > 1 {
				return false
			}
		}
	}
	return len(nodes)-len(responding) >= 2
}

func (w *watcher) responds() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.group.observer.o.Now().Sub(w.arrived) < overdueAfter || w.report == nil && !w.noResponse
}

// noResponse tells lost packets from a refused connection or a rejected certificate, which come from the other node.
func noResponse(err error) bool {
	n, ok := errors.AsType[net.Error](err)
	return ok && n.Timeout() || errors.Is(err, errTimeout) || errors.Is(err, syscall.EHOSTUNREACH) || errors.Is(err, syscall.ENETUNREACH)
}
