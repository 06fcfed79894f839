package sim

import "time"

// The faults after which an instance is neither healthy nor dead. Only Lasting draws them.
const (
	hangCommits FaultKind = "mysqld answers reads and commits nothing"
	muteServer  FaultKind = "mysqld answers nothing"
	freezePod   FaultKind = "the Pod is frozen"
	stallDisk   FaultKind = "the disk stalls and mysqld cannot be killed"
)

// stallNoticed is how long a manager's test write is outstanding before it reports that the volume hangs.
const stallNoticed = 5 * time.Second

// cannotWrite reports whether the server neither commits nor applies, although it may answer reads.
func (s *server) cannotWrite() bool { return s.full || s.deadlocked || s.diskStalled() }

func (s *server) diskStalled() bool { return s.w.nodes[s.n].stalledAt > 0 }

// noRoom reports whether the manager knows that the volume cannot be written.
func (s *server) noRoom() bool {
	return s.full || s.diskStalled() && s.w.t-s.w.nodes[s.n].stalledAt >= stallNoticed
}

// hangCommits deadlocks a server's commits until its process exits.
func (w *World) hangCommits(f Fault) (repair func()) {
	s := w.inst[f.A].srv
	if !s.p.alive || !s.ready {
		return nil
	}
	s.deadlocked = true
	return func() {
		s.deadlocked = false
		s.unblock()
	}
}

// muteServer pauses a server that has started, without stopping its process.
func (w *World) muteServer(f Fault) (repair func()) {
	s := w.inst[f.A].srv
	if !s.ready || s.p.paused {
		return nil
	}
	s.mute = true
	return w.pause(f.A, s.p)
}

// stallDisk blocks all I/O of a node's disk. Unlike after HangDisk, the container cannot exit either, no server starts,
// and the commit that was in flight continues when the disk returns.
func (w *World) stallDisk(f Fault) (repair func()) {
	w.nodes[f.A].stalledAt = max(w.t, 1)
	w.after(nil, stallNoticed, func() { w.inst[f.A].mgr.noticed() })
	return func() {
		n := &w.nodes[f.A]
		n.lastStall.from, n.lastStall.to, n.stalledAt = n.stalledAt, w.t, 0
		for _, i := range w.on(f.A) {
			i.srv.unblock()
		}
	}
}

// unblock continues the commit that was in flight, even if the server is being made read-only.
func (s *server) unblock() {
	if s.cannotWrite() {
		return
	}
	inFlight := s.stuck
	s.empty()
	if s.stuck = inFlight; inFlight {
		s.w.after(s.p, 0, func() {
			if s.stuck {
				s.stuck = false
				s.write()
			}
		})
	}
}

// onceDiskAnswers calls then in a process as soon as its node's disk is not stalled.
func (s *server) onceDiskAnswers(p *proc, then func()) {
	if !s.diskStalled() {
		then()
		return
	}
	s.w.after(p, time.Second, func() { s.onceDiskAnswers(p, then) })
}

// exitsLate kills a container whose server is blocked in the kernel, and reports whether it is. The kubelet sees the exit
// only when the disk returns.
func (i *instance) exitsLate(exit func()) bool {
	s := i.srv
	if !s.diskStalled() || !s.p.alive && !s.lingers {
		return false
	}
	s.kill()
	i.mgr.p.kill()
	i.watchdog.kill()
	i.armed = false
	i.w.op.streamLost(i)
	i.w.after(i.kubelet, 2*time.Second, func() { i.status(func(p *podObject) { p.ready = p.ready && i.mgr.p.alive }) })
	boot, uid := i.mgr.p.boot, i.uid
	s.onceDiskAnswers(i.kubelet, func() {
		if i.mgr.p.boot == boot && i.uid == uid {
			exit()
		}
	})
	return true
}

// freezePod pauses every process of a Pod. Its ports still accept connections. The kubelet runs on: the probes fail, and
// it kills the container after the grace period.
func (w *World) freezePod(f Fault) (repair func()) {
	i := w.inst[f.A]
	if !i.mgr.p.alive || i.mgr.p.paused || i.exposed() {
		return nil
	}
	i.frozenAt = w.t
	w.after(nil, frozenAfter, func() {}) // the probes are updated after each event
	processes := []*proc{i.watchdog, i.mgr.p, i.srv.p}
	for _, p := range processes {
		p.frozen, p.paused = p.alive, p.alive
	}
	w.op.streamLost(i)
	w.after(i.kubelet, 6*time.Second, func() {
		if i.mgr.p.frozen {
			i.status(func(p *podObject) { p.ready = false })
		}
	})
	w.after(i.kubelet, grace+w.between(15*time.Second, 20*time.Second), func() {
		if i.mgr.p.frozen {
			w.say(name(i.n), "the kubelet kills the frozen container")
			i.containerDied()
		}
	})
	return func() {
		w.noteFlows()
		w.nodes[i.n].awake = w.t
		for _, p := range processes {
			if p.frozen {
				if p.frozen = false; !w.nodes[i.n].paused {
					w.resume(p)
				}
			}
		}
		if i.watchdog.alive && !i.watchdog.paused {
			i.watchdogFires()
		}
		w.resumeFlows()
	}
}
