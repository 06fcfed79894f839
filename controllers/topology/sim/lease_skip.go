package sim

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/internal/protocol"
)

// skipped returns the instances that the holder does not ask. Its manager has read the Cluster.
func (k *leaseHolder) skipped() []string {
	return lease.SkippedBy(&k.m.cluster.c.Status, k.m.me())
}

// reportPeers adds the instances that the holder asks to a report.
func (k *leaseHolder) reportPeers(l *protocol.Lease) {
	m, rules := k.m, k.w().rules
	may := k.state.MayReportPeers(m.now()) || rules.reportWhileSkipping && k.state.InForce(m.now())
	if m.cluster == nil || !may {
		return
	}
	s := &m.cluster.c.Status
	l.Peers = lease.Tally(m.me(), slices.Concat(s.InstanceNames, k.peers), nil, nil, k.skipped()).Peers
	if len(l.Peers) > 0 {
		l.PeersID = s.PrimaryKnowsID
	}
}

// madeKnown checks a write of the status that adds an instance to primaryKnows, outside a promotion.
//
// C6: the primary has seen every status in which it may skip that instance, and relies on no round that skipped it.
func (w *World) madeKnown(a, b *api.ClusterStatus) {
	isNew := func(name string) bool { return !slices.Contains(a.PrimaryKnows, name) }
	if a.PrimaryKnowsID == 0 || a.PrimaryTransition != nil || !slices.ContainsFunc(b.PrimaryKnows, isNew) {
		return
	}
	m := w.named(ordinal(b.CurrentPrimary)).mgr
	k := &m.leaseHolder
	renewed, holding := k.state.RenewedAt()
	if !m.p.alive || m.cluster == nil || !holding {
		return
	}
	skips := slices.ContainsFunc(k.skipped(), func(name string) bool { return slices.Contains(b.PrimaryKnows, name) })
	switch {
	case skips || m.cluster.c.Status.PrimaryKnowsID != a.PrimaryKnowsID:
		w.breach("C6", "primaryKnows becomes %v, although %s may still see a status in which it skips one of them", b.PrimaryKnows, m.me())
	case k.skippedAt > renewed && len(k.skipped()) == 0:
		w.breach("C6", "primaryKnows becomes %v, although %s relies on a round that skipped one of them", b.PrimaryKnows, m.me())
	}
}
