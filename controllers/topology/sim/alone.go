package sim

import (
	"slices"
	"time"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// A primary commits without acknowledgements if they timed out, if it does not wait for them yet, or if its server has
// no semi-sync plugin. The operator records those commits in the status, and promotes no instance that lacks one. Only
// the commits of the last few seconds are not covered.

// recordedWithin is how long the operator may take to record such a commit when no fault hinders it.
const recordedWithin = 10 * time.Second

// answeredAlone handles a commit that returned success although no replica acknowledged it.
//
// I2: with the default semi-sync, or if commits must wait, and the manager has had a second to configure that, the commit counts as acknowledged.
func (w *World) answeredAlone(s *server, id txn) {
	m := s.pod.mgr
	if w.cfg.Implied {
		w.acknowledged(s, id) // the default has no excuse
		return
	}
	waits := m.cluster != nil && m.cluster.waits() && !m.p.paused && w.t-max(m.waitsFrom, m.p.resumed, s.p.resumed) >= time.Second
	if w.cfg.SemiSync == 0 || !s.lapsed && !s.bare && waits {
		w.acknowledged(s, id)
		return
	}
	w.led.waive(s.unprotected(), id)
	w.answeredUnheld(s, id)
}

// answeredUnheld handles such a commit where it is allowed.
func (w *World) answeredUnheld(s *server, id txn) {
	w.say(name(s.n), "transaction %d is committed without an acknowledgement", id)
	w.led.succeeded.add(id)
	w.answered(s, id)
	if w.api.cluster.c.Status.CurrentPrimary == name(s.n) {
		w.committed()
	} else if w.cancels.through.has(id) {
		return // The election is over, so no lapse that is recorded later can keep it.
	}
	if w.api.cluster.c.SemiSyncEnabled() {
		w.led.alone.add(id)
		w.led.told[id] = w.t
	}
}

// record counts an unacknowledged commit as acknowledged once the operator has had time to record it in the status.
func (w *World) record() {
	late := w.led.alone.minus(&w.led.acked)
	if late.empty() {
		return
	}
	if !w.recordable() {
		w.led.watched = w.t
		return
	}
	if w.t-w.led.watched < recordedWithin {
		return
	}
	for _, id := range late.list() {
		if w.t-w.led.told[id] >= recordedWithin {
			w.led.acked.add(id)
		}
	}
}

// recordable reports whether the operator can read the primary and write the status without hindrance.
func (w *World) recordable() bool {
	o, n := w.op, &w.net
	i := w.inst[w.primaryNow()]
	slow := n.slow[n.operator]+n.tardy[n.operator] > 0 || n.lossy[n.operator]+n.twice[n.operator] > 0
	return o.p.alive && !o.p.paused && !o.stale && !slow && n.both(n.operator, n.api) &&
		i.streams() && !i.mgr.stale && !w.cutFromAPI(i.n) && i.srv.accepting() && w.api.cluster.c.SemiSyncEnabled()
}

// watchLastAcker publishes a report when the regular reads of a primary that may go on alone show a change in how long its
// commits have waited.
func (m *manager) watchLastAcker() {
	s := m.srv()
	if m.watching || s.waiting == 0 && !m.stalled {
		return
	}
	m.watching = true
	m.w.after(m.p, m.w.between(pace.FactsEvery, 2*pace.FactsEvery), func() {
		m.watching = false
		waited := s.blockedFor()
		if stalled, blocked := waited >= pace.FactsEvery, waited >= protocol.BlockedAfter; stalled != m.stalled || blocked != m.blocked {
			m.stalled, m.blocked = stalled, blocked
			m.publish(m.decision)
		}
		m.watchLastAcker()
	})
}

// needsPrimary reports whether only the primary can show what it has committed, because the status says that it may be alone.
func (w *World) needsPrimary() bool {
	c := w.api.cluster.c
	return !w.cfg.Preferred && c.SemiSyncEnabled() && !c.Status.AcksBegan() && !c.Status.FollowsSource()
}

// lostAlone reports whether such a primary can neither resume nor be read.
func (w *World) lostAlone() bool {
	n := w.primaryNow()
	return w.needsPrimary() && (w.dead(n) || w.cutOff(n) || w.ruined(n) || w.refuses(n))
}

// staysAlone reports whether a primary is still recorded as alone, although the operator reaches it and a working replica.
func (w *World) staysAlone(primary int) bool {
	return w.cfg.Implied && w.needsPrimary() && !w.cutOff(primary) && !w.dead(primary) && slices.ContainsFunc(w.inst, func(i *instance) bool {
		return i.n != primary && w.isClean(i.n) && !w.listed(i.n) && !w.cutOff(i.n) && w.net.both(i.n, primary) && !w.refuses(i.n)
	})
}
