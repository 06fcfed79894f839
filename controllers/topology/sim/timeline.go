package sim

import (
	"reflect"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// unresolved reads GTID text that the product wrote.
func unresolved(text string) gtid.Set {
	set, err := gtid.ParseAny(text)
	if err != nil {
		panic("GTIDs that the product wrote: " + err.Error())
	}
	return set
}

// newStored is a version of the Cluster with what every reader derives from it.
func (w *World) newStored(version int, c *api.Cluster, before *stored) *stored {
	s := &stored{version: version, c: c, timeline: w.rules.Timeline(&c.Status), replica: role.ReplicaIntentOf(c)}
	if before != nil && !w.cfg.MariaDB && c.Status.PromotionGTIDExecuted == before.c.Status.PromotionGTIDExecuted {
		s.promoted = before.promoted
	} else {
		s.promoted = new(s.timeline.Resolve(unresolved(c.Status.PromotionGTIDExecuted)))
	}
	if before != nil && w.cfg.Rollouts && c.Generation == before.c.Generation && reflect.DeepEqual(c.Status.Rollout, before.c.Status.Rollout) {
		s.revisions = before.revisions // computing one is slow
	}
	return s
}

// cluster returns the Cluster, or nil if none has been read.
func (s *stored) cluster() *api.Cluster {
	if s == nil {
		return nil
	}
	return s.c
}

// resolve interprets the server's GTIDs on the timeline of the Cluster as it was just read, as the agent does.
func (m *manager) resolve(mo *moment, f *role.Facts) {
	t := mo.intent.Timeline
	if !t.Extends(m.timeline) {
		m.peers, f.Peers = nil, nil
	}
	if m.timeline, f.MySQL = t, mo.reported; !t.IsZero() {
		f.MySQL = mo.reported.Resolved(t)
	}
}

// leaseFacts is the state of the lease with its handoff resolved.
func (m *manager) leaseFacts() role.LeaseFacts {
	f := m.leaseHolder.facts()
	if f.Handoff != nil && !m.timeline.IsZero() {
		f.Handoff = new(m.timeline.Resolve(*f.Handoff))
	}
	return f
}
