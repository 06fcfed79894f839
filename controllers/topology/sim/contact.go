package sim

import (
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// probe is a replica's probe of the primary. The real one polls; this one is updated after every event.
type probe struct {
	// primary and generation identify what is probed. generation is 0 for nothing.
	primary    int
	generation int64
	// lost is true while the primary is not reached, and silent is what the manager reports about that.
	lost   bool
	silent time.Duration
	// epoch cancels the timers of an earlier silence.
	epoch int
}

// watchContacts updates what depends on who reaches the primary, in a Cluster with fencing by acknowledgements.
func (w *World) watchContacts() {
	for _, i := range w.all {
		if m := i.mgr; m.p.alive && m.cluster != nil {
			m.probePrimary()
			m.noteBlocked()
			m.keepPinging()
		}
	}
	if o := w.op; o.p.alive && !o.p.paused {
		for n := range w.inst {
			if o.hears(n) {
				o.sights[n].reached = o.now()
			}
		}
	}
}

// frozenAfter is how long a port counts as contact if only the kernel accepts its connections.
const frozenAfter = 4 * time.Second

// answersProbe reports whether the manager or the server of a Pod responds to a replica. A replica whose messages can be
// later than the timeout may see a healthy primary as silent.
func (i *instance) answersProbe(from int, timeout time.Duration) bool {
	w := i.w
	accepts := i.mgr.p.frozen && !w.nodes[i.n].paused && w.t-i.frozenAt < frozenAfter
	up := accepts || i.mgr.p.alive && !i.mgr.p.paused || i.srv.p.alive && i.srv.ready && !i.srv.p.paused
	return up && w.net.both(from, i.n) && max(w.net.slow[from], w.net.tardy[from]) < timeout
}

func (m *manager) probePrimary() {
	c, p := m.cluster.c, &m.probe
	primary, generation := ordinal(c.Status.CurrentPrimary), c.Status.CurrentPrimaryGeneration
	if primary == m.n || !c.FencesByAcknowledgements() {
		generation = 0
	}
	timeout := c.Spec.FailureTimeout()
	lost := generation != 0 && !m.p.paused && !m.w.named(primary).answersProbe(m.n, timeout)
	if p.generation == generation && p.lost == lost {
		return
	}
	reported := p.silent > 0
	*p = probe{primary: primary, generation: generation, lost: lost, epoch: p.epoch + 1}
	if reported {
		m.w.after(m.p, 0, func() { m.publish(m.decision) })
	}
	if !lost {
		return
	}
	epoch := p.epoch
	for _, silent := range []time.Duration{timeout / 2, timeout} {
		m.w.later(m.p, silent, func() {
			if m.probe.epoch == epoch {
				m.probe.silent = silent
				m.publish(m.decision)
			}
		})
	}
}

// contact is Report.PrimaryContact.
func (p probe) contact() *protocol.PrimaryContact {
	if p.generation == 0 {
		return nil
	}
	return &protocol.PrimaryContact{Instance: name(p.primary), Generation: p.generation, SilentMillis: p.silent.Milliseconds()}
}

// blockedFor returns how long the commits of a writable server have had no acknowledgement.
func (s *server) blockedFor() time.Duration {
	if s.waiting == 0 || !s.accepting() {
		return 0
	}
	return s.w.t - s.movedAt
}

// noteBlocked tells the operator when commits become blocked, or no longer are.
func (m *manager) noteBlocked() {
	if m.p.paused {
		return
	}
	if blocked := m.srv().blockedFor() >= protocol.BlockedAfter; blocked != m.blocked {
		m.blocked = blocked
		m.w.after(m.p, 0, func() { m.publish(m.decision) })
	}
}

// suspect queries the primary because a replica reports its silence. If that fails and its last report is at least the
// failure timeout old, it is unreachable, and no refresh waits for it until its next report.
func (o *operator) suspect(c *protocol.PrimaryContact) {
	if c == nil || c.SilentMillis == 0 || o.cluster == nil || c.Generation != o.cluster.c.Status.CurrentPrimaryGeneration {
		return
	}
	w, n, timeout := o.w, ordinal(c.Instance), o.cluster.c.Spec.FailureTimeout()
	s, peer := &o.sights[n], o.pod(n).mgr
	var r *protocol.Report
	w.call(o.p, w.net.operator, n, peer.p, timeout/2, func() bool { r = peer.answer(); return true }, func(ok bool) {
		if ok {
			o.heard(n, r)
			return
		}
		w.later(o.p, s.reached+timeout-o.now(), func() {
			if s.failed || o.pods[n] == nil || o.now()-s.reached < timeout {
				return
			}
			s.failed, s.asked, s.open, s.report = true, true, false, nil
			o.say("%s is unreachable, for the replicas too", name(n))
			o.wakeAll()
			o.dial(n)
		})
	})
}
