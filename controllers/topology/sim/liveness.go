package sim

import (
	"slices"

	"cnmsql.co/operator/instance/role"
)

// L1: if the instances that reach each other and the API server hold every acknowledged commit, and are enough to
// commit, then writes resume while a fault lasts, and without the user.
//
// The oracle in this file reads the state of the world and the spec. It does not read what the rules have concluded
// about an instance's health.

// stalled reports whether no commit has succeeded through -rw since the last repair.
func (w *World) stalled() bool {
	n := w.primaryNow()
	return w.led.lastAck < w.healedAt || !w.inst[n].srv.accepting() || w.unrouted(n) != ""
}

// mustResume reports whether writes are stalled although L1 applies.
func (w *World) mustResume() bool { return w.lasting && w.stalled() && w.stallExcuse() == noExcuse }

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
		{noOperator, w.operatorCanMove},
		{countStays, func(int) bool { return !w.cannotLowerCount() }},
		{commitLost, w.holdsAcknowledged},
		{commitLost, func(n int) bool { return !w.shutdownUnread() && !w.beyondLimits(n) }},
		{aloneAwaited, func(n int) bool { return n == current || !w.needsPrimary() || !w.lostAlone() && w.net.both(n, current) }},
		{commitsStranded, func(n int) bool { return !w.strandedOnPrimary(n) }},
		{unknownPeer, func(n int) bool { return !w.unknownToHolder(n) }},
		{ackersHidden, func(n int) bool {
			return n == current || !w.tooFewAckersKnown() && (w.net.both(n, current) || !w.ackersUnknown())
		}},
	} {
		if candidates = slices.DeleteFunc(candidates, func(i *instance) bool { return !c.holds(i.n) }); len(candidates) == 0 {
			return c.otherwise
		}
	}
	return noExcuse
}

// strandedOnPrimary reports whether the old primary is partitioned from the operator or the API server, and the elected
// replica can see transactions on it that this instance lacks. So can the operator, if that primary is read-only.
func (w *World) strandedOnPrimary(n int) bool {
	old, t := w.inst[w.primaryNow()].srv, w.api.cluster.c.Status.PrimaryTransition
	byElected := t != nil && t.To != "" && w.net.both(ordinal(t.To), old.n)
	byOperator := w.net.both(old.n, w.net.operator) && !old.accepting()
	if !w.cutOff(old.n) || w.dead(old.n) || !old.ready || (!byElected && !byOperator) {
		return false
	}
	held := w.inst[n].srv.contents()
	return slices.ContainsFunc(old.log, func(e entry) bool { return !held.has(e.id) })
}

// dead reports whether no server can run on an instance's node. A hung server or a frozen Pod is not dead, because a
// restart repairs it.
func (w *World) dead(n int) bool {
	return w.nodes[n].lost || w.nodes[n].paused || w.inst[n].srv.diskStalled() || w.unscheduled(n)
}

// works reports whether an instance can run a server and learn its role.
func (w *World) works(n int) bool {
	// The operator rolls a bad change back only where it can see the crash.
	crashesUnseen := w.cutOff(n) && w.roll.variants[w.inst[n].files.built].broken()
	neverRead := w.cutOff(n) && role.Unrecorded(&w.api.cluster.c.Status, name(n))
	return w.member(n) && !w.dead(n) && !w.cutFromAPI(n) && !crashesUnseen && !neverRead
}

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

// operatorCanMove reports whether the operator reaches an instance. To replace a primary that is writable, it must also
// reach the ackers: otherwise it cannot tell a partitioned replica from a dead one.
func (w *World) operatorCanMove(to int) bool {
	if from := w.primaryNow(); to == from || w.dead(from) || !w.inst[from].srv.accepting() {
		return !w.cutOff(to)
	}
	return !w.cutOff(to) && w.couldCommit(to, func(n int) bool { return w.worksAsItIs(n) && (n == w.primaryNow() || !w.cutOff(n)) })
}

// cannotLowerCount reports whether a writable primary reaches every usable replica but waits for more, and a partition
// from the operator or the API server keeps it from lowering that number.
func (w *World) cannotLowerCount() bool {
	n := w.primaryNow()
	s := w.inst[n].srv
	return w.cutOff(n) && s.accepting() && s.waitFor > max(w.clean(n), oneIf(!w.cfg.Implied)) &&
		!slices.ContainsFunc(w.inst, func(i *instance) bool { return w.isClean(i.n) && !w.listed(i.n) && !w.net.both(n, i.n) })
}

// holdsAcknowledged reports whether an instance holds every commit that a client may have seen succeed. That includes
// all that enough ackers have received, because no one can tell whether their acknowledgements arrived.
func (w *World) holdsAcknowledged(n int) bool {
	s, must := w.inst[n].srv, w.led.acked
	if w.cfg.Preferred {
		must = must.minus(&w.led.forgotten)
	}
	if primary := w.primaryNow(); !w.dead(primary) && !w.unreadable(primary) {
		must = must.plus(w.led.succeeded) // also without semi-sync
	}
	must = must.plus(w.mayHaveSucceeded(n))
	held := s.contents()
	missing := w.led.lineage.minus(&held)
	return !w.lacksLapse(s) && !slices.ContainsFunc(missing.list(), func(id txn) bool { return must.has(id) || w.mayBeAcknowledged(id) })
}

// mayHaveSucceeded returns what a running primary shows as executed and cannot send to an instance, if it is not on
// record that all its commits have waited. MariaDB shows the waiting ones too.
func (w *World) mayHaveSucceeded(n int) (shown content) {
	st, s := &w.api.cluster.c.Status, w.inst[w.primaryNow()].srv
	waited := st.AcksBegan() && !lapsed(st) && (st.AutoReinit == nil || !st.AutoReinit.MayLapse)
	if waited || w.dead(s.n) || w.net.both(n, s.n) || w.cutFromAPI(s.n) && w.unreadable(s.n) {
		return shown
	}
	log := s.log
	if !w.cfg.MariaDB && !w.unreadable(s.n) {
		log = log[:len(log)-s.waiting]
	}
	for _, e := range log {
		shown.add(e.id)
	}
	return shown
}

// mayBeAcknowledged reports whether a replica has a transaction, and either a client saw it succeed or too few others can
// show that they lack it.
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
	return holders > 0 && (w.led.succeeded.has(id) || holders+unknown >= w.api.cluster.c.Status.Acknowledgements())
}

// tooFewAckersKnown reports whether dataDurability: required forbids every election: as many replicas as acknowledge a
// commit cannot be read, and neither can the primary.
func (w *World) tooFewAckersKnown() bool {
	n := w.primaryNow()
	return (w.dead(n) || w.unreadable(n) || w.ruined(n)) && w.ackersUnknown()
}

// ackersUnknown reports whether only the primary can satisfy dataDurability: required. It cannot do that for a replica
// that it does not reach: once it has stepped down, its blocked commits look like the acknowledged ones.
func (w *World) ackersUnknown() bool {
	return w.cfg.SemiSync > 0 && !w.cfg.Preferred && w.lost()-oneIf(w.unknown(w.primaryNow())) >= max(w.api.cluster.c.Status.Acknowledgements(), 1)
}

// committed records that a commit on the current primary has succeeded.
func (w *World) committed() {
	w.checkPause()
	w.led.longestPause, w.led.lastAck = max(w.led.longestPause, w.t-w.led.lastAck), w.t
}
