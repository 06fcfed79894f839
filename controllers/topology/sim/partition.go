package sim

import (
	"slices"
	"time"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// partitionProbe is a replica's probe of a primary from which it receives nothing.
type partitionProbe struct {
	// primary is the one in the manager's Cluster.
	primary int
	running bool
	report  *protocol.Partition
}

// quietAfter is how long a replica receives nothing before it probes.
const quietAfter = flavor.HeartbeatPeriod + 500*time.Millisecond

// unanswered reports whether a connection attempt gets no response, not even a refusal.
func (w *World) unanswered(from, to int) bool {
	return !w.net.both(from, to) || w.nodes[to].down || w.nodes[to].paused
}

// losesPrimary reports whether the manager probes the primary, and gets no response.
func (m *manager) losesPrimary() bool {
	s, primary := m.srv(), m.partition.primary
	return m.cluster != nil && primary != m.n && m.w.unanswered(m.n, primary) && s.p.alive && s.ready && !s.p.paused &&
		m.cluster.c.SemiSyncEnabled() && !slices.Contains(m.cluster.c.Status.DivergedInstances, m.me())
}

// watchPartition starts the probe.
func (m *manager) watchPartition() {
	if !m.partition.running && m.losesPrimary() {
		m.partition.running = true
		generation := m.cluster.c.Status.CurrentPrimaryGeneration
		m.w.later(m.p, quietAfter, func() { m.probePartition(generation, 0) })
	}
}

// probePartition makes one attempt a second.
func (m *manager) probePartition(generation int64, silence time.Duration) {
	p, c := &m.partition, m.cluster.c
	was := p.report
	if p.running = m.losesPrimary() && c.Status.CurrentPrimaryGeneration == generation; !p.running {
		p.report = nil
	} else {
		m.w.later(m.p, time.Second, func() { m.probePartition(generation, silence+time.Second) })
	}
	if p.running && silence >= protocol.PartitionTimeout(c) {
		if reaches := m.reachedReplicas(); was == nil || !slices.Equal(was.Reaches, reaches) {
			p.report = &protocol.Partition{Generation: generation, Reaches: reaches}
		}
		// The rules now read times in the reports, which real managers resend.
		m.progress()
		m.w.inst[p.primary].mgr.progress()
	}
	if p.report != was {
		m.publish(m.decision)
	}
}

func (m *manager) reachedReplicas() []string {
	return slices.DeleteFunc(slices.Clone(m.cluster.c.Status.InstanceNames), func(instance string) bool {
		n := ordinal(instance)
		return n == m.n || n == m.partition.primary || m.w.unanswered(m.n, n) || !m.w.named(n).srv.ready
	})
}
