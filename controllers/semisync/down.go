package semisync

import (
	"slices"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// A replica on an unreachable node cannot be excluded: it may reconnect and acknowledge at any time. But if commits wait
// for one more acknowledgement than there are such replicas, a reachable one holds each commit.

// unaccounted returns the replicas that are down and would block an election or a revocation.
func (f Facts) unaccounted() []string {
	s := &f.Cluster.Status
	if f.Cluster.AcceptsLoss() && !f.Cluster.FencesByAcknowledgements() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.DownInstances), func(name string) bool { return s.Excluded(name) || s.NonAcker(name).Fault != "" })
}

// outnumbering returns the count with which a failover can do without the unaccounted replicas. It is 0 if the configured
// count suffices, or if commits could not get that many acknowledgements.
func (d *Decision) outnumbering(f Facts, primary *protocol.Report, ackers []string) int32 {
	c := f.Cluster
	dialect, _ := flavor.DialectOf(flavor.Flavor(c.Spec.Flavor))
	need := count(f.unaccounted()) + 1
	switch {
	case need <= max(f.configured(), 1) || dialect.OrDefault().OneAck:
		return 0
	case c.AckCount() >= int(need):
		// When the primary fails, its replicas disconnect one by one. The election needs the count to outlast that.
		if primary == nil || c.Status.PendingTransition() != nil || len(ackers) == 0 || count(ackers) >= need {
			return need
		}
		if s := primary.MySQL.SemiSync; s.Clients >= int(need) && !s.Stalled {
			return need
		}
	case primary != nil && count(ackers) >= need && d.availableAcks(f, primary, ackers, need) == need:
		return need
	}
	return 0
}

// mayLower reports whether the loss of an acker would lower the count.
func (f Facts) mayLower() bool {
	return f.prefersAvailability() || len(f.unaccounted()) >= int(f.configured())
}
