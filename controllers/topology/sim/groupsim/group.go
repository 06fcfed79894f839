package groupsim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// The timeouts of the Group Replication plugin, as the operator configures it.
const (
	// suspectAfter is the silence after which a member is UNREACHABLE, and expelAfter that after which it is expelled.
	suspectAfter = 5 * time.Second
	expelAfter   = 6 * time.Second
	// minorityTimeout is group_replication_unreachable_majority_timeout.
	minorityTimeout = 10 * time.Second
	// blockedAfter is how long a manager takes to find that its group delivers no messages.
	blockedAfter = 12 * time.Second
)

// group is one incarnation of the group: all that follows from one bootstrap. It holds what a majority has decided.
type group struct {
	w           *world
	incarnation int
	view        *view
	log         []transaction
	// local is what the first member had written outside a group. Members receive it when they join.
	local gtid.Set
	// history has every view, for the checks.
	history []*view
	// lostVoteAt is when the joiner of a single member died between getting its vote and its view; 0 if none has. blocked
	// is set once the manager has found that out.
	lostVoteAt time.Duration
	blocked    bool
}

// view is the membership with its states and its primary. It is not modified once it is decided.
type view struct {
	// number changes only with the membership.
	number int
	id     protocol.ViewID
	// seats are sorted by instance. online has the bits of those that have finished recovery.
	seats   []*seat
	online  uint64
	primary *seat
	// election numbers the primaries of the whole run.
	election int
	// voters has the bits of the members that took part in deciding it, and installed of those that have installed it.
	voters, installed uint64
}

// seat is one membership of a server in a group, from its join until it leaves.
type seat struct {
	g   *group
	srv *server
	// bit is that of its node.
	bit uint64
	// gone is set once the server no longer takes part. The view lists it until it is expelled.
	gone bool
	// known is the view that it has installed.
	known *view
	// heard is when it last reached each member, by ordinal, and unreachable has the bits of those that it suspects.
	heard       [maxOrdinal + 1]time.Duration
	unreachable uint64
	// lastMajority is when it last believed that it had a majority.
	lastMajority time.Duration
	// viewHidden is set while the server cannot name its new view yet.
	viewHidden bool
	// opened is the last election after which its server became writable.
	opened int
	// recoveredAt is when its recovery can end.
	recoveredAt time.Duration
}

func (s *seat) name() string { return s.srv.i.name }

func (v *view) has(s *seat) bool { return slices.Contains(v.seats, s) }

func (v *view) String() string {
	var all []string
	for _, s := range v.seats {
		switch {
		case s == v.primary:
			all = append(all, s.name()+" (primary)")
		case v.online&s.bit == 0:
			all = append(all, s.name()+" (recovering)")
		default:
			all = append(all, s.name())
		}
	}
	return fmt.Sprintf("view %s: %s", v.id, strings.Join(all, ", "))
}

// bootstrap starts a new group with one member.
func (w *world) bootstrap(srv *server) {
	v := srv.volume
	v.applied = len(v.log)
	g := &group{w: w, incarnation: len(w.groups) + 1, log: slices.Clone(v.log), local: v.local, view: &view{}}
	w.groups = append(w.groups, g)
	s := g.newSeat(srv)
	g.decide(func(v *view) { v.seats, v.online = []*seat{s}, s.bit })
	s.install()
	w.checkBootstrap(g)
}

func (g *group) newSeat(srv *server) *seat {
	w := g.w
	s := &seat{g: g, srv: srv, bit: srv.i.node.bit, lastMajority: w.now, recoveredAt: w.now + w.between(300*time.Millisecond, 3*time.Second)}
	srv.seat, srv.failed = s, false
	return s
}

// decide changes the view, and elects a primary if it has none. Each member learns of it a moment later.
func (g *group) decide(change func(*view)) {
	w, old, v := g.w, g.view, *g.view
	v.seats, v.voters, v.installed = slices.Clone(v.seats), 0, 0
	for _, s := range old.seats {
		if s.quorate() {
			v.voters |= s.bit
		}
	}
	change(&v)
	if !slices.Equal(v.seats, old.seats) {
		v.number++
		v.id = protocol.ViewID(fmt.Sprintf("%d:%d", g.incarnation, v.number))
	}
	if !v.has(v.primary) {
		v.primary = v.elect()
	}
	if v.primary != old.primary {
		v.election = w.next()
	}
	g.view, g.history = &v, append(g.history, &v)
	w.say("group", "%s", &v)
	g.deliver()
}

// elect returns the ONLINE member with the lowest server UUID, even one that is about to be expelled; nil for none.
func (v *view) elect() *seat {
	var best *seat
	for _, s := range v.seats {
		if v.online&s.bit != 0 && (best == nil || s.srv.volume.serverUUID < best.srv.volume.serverUUID) {
			best = s
		}
	}
	return best
}

// deliver sends what was decided to the members. One that misses it catches up in a later tick.
func (g *group) deliver() {
	for _, s := range g.view.seats {
		if !s.gone && s.srv.i.lagging == 0 {
			g.w.after(s.srv.p, g.w.between(time.Millisecond, 30*time.Millisecond), s.catchUp)
		}
	}
}

// remove takes the members with these bits out of the view.
func (g *group) remove(bits uint64) {
	g.decide(func(v *view) {
		v.seats = slices.DeleteFunc(v.seats, func(s *seat) bool { return s.bit&bits != 0 })
		v.online &^= bits
	})
}

