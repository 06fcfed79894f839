package replication

import (
	"context"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/replication/stop"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// The deletion of a namespace stops all Pods at once. If the replicas stopped first, the primary's commits would wait
// for acknowledgements, and it might have to be killed. So it steps down while they still acknowledge.

const (
	// signalSpread is how far apart the signals of Pods that are deleted together may arrive.
	signalSpread = time.Second
	// acknowledgeBound is how long a stopping replica waits for a stopping primary.
	acknowledgeBound = 10 * time.Second
	peerPoll         = 250 * time.Millisecond
)

func awaitsAcknowledgements(c *api.Cluster) bool {
	return c != nil && c.Status.SemiSync != nil && c.Status.SemiSync.Effective > 0
}

// outlastPrimary keeps a replica running until a primary that stops too is read-only.
func (s *Shutdown) outlastPrimary(order *stop.Order) {
	c := order.Cluster
	if !awaitsAcknowledgements(c) || c.Status.CurrentPrimary == s.o.Name || !s.o.Instance.Running() {
		return
	}
	// Smart leaves the server at least half of the grace period.
	ctx, cancel := context.WithTimeout(order.Hurry, min(acknowledgeBound, max(order.Smart, signalSpread)))
	defer cancel()
	for since := time.Now(); ctx.Err() == nil; clock.Sleep(ctx, peerPoll) {
		reports := s.o.Peers.Ask(ctx, []string{c.Status.CurrentPrimary})
		// One unanswered request does not show that the primary has exited.
		switch answered := len(reports) > 0; {
		case answered && reports[0].MySQL.Closed():
			return
		case answered && reports[0].Stopping:
			since = time.Now()
		case time.Since(since) >= signalSpread:
			return
		}
	}
}

// awaitStoppingPeers returns once every other instance reports that it is stopping, or ctx ends.
func (s *Shutdown) awaitStoppingPeers(ctx context.Context, c *api.Cluster) {
	others := kube.OtherInstances(c, s.o.Name)
	for ; ctx.Err() == nil; clock.Sleep(ctx, peerPoll) {
		reports := s.o.Peers.Ask(ctx, others)
		if len(reports) == len(others) && !slices.ContainsFunc(reports, func(r protocol.Report) bool { return !r.Stopping }) {
			return
		}
	}
}
