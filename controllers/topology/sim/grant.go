package sim

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/internal/protocol"
)

// This file has the replicas' pings with their grants, and the watchdog's pause.

const (
	pingEvery   = 200 * time.Millisecond
	pingTimeout = 5 * time.Second
	// wakesWithin is how soon a watchdog acts after it has started or resumed.
	wakesWithin = 5 * time.Millisecond
)

// delayPause is a watchdog that gets too little CPU time to pause its server. It still kills in time.
const delayPause FaultKind = "the watchdog pauses late"

// pings is a replica's session with the primary's manager.
type pings struct {
	grantor lease.Grantor
	// running is true while the next round is scheduled, and waiting while a ping has no response.
	running, waiting bool
	// peer and boot identify the manager that issued token, which came at the time received.
	peer            *manager
	boot            int
	token, received time.Duration
	withheld        api.RevocationID
}

// keepPinging starts the pings of a manager that probes a primary.
func (m *manager) keepPinging() {
	if m.probe.generation != 0 && !m.pings.running {
		m.pings.running = true
		m.w.quietly(m.p, m.w.between(0, pingEvery), m.pingRound)
	}
}

func (m *manager) pingRound() {
	p := &m.pings
	if p.running = m.probe.generation != 0; !p.running {
		return
	}
	m.w.quietly(m.p, pingEvery, m.pingRound)
	if id := m.withheld(); id != p.withheld {
		p.withheld = id
		m.w.after(m.p, 0, func() { m.publish(m.decision) })
	}
	if !p.waiting {
		m.ping(m.w.named(m.probe.primary).mgr)
	}
}

// ping returns the last token if that is allowed, and takes the next. On a network without faults it takes no time.
func (m *manager) ping(peer *manager) {
	w, p := m.w, &m.pings
	if !peer.p.alive || !w.net.both(m.n, peer.n) {
		return
	}
	var returned, next time.Duration
	if granted := false; p.peer == peer && p.boot == peer.p.boot {
		if p.grantor, granted = p.grantor.Grant(w.rules.grants.seen(m.cluster.c), peer.me(), p.received); granted {
			returned = p.token
		}
	}
	boot := peer.p.boot
	serve := func() bool { next = peer.leaseHolder.pinged(m.me(), returned); return true }
	done := func(ok bool) {
		if p.waiting, p.peer = false, nil; ok {
			p.peer, p.boot, p.token, p.received = peer, boot, next, m.now()
		}
	}
	if peer.p.paused || w.net.slow[m.n] > 0 || w.net.tardy[m.n] > 0 || w.net.lossy[m.n] > 0 {
		p.waiting = true
		w.call(m.p, m.n, peer.n, peer.p, pingTimeout, serve, done)
		return
	}
	done(serve())
}

// withheld is Report.Withheld.
func (m *manager) withheld() api.RevocationID {
	return m.pings.grantor.Withheld(m.cluster.cluster(), m.now()+m.w.rules.grants.early)
}

// pinged takes the token that an instance returns, or 0, and issues the next.
func (k *leaseHolder) pinged(instance string, returned time.Duration) (token time.Duration) {
	if returned > 0 && k.w().rules.grants.countFromReturn {
		returned = k.m.now()
	}
	if returned > k.tokens[instance] {
		if k.tokens == nil {
			k.tokens = lease.Tokens{}
		}
		k.tokens[instance] = returned
		k.state = k.state.Granted(k.tokens)
		k.m.pod.pauseFrom(k.state.PauseAt())
	}
	return k.m.now()
}

// terms returns the terms that the manager wants to offer.
func (k *leaseHolder) terms() protocol.GrantTerms {
	if k.m.cluster == nil {
		return protocol.GrantTerms{}
	}
	return k.m.cluster.termsOf(k.m.n)
}

// termsOf returns the terms of an instance. It computes those of the primary once.
func (s *stored) termsOf(n int) protocol.GrantTerms {
	if s.c.Status.CurrentPrimary != name(n) {
		return protocol.GrantTerms{}
	}
	if s.terms == nil {
		s.terms = new(lease.TermsOf(s.c, name(n)))
	}
	return *s.terms
}

// offer returns the terms for a write of the Lease with this holder, and keeps them from now on.
func (k *leaseHolder) offer(holder string) (terms protocol.GrantTerms) {
	if holder == "" {
		return terms
	}
	k.state, terms = k.state.WithTerms(k.terms()).Writing(k.m.now())
	k.state = k.w().rules.grants.offered(k.state, k.m.now(), terms)
	k.arm()
	return terms
}

// grantPause is the watchdog's part of the grants.
type grantPause struct {
	// at is when the server must be paused, by the machine's clock; 0 for never.
	at time.Duration
	// checkAt is the time of the scheduled check of the watchdog with this boot, and timer cancels earlier ones.
	checkAt     time.Duration
	boot, timer int
	// delays counts the faults of the kind delayPause.
	delays int
}

// pauseFrom moves the time from which the server is paused.
func (i *instance) pauseFrom(at time.Duration) {
	if i.pause.at = at; at == lease.Never || i.w.rules.grants.noPause {
		i.pause.at = 0
	}
	i.watchPause()
}

func (i *instance) pauseDue() bool {
	return i.pause.at > 0 && i.w.now(i.watchdog) >= i.pause.at && (i.pause.delays == 0 || i.srv.p.suspended)
}

func (i *instance) delayPause() (repair func()) {
	i.pause.delays++
	return func() {
		i.pause.delays--
		i.watchdog.resumed = i.w.t
		i.watchPause()
	}
}

// watchPause schedules the watchdog's next check, unless an earlier one is scheduled.
func (i *instance) watchPause() {
	p, w := &i.pause, i.w
	if i.pauseDue() != i.srv.p.suspended && i.srv.p.alive {
		w.after(i.watchdog, 0, i.pauseOrResume)
		return
	}
	scheduled := p.checkAt > 0 && p.boot == i.watchdog.boot && p.checkAt <= p.at
	if p.at == 0 || scheduled || w.now(i.watchdog) >= p.at {
		return
	}
	p.timer++
	p.checkAt, p.boot = p.at, i.watchdog.boot
	timer := p.timer
	w.quietly(i.watchdog, p.at-w.now(i.watchdog)+time.Microsecond, func() {
		if p.timer == timer {
			p.checkAt = 0
			i.watchPause()
		}
	})
}

// pauseOrResume stops or continues the server as its grant demands.
func (i *instance) pauseOrResume() {
	p, w := i.srv.p, i.w
	switch due := i.pauseDue(); {
	case !p.alive || due == p.suspended:
		return
	case due:
		w.say(name(i.n), "the watchdog pauses mysqld: it has no grant")
		p.suspended, p.faulted, p.paused = true, p.paused, true
		w.revocations.Pauses++
	default:
		w.say(name(i.n), "the watchdog resumes mysqld")
		if p.suspended = false; !p.faulted {
			w.noteFlows()
			w.resume(p)
			w.resumeFlows()
		}
	}
	i.watchPause()
}

// watchdogLate reports whether the Pod's watchdog does not run, or has only just begun to.
func (i *instance) watchdogLate() bool {
	return i.pause.delays > 0 || !i.watchdog.alive || i.watchdog.paused || i.w.t < i.watchdog.resumed+wakesWithin
}
