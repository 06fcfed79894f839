package sim

import "slices"

// L1: if the instances that reach each other and the API server hold every acknowledged commit, and are enough to
// commit, then writes resume while a fault lasts, and without the user.
//
// The oracle in this file reads the state of the world and the spec. It does not read what the rules have concluded
// about an instance's health.

// excuse is why writes need not resume: an impossibility, or a choice of the user. It is empty if they must.
type excuse string

const (
	tooFew       excuse = "too few working instances reach each other and the API server"
	needsReclone excuse = "the instances that are needed have diverged or have no data"
	noOperator   excuse = "the operator reaches no instance that could take over"
	commitLost   excuse = "no instance that could take over holds every commit that may have been acknowledged"
	ackersHidden excuse = "dataDurability is required, and too many potential ackers cannot be read"
)

// stalled reports whether no commit has succeeded through -rw since the last repair.
func (w *World) stalled() bool {
	n := w.primaryNow()
	return w.led.lastAck < w.healedAt || !w.inst[n].srv.accepting() || w.unrouted(n) != ""
}

// mustResume reports whether writes are stalled although L1 applies.
func (w *World) mustResume() bool { return w.lasting && w.stalled() && w.stallExcuse() == "" }

// stallExcuse narrows down the instances that could be the primary, and returns the condition that leaves none.
func (w *World) stallExcuse() excuse {
	current := w.primaryNow()
	candidates := slices.Clone(w.inst)
	for _, c := range []struct {
		otherwise excuse
		holds     func(n int) bool
	}{
		{tooFew, func(n int) bool { return w.couldCommit(n, w.works) }},
		{needsReclone, w.couldCommitAsItIs},
		{noOperator, func(n int) bool { return !w.cutOff(n) }},
		{commitLost, w.holdsAcknowledged},
		{ackersHidden, func(n int) bool { return n == current || !w.tooFewAckersKnown() }},
	} {
		if candidates = slices.DeleteFunc(candidates, func(i *instance) bool { return !c.holds(i.n) }); len(candidates) == 0 {
			return c.otherwise
		}
	}
	return ""
}

// dead reports whether no server can run on an instance's node. A hung server or a frozen Pod is not dead, because a
// restart repairs it.
func (w *World) dead(n int) bool {
	return w.nodes[n].lost || w.nodes[n].paused || w.inst[n].srv.diskStalled()
}

// works reports whether an instance can run a server and learn its role.
func (w *World) works(n int) bool { return w.member(n) && !w.dead(n) && !w.cutFromAPI(n) }

// worksAsItIs reports whether it also needs no re-clone.
func (w *World) worksAsItIs(n int) bool { return w.works(n) && w.intact(n) }

// couldCommit reports whether an instance, as the primary, would get enough acknowledgements from the usable ones.
func (w *World) couldCommit(primary int, usable func(int) bool) bool {
	if !usable(primary) || w.refuses(primary) || w.listed(primary) && primary != w.primaryNow() {
		return false
	}
	ackers := 0
	for n := range w.inst {
		ackers += oneIf(n != primary && usable(n) && !w.listed(n) && !w.nodes[n].unplugged && w.net.both(n, primary))
	}
	return ackers >= w.needed(primary)
}

// couldCommitAsItIs is couldCommit without a re-clone. A new instance counts only for the primary that it is cloning.
func (w *World) couldCommitAsItIs(primary int) bool {
	return !w.wouldReuse(primary) && w.couldCommit(primary, func(n int) bool {
		return w.worksAsItIs(n) && (!w.inst[n].srv.blank || primary == w.primaryNow())
	})
}

// holdsAcknowledged reports whether an instance holds every commit that a client may have seen succeed. That includes
// all that enough ackers have received, because no one can tell whether their acknowledgements arrived.
func (w *World) holdsAcknowledged(n int) bool {
	s, must := w.inst[n].srv, w.led.acked
	if w.cfg.Preferred {
		must = must.minus(&w.led.forgotten)
	}
	held := s.contents()
	missing := w.led.lineage.minus(&held)
	return !w.lacksLapse(s) && !slices.ContainsFunc(missing.list(), func(id txn) bool { return must.has(id) || w.mayBeAcknowledged(id) })
}

// mayBeAcknowledged reports whether a replica has a transaction, and too few others can show that they lack it.
func (w *World) mayBeAcknowledged(id txn) bool {
	holders, unknown := 0, 0
	for n, i := range w.inst {
		switch held := i.srv.contents(); {
		case n == w.primaryNow() || !w.member(n) || w.disregarded(n):
		case w.nodes[n].lost || w.nodes[n].paused:
			unknown++
		case held.has(id):
			holders++
		}
	}
	return holders > 0 && holders+unknown >= w.api.cluster.c.Status.Acknowledgements()
}

// tooFewAckersKnown reports whether dataDurability: required forbids every election: as many replicas as acknowledge a
// commit cannot be read, and neither can the primary.
func (w *World) tooFewAckersKnown() bool {
	n := w.primaryNow()
	return (w.dead(n) || w.unreadable(n) || w.ruined(n)) && w.cfg.SemiSync > 0 && !w.cfg.Preferred &&
		w.lost() > max(w.api.cluster.c.Status.Acknowledgements(), 1)
}

// committed records that a commit on the current primary has succeeded.
func (w *World) committed() {
	w.checkPause()
	w.led.longestPause, w.led.lastAck = max(w.led.longestPause, w.t-w.led.lastAck), w.t
}
