package cmd

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/controllers/topology/explain"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// The successor's apply rate is measured with up to backlogReadings queries, backlogPoll apart.
const (
	backlogReadings = 8
	backlogPoll     = 500 * time.Millisecond
)

// measureBacklog watches the successor apply its backlog for a few seconds. If a query fails, it adds a note and returns
// the downtime unchanged.
func (w *observer) measureBacklog(ctx context.Context, s *snapshot.Snapshot, d explain.Downtime) explain.Downtime {
	pod, measured := &corev1.Pod{}, d
	identity, err := w.identity(ctx, s.Cluster)
	if err == nil {
		err = w.c.Get(ctx, client.ObjectKey{Namespace: s.Cluster.Namespace, Name: d.Successor}, pod)
	}
	for later := []*protocol.Report(nil); err == nil; {
		if len(later) == backlogReadings || measured.Apply != nil && !measured.Extrapolated {
			return measured
		}
		select {
		case <-ctx.Done():
			return d
		case <-time.After(backlogPoll):
		}
		var r *protocol.Report
		if r, err = w.o.Ask(ctx, w.dial, identity, string(s.Cluster.UID), pod); err == nil {
			later = append(later, r)
			measured = d.Measured(s, later)
		}
	}
	w.note(fmt.Sprintf("the apply rate of %s was not measured: %s", d.Successor, err))
	return d
}
