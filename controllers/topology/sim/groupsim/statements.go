package groupsim

import "time"

// The statements take time, and run on even if their caller gives up. done does not run if the server dies first.

// exclusive starts a START or STOP GROUP_REPLICATION, which fails while another one runs.
func (s *server) exclusive(done func(bool), run func(finish func(bool))) {
	if s.busy {
		done(false)
		return
	}
	s.busy = true
	run(func(ok bool) {
		s.busy = false
		done(ok)
	})
}

// stopGroup is STOP GROUP_REPLICATION. It waits for a running automatic rejoin, and cancels later ones. Without a
// majority it is slow, and the server stays in its view meanwhile.
func (s *server) stopGroup(done func(bool)) {
	s.exclusive(done, func(finish func(bool)) {
		w := s.w
		if s.seat == nil && !s.failed {
			finish(true)
			return
		}
		pause := w.between(time.Millisecond, 300*time.Millisecond)
		if s.seat != nil && !s.seat.quorate() {
			pause = w.between(time.Second, 40*time.Second)
		}
		var leave func()
		leave = func() {
			if s.searching {
				w.after(s.p, time.Second, leave)
				return
			}
			s.say("leaves the group")
			s.depart()
			w.after(s.p, w.between(100*time.Millisecond, 4*time.Second), func() {
				s.failed = false
				s.changed()
				finish(true)
			})
		}
		s.afterWriting(pause, leave)
	})
}

// startGroup is START GROUP_REPLICATION. It returns once the server is in a view.
func (s *server) startGroup(seeds []string, done func(bool)) {
	if s.seat != nil || s.failed {
		done(false)
		return
	}
	s.exclusive(done, func(finish func(bool)) {
		s.seeds, s.writable = seeds, false
		s.search(finish)
	})
}

// bootstrapGroup is START GROUP_REPLICATION with group_replication_bootstrap_group. The server checks nothing.
func (s *server) bootstrapGroup(attempt string, done func(bool)) {
	if s.seat != nil || s.failed {
		done(false)
		return
	}
	s.exclusive(done, func(finish func(bool)) {
		w := s.w
		s.afterWriting(w.between(200*time.Millisecond, 2*time.Second), func() {
			if s.i.failBootstrap {
				s.i.failBootstrap = false
				s.say("fails to bootstrap")
				finish(false)
				return
			}
			s.say("bootstraps a group from %s", s.volume.held())
			w.checkAttempt(s.volume, attempt)
			w.bootstrap(s)
			w.after(s.p, w.between(time.Millisecond, time.Second), func() {
				s.apply()
				finish(true)
			})
		})
	})
}

// applyBacklog executes the relay log outside a group.
func (s *server) applyBacklog(done func(bool)) {
	s.w.after(s.p, s.w.between(10*time.Millisecond, time.Second), func() {
		if !s.writes() && s.hasBacklog() {
			s.applyBacklog(done)
			return
		}
		ok := s.seat == nil && s.i.stalled == 0
		if ok {
			s.volume.applied = len(s.volume.log)
			s.changed()
		}
		done(ok)
	})
}

// setPrimary is group_replication_set_as_primary. It needs every member ONLINE and reachable.
func (s *server) setPrimary(target string, done func(bool)) {
	w := s.w
	w.after(s.p, w.between(10*time.Millisecond, time.Second), func() {
		if s.seat == nil || !s.seat.quorate() || s.seat.unreachable != 0 {
			done(false)
			return
		}
		g := s.seat.g
		var next *seat
		for _, t := range g.view.seats {
			if g.view.online&t.bit == 0 {
				done(false)
				return
			}
			if t.name() == target {
				next = t
			}
		}
		if next == nil {
			done(false)
			return
		}
		if old := g.view.primary; old != next {
			if !old.gone && !old.srv.writes() {
				s.setPrimary(target, done) // it waits for the running commits
				return
			}
			old.srv.writable = false
			old.srv.changed()
			g.decide(func(v *view) { v.primary = next })
		}
		w.after(s.p, w.between(30*time.Millisecond, 200*time.Millisecond), func() { done(true) })
	})
}
