package groupsim

import "time"

// Faults that leave a server sick but not dead. They are not in Kinds, so that the seeds of Random keep their plans.
const (
	hangServer   FaultKind = "mysqld hangs"
	hangCommits  FaultKind = "its commits hang while it stays ONLINE"
	freezePod    FaultKind = "the Pod is frozen"
	stallDisk    FaultKind = "the disk stalls"
	makeReadOnly FaultKind = "a client makes it read-only"
)

var stalls = map[FaultKind]effect{
	hangServer: onRunning(func(s *server) func() { return s.pause() }),
	hangCommits: onRunning(func(s *server) func() {
		s.hungCommits++
		return func() { s.hungCommits-- }
	}),
	// The liveness probe is left out: its kill may wait for the whole grace period.
	freezePod: onRunning(func(s *server) func() {
		server, manager := s.pause(), s.w.pause(s.i.manager.p)
		return func() { server(); manager() }
	}),
	stallDisk: while(func(t target) *int { return &t.a.stalledDisk }),
	makeReadOnly: onRunning(func(s *server) func() {
		s.w.ledger.madeReadOnly++
		s.writable = false
		s.changed()
		return nil
	}),
}

// onRunning strikes one mysqld process, so a restart ends the fault.
func onRunning(do func(*server) (repair func())) effect {
	return func(t target) func() {
		if !t.a.server.running() {
			return nil
		}
		return do(t.a.server)
	}
}

// pause stops a process as SIGSTOP does.
func (w *world) pause(p *process) (resume func()) {
	p.paused++
	return func() {
		p.paused--
		for _, e := range p.held {
			w.after(p, 0, e.do)
		}
		p.held = nil
	}
}

func (s *server) pause() (resume func()) {
	next := s.w.pause(s.p)
	s.changed()
	return func() { next(); s.changed() }
}

// answers reports whether the server responds to reads.
func (s *server) answers() bool { return s.running() && s.p.paused == 0 }

// writes reports whether the server can finish a commit. One that cannot may still answer, and vote in its group.
func (s *server) writes() bool { return s.p.paused+s.hungCommits+s.i.stalledDisk == 0 }

// afterWriting schedules work that takes d and needs the server to write.
func (s *server) afterWriting(d time.Duration, do func()) {
	s.w.after(s.p, d, func() {
		if s.writes() {
			do()
		} else {
			s.afterWriting(time.Second, do)
		}
	})
}

func (s *server) hasBacklog() bool { return s.volume.applied < len(s.volume.log) }