// alive reports whether a majority of the view still takes part. A partition among them may yet heal.
func (g *group) alive() bool {
	n := 0
	for _, s := range g.view.seats {
		if !s.gone {
			n++
		}
	}
	return 2*n > len(g.view.seats) && g.lostVoteAt == 0
}

// reachedFrom reports whether a node reaches a majority of the view.
func (g *group) reachedFrom(from *node) bool {
	n := 0
	for _, s := range g.view.seats {
		if !s.silent() && g.w.connected(from, &s.srv.i.node) {
			n++
		}
	}
	return 2*n > len(g.view.seats) && g.lostVoteAt == 0
}

// silent reports whether the member sends no messages.
func (s *seat) silent() bool { return s.gone || s.srv.p.paused > 0 }

func (s *seat) reaches(other *seat) bool {
	return !other.silent() && s.g.w.connected(&s.srv.i.node, &other.srv.i.node)
}

// quorate reports whether the member can really get something decided, whatever it believes.
func (s *seat) quorate() bool {
	return !s.silent() && s.g.view.has(s) && s.g.reachedFrom(&s.srv.i.node)
}

// informed reports whether the member learns what the group decides.
func (s *seat) informed() bool {
	return s.quorate() || slices.ContainsFunc(s.g.view.seats, func(t *seat) bool { return s.reaches(t) && t.quorate() })
}

func (s *seat) online() bool { return s.known.online&s.bit != 0 }

// catchUp installs the current view and receives the log, or finds that the member was expelled.
func (s *seat) catchUp() {
	g, v := s.g, s.srv.volume
	if s.gone || s.known == g.view && len(v.log) == len(g.log) {
		return
	}
	if !s.informed() {
		if g.view.voters&s.bit != 0 && g.view.has(s) {
			s.install()
		}
		return
	}
	if !g.view.has(s) {
		s.srv.dropOut("was expelled")
		return
	}
	s.install()
	if s.online() && s.srv.i.stalledDisk == 0 {
		s.receive()
	}
	s.srv.apply()
}

func (s *seat) receive() {
	v := s.srv.volume
	v.log = append(v.log, s.g.log[len(v.log):]...)
}

func (s *seat) install() {
	v := s.g.view
	if s.known == v {
		return
	}
	for _, t := range v.seats {
		if s.known == nil || !s.known.has(t) {
			s.heard[t.srv.i.ordinal] = s.g.w.now
			s.unreachable &^= t.bit
		}
	}
	if w := s.g.w; w.chance(10) {
		s.viewHidden = true
		w.after(s.srv.p, w.between(0, 300*time.Millisecond), func() {
			s.viewHidden = false
			s.srv.changed()
		})
	}
	s.known = v
	v.installed |= s.bit
	if v.primary != s {
		s.srv.writable = false
	}
	s.srv.changed()
}

// tick is the member's failure detector and its recovery.
func (s *seat) tick() {
	w := s.g.w
	if s.srv.i.lagging == 0 || w.chance(10) {
		if s.catchUp(); s.gone {
			return
		}
	}
	s.noticeLostVote()
	var suspects, overdue uint64
	reachable := 0
	for _, t := range s.known.seats {
		heard := &s.heard[t.srv.i.ordinal]
		if s.reaches(t) {
			*heard = w.now
		}
		switch silence := w.now - *heard; {
		case silence >= expelAfter && s.unreachable&t.bit != 0:
			suspects, overdue = suspects|t.bit, overdue|t.bit
		case silence >= suspectAfter:
			suspects |= t.bit
		default:
			reachable++
		}
	}
	if suspects != s.unreachable {
		s.unreachable = suspects
		s.srv.changed()
	}
	if 2*reachable > len(s.known.seats) {
		s.lastMajority = w.now
	}
	switch {
	case w.now-s.lastMajority >= minorityTimeout:
		s.srv.dropOut("has been in a minority for too long")
	case s.known != s.g.view:
	case overdue != 0 && s.quorate():
		s.g.remove(overdue)
	case !s.online():
		s.recover()
	}
}

func (s *seat) noticeLostVote() {
	if g := s.g; g.lostVoteAt != 0 && !g.blocked && g.w.now-g.lostVoteAt >= blockedAfter {
		g.blocked = true
		s.srv.changed()
	}
}

// recover copies the missing transactions from a donor, and then declares the member ONLINE.
func (s *seat) recover() {
	g, v := s.g, s.srv.volume
	if g.view.online == 0 {
		s.srv.fail("has no donor left")
		return
	}
	donor := slices.ContainsFunc(g.view.seats, func(t *seat) bool { return g.view.online&t.bit != 0 && s.reaches(t) })
	if g.w.now < s.recoveredAt || !donor || !s.srv.writes() || !s.quorate() {
		return
	}
	s.receive()
	v.applied, v.local, v.givenUp = len(v.log), g.local, false
	g.decide(func(v *view) { v.online |= s.bit })
}

// admit adds a server to the view unless MySQL's own check refuses it. That check sees only GTIDs.
func (g *group) admit(srv *server) bool {
	if v := srv.volume; len(v.log) > len(g.log) || !g.local.Contains(v.local) {
		return false
	}
	g.w.checkJoin(g, srv)
	s := g.newSeat(srv)
	g.decide(func(v *view) {
		v.seats = append(v.seats, s)
		slices.SortFunc(v.seats, func(a, b *seat) int { return strings.Compare(a.name(), b.name()) })
	})
	s.install()
	return true
}
