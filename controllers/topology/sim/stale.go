package sim

import "time"

// reader is a client on an instance's node that only reads, through -rw.
type reader struct {
	// routed is true from when -rw selects the instance until the node has learned otherwise and the session has ended.
	routed bool
	// staleSince is when another server first acknowledged a commit that this one lacks; 0 if none has.
	staleSince time.Duration
}

// onlyReads reports whether no client writes to an instance. Writers return at the final repair, because the checks of
// progress need commits even if the partition lasts.
func (w *World) onlyReads(i *instance) bool {
	return w.cfg.Readers && w.healedAt == 0 && w.net.cut[i.n][w.net.api] > 0
}

// outdateReaders records that a server has acknowledged a commit, which the readers of the others cannot see.
func (w *World) outdateReaders(s *server) {
	if w.api.cluster.c.Status.CurrentPrimary != name(s.n) {
		return
	}
	for _, i := range w.all {
		if r := &i.reader; i.srv != s && r.routed && r.staleSince == 0 {
			r.staleSince = w.t
		}
	}
}

// checkReaders runs after every event.
//
// V1: a client that -rw has routed to a server reads no old values once a new primary has acknowledged a write. A
// primary whose lease was taken over may serve them while its watchdog is late, until that lease would have
// expired. One that has become a replica is not checked: ADR 7 describes how long routes to it can last.
func (w *World) checkReaders() {
	for _, i := range w.all {
		r, s, pod := &i.reader, i.srv, w.api.pods[i.n]
		selected := w.api.rw.selects(pod) && pod.uid == i.uid
		admits := s.p.alive && s.ready && !s.offline
		stays := r.routed && (admits || !w.net.kubelet(i.n))
		r.routed = (selected || stays) && !s.io
		if !r.routed || s.accepting() && w.api.cluster.c.Status.CurrentPrimary == name(i.n) {
			r.staleSince = 0
		}
		if r.staleSince > 0 && admits && !s.p.paused && !w.waking(i.n) {
			w.readsStale(i, w.t-r.staleSince)
		}
	}
}

// readsStale checks a read of old values, this long after the first write that it misses.
func (w *World) readsStale(i *instance, age time.Duration) {
	w.staleReads = max(w.staleReads, age)
	if !i.revoked() || !i.watchdogLate() {
		w.violate("V1", "a client of -rw reads old values on %s, %s after a new primary acknowledged a write", name(i.n), age.Round(time.Millisecond))
	}
}
