package sim

import (
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol/pace"
)

// staleAfterCutOff is how long a revoked primary may serve stale reads if its only fault is a full partition.
const staleAfterCutOff = 4 * time.Second

// reader is a client on an instance's node that only reads, through -rw.
type reader struct {
	// routed is true from when -rw selects the instance until the node has learned otherwise and the session has ended.
	routed bool
	// staleSince is when another server first acknowledged a commit that this one lacks; 0 if none has.
	staleSince time.Duration
}

// staleReads is the longest time for which a reader saw old values after a new primary had acknowledged a write.
type staleReads struct {
	// cutOff is for the schedules in which the only fault cuts the primary off, and other for the rest.
	cutOff, other time.Duration
}

func (s *staleReads) add(more staleReads) {
	s.cutOff, s.other = max(s.cutOff, more.cutOff), max(s.other, more.other)
}

func (s staleReads) String() string {
	return fmt.Sprintf("longest stale read through -rw: %s after the primary was cut off, %s with other faults\n",
		s.cutOff.Round(time.Millisecond), s.other.Round(time.Millisecond))
}

// onlyCutsOff reports whether the plan's only fault isolates an instance, on a flavor that has heartbeat writes.
func (p Plan) onlyCutsOff() bool {
	if len(p.Faults) != 1 || p.Config.MariaDB {
		return false
	}
	kind := p.Faults[0].Kind
	return kind == Isolate || kind == IsolatePod || kind == CollectPod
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
// primary whose lease was taken over may serve them for staleAfterCutOff, or with other faults until that lease would
// have expired. One that has become a replica is not checked: ADR 7 describes how long routes to it can last.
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
	allowed, longest := api.PrimaryLeaseTTL, &w.staleReads.other
	if w.onlyCutsOff {
		allowed, longest = staleAfterCutOff, &w.staleReads.cutOff
	}
	*longest = max(*longest, age)
	if i.deposed.at == 0 || age > allowed {
		w.violate("V1", "a client of -rw reads old values on %s, %s after a new primary acknowledged a write", name(i.n), age.Round(time.Millisecond))
	}
}

// blockedNoticed is the longest delay with which a manager notices blocked commits: two polls of the server, and one
// check of the lease's deadlines.
const blockedNoticed = 2*pace.BlockedEvery + 250*time.Millisecond

// unacknowledgedFor returns how long a writable server has had no acknowledgement, of a client's commit or a heartbeat
// write. The model has no heartbeat writes, so it assumes that one was acknowledged at the last possible moment.
func (m *manager) unacknowledgedFor() time.Duration {
	w, s := m.w, m.srv()
	if w.cfg.MariaDB || w.rules.ignoreHeartbeat || !s.accepting() || !s.sourceOn || s.lapsed || s.ackersReached() >= s.waitFor {
		m.pod.heartbeatBlockedAt = 0
		return s.blockedFor()
	}
	if m.pod.heartbeatBlockedAt == 0 {
		m.pod.heartbeatBlockedAt = w.t
		w.after(m.p, m.cluster.c.Spec.FailureTimeout()+blockedNoticed, func() {}) // every event is followed by noteBlocked
	}
	return max(s.blockedFor(), w.t-m.pod.heartbeatBlockedAt)
}

// ackersReached counts the replicas that would acknowledge a commit now.
func (s *server) ackersReached() int {
	n := oneIf(s.external)
	for _, i := range s.w.all {
		n += oneIf(i.srv.sendsFrom(s) && i.srv.replicaOn && i.srv.receives())
	}
	return n
}
