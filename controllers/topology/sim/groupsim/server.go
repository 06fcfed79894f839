package groupsim

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role/hang"
	"cnmsql.co/operator/internal/protocol"
)

const (
	serverVersion = "9.7.0"
	// joinTimeout is how long a server tries to reach a group, and rejoinPause the pause between automatic rejoins.
	joinTimeout = time.Minute
	rejoinPause = 5 * time.Minute
)

// server is one mysqld process. It starts read-only, in offline mode and outside a group.
type server struct {
	w      *world
	i      *instance
	p      *process
	pid    int
	volume *volume
	// ready is set once it accepts connections, and stopping once it shuts down.
	ready, stopping   bool
	writable, offline bool
	// hungCommits counts the faults that block its commits.
	hungCommits int
	// judge and hang are its manager's hang detection.
	judge hang.Judge
	hang  protocol.Hang
	// seat is nil outside a group. failed is then set in the state ERROR.
	seat   *seat
	failed bool
	seeds  []string
	// busy is set while a START or STOP GROUP_REPLICATION runs, and searching while the server tries to join.
	busy, searching bool
	// joining identifies the last search; 0 cancels it and the rejoins that would follow.
	joining int
	// changes counts the changes of what read returns, other than transactions. members caches the view's rows.
	changes int
	members []protocol.GroupMember
	// serves caches the readiness as of the change number probed.
	serves bool
	probed int
}

func (s *server) say(format string, args ...any) { s.w.say(s.i.name, "mysqld "+format, args...) }

func (s *server) changed() {
	s.changes++
	s.members = nil
	if m := s.i.manager; m != nil {
		m.serverChanged()
	}
}

func (s *server) running() bool { return s != nil && s.ready && !s.stopping }

// read returns what the server answers to its manager.
func (s *server) read() *protocol.MySQL {
	v := s.volume
	g := &protocol.Group{Name: groupName, State: api.MemberOffline, Received: prefixes()[len(v.log)], Backlog: int64(len(v.log) - v.applied)}
	switch seat := s.seat; {
	case seat != nil:
		if s.members == nil {
			s.members = seat.rows()
		}
		g.State, g.View, g.Members, g.Protocol = seat.stateOf(seat), seat.known.id, s.members, "8.0.27"
		g.Blocked = seat.g.blocked
		if seat.viewHidden {
			g.View = ""
		}
	case s.failed:
		g.State = api.MemberError
	}
	return &protocol.MySQL{
		ServerUUID: v.serverUUID, ReadOnly: !s.writable, SuperReadOnly: !s.writable, Offline: s.offline, Executed: v.executed(), Group: g,
	}
}

func (s *seat) rows() []protocol.GroupMember {
	rows := make([]protocol.GroupMember, len(s.known.seats))
	for n, t := range s.known.seats {
		rows[n] = protocol.GroupMember{
			Instance: t.name(), ServerUUID: t.srv.volume.serverUUID, State: s.stateOf(t), Primary: t == s.known.primary, Version: serverVersion,
		}
	}
	return rows
}

func (s *seat) stateOf(t *seat) api.GroupMemberState {
	switch {
	case s.unreachable&t.bit != 0:
		return api.MemberUnreachable
	case s.known.online&t.bit == 0:
		return api.MemberRecovering
	}
	return api.MemberOnline
}

// apply executes the relay log of a member. A new primary becomes writable once that is done.
func (s *server) apply() {
	seat := s.seat
	if seat == nil || !s.writes() {
		return
	}
	v := s.volume
	if s.i.stalled == 0 {
		v.applied = len(v.log)
	}
	if !s.writable && seat.known.primary == seat && seat.opened != seat.known.election && v.applied == len(v.log) {
		s.writable, seat.opened = true, seat.known.election
		s.say("is writable")
		s.changed()
	}
}

// canCommit reports whether a client's transaction would commit now. On a primary without a majority it hangs.
func (s *server) canCommit() bool {
	return s.running() && s.writes() && s.writable && !s.offline && s.seat != nil && s.seat.g.view.primary == s.seat && s.seat.quorate()
}

