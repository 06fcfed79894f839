package sim

import (
	"math/rand/v2"
	"slices"
	"time"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// This file models an application with a query timeout, and the manager's package cancelguard. The model has no
// transaction of the manager after a lapse, so more cancels get through than on a real server.

// While one of these faults lasts, the application sends KILL QUERY for each commit that has waited for queryTimeout.
const (
	cancelAsUser FaultKind = "the application cancels slow statements"
	cancelAsRoot FaultKind = "the application cancels slow statements as root"
)

const queryTimeout = time.Second

// cancelKinds are the faults of Cancelling.
var cancelKinds = []FaultKind{cancelAsUser, cancelAsRoot}

// Cancelling returns a seed's plan in which the application cancels statements, and the primary's commits wait before
// the other faults begin. One application in four uses root, which no limit refuses.
func Cancelling(seed uint64, rules *Rules) Plan {
	p := Random(seed, rules)
	r := rand.New(rand.NewPCG(seed, 84)) // #nosec G404 -- runs must be repeatable
	p.Config.SemiSync, p.Config.Revoking = max(p.Config.SemiSync, 1), seed%2 == 0
	kind := cancelAsUser
	if r.IntN(4) == 0 {
		kind = cancelAsRoot
	}
	at := time.Second + time.Duration(r.Int64N(int64(p.Faults[0].At)))
	stall := Fault{Kind: []FaultKind{cutPeers, Isolate}[r.IntN(2)], At: at, For: 2*time.Second + time.Duration(r.Int64N(int64(25*time.Second)))}
	crash := Fault{Kind: []FaultKind{KillServer, KillContainer, CrashMachine}[r.IntN(3)], At: at + time.Duration(r.Int64N(int64(stall.For))), For: 5 * time.Second}
	if p = p.with(Fault{Kind: kind, For: 40 * time.Second}, stall); r.IntN(2) == 0 {
		p = p.with(crash)
	}
	return p
}

// cancels is what the application does, and what the checks know about its cancels.
type cancels struct {
	// asUser and asRoot count the faults that last.
	asUser, asRoot int
	// through are the commits that a cancel made succeed although no guard had to prevent that. unnoticed are those that
	// their server's manager has not had the time to notice.
	through, unnoticed content
}

// cancelGuard is the state of package cancelguard for one run of a server.
type cancelGuard struct {
	acknowledged, unacknowledged uint64
	stall                        role.CommitStall
	watch                        role.LapseWatch
	// readBy is the start of the manager that has scheduled a reading, plus one; 0 for none.
	readBy int
	// silent counts the readings since a replica last answered or a commit was acknowledged. Only the checks read it.
	silent int
}

// startCancelling injects one of cancelKinds.
func (w *World) startCancelling(kind FaultKind) (repair func()) {
	count := &w.cancels.asUser
	if kind == cancelAsRoot {
		count = &w.cancels.asRoot
	}
	*count++
	return func() { *count-- }
}

// mayCancel starts the query timeout of the commit that has just begun to wait. On MySQL, a kill does not end that wait.
func (s *server) mayCancel() {
	w := s.w
	if !w.cfg.MariaDB || w.cancels.asUser+w.cancels.asRoot == 0 && s.storedLapse == nil {
		return
	}
	s.pod.mgr.guardCommits()
	if w.cancels.asUser+w.cancels.asRoot > 0 {
		end, root := len(s.log), w.cancels.asRoot > 0
		w.after(s.p, queryTimeout, func() { s.killQuery(end, root) })
	}
}

// mustLimitAfter is the number of readings without contact after which only root may cancel.
const mustLimitAfter = 8

// killQuery ends the wait of the commits up to a position of the log, if the client of the last still waits and gets in.
//
// I2: if the manager should have kept the cancel away, the commits count as acknowledged.
func (s *server) killQuery(end int, root bool) {
	w, g := s.w, &s.guard
	if end <= len(s.log)-s.clients || !root && (s.offline || g.stall.Limited && !w.rules.noLoginLimit) {
		return
	}
	tell := w.acknowledged
	switch {
	case root:
		tell = func(s *server, id txn) { w.answeredCancelled(s, id, cancelledByRoot) }
	case g.silent < mustLimitAfter:
		tell = func(s *server, id txn) { w.answeredCancelled(s, id, cancelledBeforeLimit) }
	}
	w.say(name(s.n), "a client runs KILL QUERY")
	done, movedAt := s.done, s.movedAt
	for len(s.log)-s.waiting < end {
		s.commitOne(tell)
		g.unacknowledged++
	}
	s.done, s.movedAt = done, movedAt // that is no progress
	s.pod.mgr.guardCommits()
}

// answeredCancelled handles a commit that returned success because a cancel got through.
func (w *World) answeredCancelled(s *server, id txn, why excuse) {
	w.cancels.through.add(id)
	w.cancels.unnoticed.add(id)
	w.led.waive(why, id)
	w.answeredUnheld(s, id)
}

// guardCommits schedules the manager's next reading of the counters.
func (m *manager) guardCommits() {
	s := m.srv()
	if s.guard.readBy == m.p.boot+1 || !m.p.alive {
		return
	}
	s.guard.readBy = m.p.boot + 1
	boot := s.p.boot
	m.w.after(m.p, pace.AcksEvery, func() {
		if s.p.boot != boot {
			return
		}
		s.guard.readBy = 0
		if s.p.paused || m.readCounters() {
			m.guardCommits()
		}
	})
}

// readCounters is one reading. It reports whether another is needed before the next commit.
func (m *manager) readCounters() bool {
	w, s := m.w, m.srv()
	g, found := &s.guard, s.contact()
	before := g.stall
	g.stall = before.Observe(role.LapseReading{
		Active: s.sourceOn && !s.lapsed, Waiting: uint64(s.waiting), Replicas: uint64(s.facts().SemiSync.Clients), // #nosec G115 -- not negative
		Acknowledged: g.acknowledged, Unacknowledged: g.unacknowledged,
	}, found)
	if g.silent++; found != role.NoContact {
		g.silent = -afterContact
	}
	if g.stall.Limited && !before.Limited {
		m.say("limits logins and disconnects clients: commits wait, and no replica answers")
	}
	was, grew := s.storedLapse, false
	g.watch.Open = was != nil
	switch g.watch, grew = g.watch.Observe(g.acknowledged, g.unacknowledged); {
	case grew:
		m.say("records a lapse")
		s.storedLapse = &protocol.Lapse{Executed: w.sets.at(positionOf(s.log)).String()}
		w.cancels.unnoticed = w.cancels.unnoticed.minus(new(contentOf(s.log)))
	case !g.watch.Open:
		s.storedLapse = nil
	}
	if s.storedLapse != was {
		m.publish(m.decision)
	}
	if !g.stall.Pending() {
		g.silent = 0
	}
	return g.stall.Pending()
}

// afterContact is how many more readings the manager may take once a replica has answered in a stall.
const afterContact = 15

// acknowledge counts a commit that a replica has acknowledged.
func (g *cancelGuard) acknowledge() { g.acknowledged, g.silent = g.acknowledged+1, 0 }

// contact returns what a probe of the replicas finds.
func (s *server) contact() role.ReplicaContact {
	best := role.NoContact
	for _, i := range s.w.all {
		switch r := i.srv; {
		case !r.p.alive || !r.ready || r == s || s.w.nodes[r.n].paused || !s.w.net.both(r.n, s.n):
		case r.p.paused && i.mgr.p.paused:
			best = max(best, role.Mute)
		case r.p.paused:
		case i.mgr.p.paused, r.sendsFrom(s) && r.replicaOn && !r.noRoom():
			best = role.Answered
		}
	}
	return best
}

// reportedLapse is protocol.Report.Lapse. It first ends a lapse that no longer matters.
func (m *manager) reportedLapse() *protocol.Lapse {
	s := m.srv()
	if s.storedLapse == nil || m.cluster == nil || !s.p.alive || !s.ready {
		return m.shownLapse()
	}
	c := m.cluster.c
	follows := s.readOnly && s.connected > 0 && name(s.source) == c.Status.CurrentPrimary && !slices.Contains(c.Status.DivergedInstances, m.me())
	waived := c.Status.CurrentPrimary == m.me() && !s.readOnly && !s.sourceOn && (!c.SemiSyncEnabled() || c.PrimaryIsAlone())
	if follows || waived {
		s.storedLapse = nil
	}
	return m.shownLapse()
}

// shownLapse returns the volume's lapse, unless the manager still waits for the volume.
func (m *manager) shownLapse() *protocol.Lapse {
	if m.waiting || m.w.rules.hideLapse {
		return nil
	}
	return m.srv().storedLapse
}

// excuseCancelled returns the lost commits without those that a cancel made succeed too late for the operator to know.
func (w *World) excuseCancelled(lost content) content {
	unknown := w.cancels.through.minus(&w.led.acked)
	rest := lost.minus(&unknown)
	excused := lost.minus(&rest)
	for _, id := range excused.list() {
		w.excuse(w.led.waived[id])
	}
	return rest
}

// withoutKeptByLapse returns an instance's commits without those that a cancel made succeed on another instance, whose
// volume still has them and records the lapse. Discarding a copy of those loses nothing.
func (w *World) withoutKeptByLapse(commits content, n int) content {
	for _, i := range w.inst {
		if i.n == n || i.srv.storedLapse == nil {
			continue
		}
		held := i.srv.contents()
		kept := held.minus(new(held.minus(&w.cancels.through)))
		commits = commits.minus(&kept)
	}
	return commits
}

// excuseUnnoticed returns the discarded commits without those that a cancel made succeed just before their server died.
func (w *World) excuseUnnoticed(discarded content) content {
	rest := discarded.minus(&w.cancels.unnoticed)
	if rest != discarded {
		w.excuse(cancelUnnoticed)
	}
	return rest
}

// checkTruncation checks the tail that crash recovery removes.
//
// I6: it has no commit that a cancel made succeed, unless the primary holds that.
func (w *World) checkTruncation(s *server, tail []entry) {
	removed, kept := contentOf(tail), w.inst[w.primaryNow()].srv.contents()
	others := removed.minus(&w.cancels.through)
	only := removed.minus(&others)
	if only = w.excuseUnnoticed(only.minus(&kept)); !only.empty() {
		w.violate("I6", "%s truncates transactions that clients saw succeed and that the primary lacks: %v", name(s.n), only.list())
	}
}