// commit orders a transaction in the group. The client is answered once it is on this server's disk.
func (s *server) commit() {
	w, seat := s.w, s.seat
	g, id := seat.g, transaction(w.next())
	w.checkCommit(s)
	g.log = append(g.log, id)
	n := len(g.log)
	g.deliver()
	w.after(s.p, w.between(time.Millisecond, 20*time.Millisecond), func() {
		if s.seat == seat {
			seat.receive()
			s.volume.applied = max(s.volume.applied, n)
			w.ledger.acknowledged = append(w.ledger.acknowledged, write{id: id, number: n})
		}
	})
}

// runClient writes to every server that accepts it, whatever the labels say.
func (w *world) runClient() {
	for _, i := range w.instances {
		if s := i.server; !w.idle && s.canCommit() && len(s.seat.g.log) < maxLog {
			s.commit()
		}
	}
	w.after(nil, w.between(50*time.Millisecond, 2*time.Second), w.runClient)
}

// breakOffJoin is the worst outcome of a crash during a join: the server has got a vote, but no view.
func (s *server) breakOffJoin() {
	if g := s.findGroup(); s.searching && g != nil && len(g.view.seats) == 1 {
		s.say("dies with a vote in a group of one")
		g.lostVoteAt = s.w.now
	}
}

// vacate ends the server's membership without notifying the other members.
func (s *server) vacate() {
	if s.seat != nil {
		s.seat.gone, s.seat = true, nil
	}
	s.writable, s.searching, s.joining = false, false, 0
	s.changed()
}

// depart leaves the group. With a majority the view shrinks at once.
func (s *server) depart() {
	if seat := s.seat; seat != nil && seat.quorate() {
		seat.catchUp()
		seat.g.remove(seat.bit)
	}
	s.vacate()
}

// fail leaves the group with an error that no automatic rejoin follows.
func (s *server) fail(why string) {
	s.say("%s: ERROR", why)
	s.failed = true
	s.depart()
	s.exit()
}

// dropOut enters the state ERROR, and starts the automatic rejoin.
func (s *server) dropOut(why string) {
	s.say("%s: ERROR", why)
	s.failed = true
	s.vacate()
	s.rejoin(s.w.cfg.AutoRejoinTries)
}

func (s *server) rejoin(tries int32) {
	if tries == 0 {
		s.exit()
		return
	}
	s.search(func(joined bool) {
		if joined {
			return
		}
		search := s.joining
		s.w.after(s.p, rejoinPause, func() {
			if s.joining == search {
				s.rejoin(tries - 1)
			}
		})
	})
}

// exit runs group_replication_exit_state_action.
func (s *server) exit() {
	switch s.w.cfg.ExitStateAction {
	case api.ExitOfflineMode:
		s.offline = true
		s.changed()
	case api.ExitAbortServer:
		s.i.killServer()
	default:
	}
}

// search tries the seeds until one admits the server, MySQL's check refuses it, or time is up. It joins whichever
// group it finds. done does not run if the search is cancelled.
func (s *server) search(done func(joined bool)) {
	w := s.w
	search, deadline := w.next(), w.now+joinTimeout
	s.joining, s.searching = search, true
	var try func()
	try = func() {
		switch g := s.findGroup(); {
		case s.joining != search:
		case g != nil:
			s.searching = false
			joined := g.admit(s)
			if !joined {
				s.say("is refused: it has GTIDs that the group lacks")
			}
			done(joined)
		case w.now >= deadline:
			s.searching = false
			done(false)
		default:
			w.after(s.p, 5*time.Second, try)
		}
	}
	w.after(s.p, w.between(200*time.Millisecond, 2*time.Second), try)
}

// findGroup returns the group of a seed that can change its view and no longer lists this instance; nil for none.
func (s *server) findGroup() *group {
	w := s.w
	for _, name := range s.seeds {
		seed := w.instance(name)
		if seed.server == nil || seed.server.seat == nil || !seed.server.seat.quorate() || !w.connected(&s.i.node, &seed.node) {
			continue
		}
		g := seed.server.seat.g
		if g.reachedFrom(&s.i.node) && !slices.ContainsFunc(g.view.seats, func(t *seat) bool { return t.srv.i == s.i }) {
			return g
		}
	}
	return nil
}
