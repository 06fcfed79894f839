package sim

import (
	"fmt"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// lacks returns what is still missing for progress after all faults are repaired; empty if nothing is.
//
// I7: after the repair, there is a writable and routed primary within a bounded time, or the status says that it waits
// for the user.
func (w *World) lacks() string {
	if w.cfg.Source != NoSource {
		return w.lacksWithSource(false)
	}
	return w.lacksAlone()
}

// lacksAlone is lacks for a Cluster that accepts writes.
func (w *World) lacksAlone() string {
	st := &w.api.cluster.c.Status
	n := ordinal(st.CurrentPrimary)
	s := w.inst[n].srv
	switch {
	case !s.accepting():
		return name(n) + " is the current primary and not writable"
	case w.unrouted(n) != "" && !w.awaitsAckers(n):
		return name(n) + " is writable and " + w.unrouted(n)
	case st.PrimaryTransition != nil && st.PrimaryTransition.Generation == st.CurrentPrimaryGeneration+1:
		return "a transition is pending: " + transitionText(st)
	case w.led.lastAck < w.healedAt && w.clean(n) >= w.needed(n) && !w.dead(n), w.mustResume():
		return "no transaction was acknowledged although enough replicas could"
	case w.staysAlone(n):
		return name(n) + " is still alone, although a replica could acknowledge its commits"
	case w.indebted(n) != "":
		return w.indebted(n) + " still reports that it may have lost its relay log"
	case w.keepsRolledBack(s) != "":
		return w.keepsRolledBack(s) + " still replicates with transactions that the primary rolled back"
	case w.undrained(n):
		return name(n) + " is the primary on a cordoned node, and another instance could be promoted"
	case w.removable(n):
		return fmt.Sprintf("%v exist although the spec has %d instances, and one could be removed", st.InstanceNames, w.api.cluster.c.Spec.Instances)
	}
	for i, p := range w.api.pods {
		if p != nil && i != n && p.role == api.RolePrimary {
			return name(i) + " has the primary label"
		}
	}
	return ""
}

// unrouted returns why clients do not reach an instance through -rw, or "".
func (w *World) unrouted(n int) string {
	reached := func(i *instance) bool { return i.n != n && w.net.both(n, i.n) }
	switch pod := w.api.pods[n]; {
	case pod == nil || pod.role != api.RolePrimary || !pod.routable:
		return "its Pod lacks the primary label"
	case !w.api.rw.selects(pod):
		return "-rw is pinned to " + w.api.rw.pinned
	case w.net.podOnly[n] > 0 && w.cutFromAPI(n) && !slices.ContainsFunc(w.inst, reached):
		return "isolated"
	case !pod.ready:
		return "its Pod is not Ready, so it is not routed"
	}
	return ""
}

// needed returns how many replicas must be available for a primary's commits to complete.
func (w *World) needed(primary int) int {
	switch {
	case ackTimeout(w.api.cluster.c) < progressTimeout/2:
		return 0
	case w.cfg.Implied && !w.cutOff(primary):
		return 0
	case w.cfg.Preferred && !w.cutOff(primary):
		return min(w.cfg.SemiSync, 1)
	}
	return w.cfg.SemiSync
}

// undrained reports whether the primary is on a cordoned node although another instance could be promoted.
func (w *World) undrained(primary int) bool {
	if !w.nodes[primary].cordoned || w.api.cluster.c.Status.Failback != nil {
		return false
	}
	for n, p := range w.api.pods {
		if n != primary && p != nil && p.ready && w.isClean(n) && !w.cutOff(n) && !w.refuses(n) && !w.nodes[n].cordoned && !w.listed(n) {
			return true
		}
	}
	return false
}

// lost counts the instances whose transactions cannot be known: the node is lost for good, a permanent partition hides
// it, it may have lost its relay log, or it is damaged or being re-cloned.
func (w *World) lost() int {
	n := 0
	for i := range w.inst {
		n += oneIf(w.unknown(i))
	}
	return n
}

// staysDown reports whether an instance cannot run its server or is partitioned.
func (w *World) staysDown(n int) bool {
	return w.dead(n) || w.inst[n].srv.damaged || w.cutOff(n) || !w.net.both(n, w.primaryNow())
}

// anyDown reports whether that is so for any member, even an excluded one.
func (w *World) anyDown() bool {
	return slices.ContainsFunc(w.inst, func(i *instance) bool { return w.member(i.n) && w.staysDown(i.n) })
}

func (w *World) unknown(i int) bool {
	return (w.dead(i) || w.unreadable(i) || w.inst[i].srv.relayLogLost() || w.ruined(i)) && w.member(i) && !w.api.cluster.c.Status.Excluded(name(i))
}

// clean counts the replicas that have no errant transactions and can learn which instance is the primary.
func (w *World) clean(primary int) int {
	n := 0
	for i := range w.inst {
		if i != primary && w.isClean(i) && !w.listed(i) && w.net.both(i, primary) {
			n++
		}
	}
	return n
}

func (w *World) isClean(i int) bool { return w.worksAsItIs(i) && !w.nodes[i].unplugged }

// intact reports whether an instance needs no re-clone.
func (w *World) intact(i int) bool {
	if w.replays != nil && slices.Contains(w.api.cluster.c.Status.DivergedInstances, name(i)) {
		// It got the replayed transactions from a replica while they waited for acknowledgements on the primary. The
		// operator cannot know that for another server's GTIDs, so the instance must be re-cloned.
		return false
	}
	if w.cfg.MariaDB && !w.follow.final.empty() && w.inst[i].srv.pastDemotion() && slices.Contains(w.api.cluster.c.Status.DivergedInstances, name(i)) {
		return false
	}
	held := w.inst[i].srv.contents()
	errant := held.minus(&w.led.lineage)
	return errant.empty() && !w.ruined(i) && !w.divergedByForce(i)
}

// removable reports whether there are more instances than the spec asks for, and enough of the others are healthy. No
// instance needs to leave while one is partitioned, because the unreadable one may hold the most.
func (w *World) removable(primary int) bool {
	if c := w.api.cluster.c; len(c.Status.InstanceNames) <= int(c.Spec.Instances)+w.standIns() {
		return false
	}
	for n := range w.inst {
		if w.member(n) && (w.cutOff(n) || !w.net.both(n, primary)) {
			return false
		}
	}
	left := w.clean(primary)
	if next := w.nextToLeave(primary); w.isClean(next) && !w.listed(next) {
		left--
	}
	return left >= max(w.cfg.SemiSync, 1)
}

// nextToLeave is the replica that scaling down removes: the newest one that has diverged, or else the newest.
func (w *World) nextToLeave(primary int) int {
	if diverged := w.api.cluster.c.Status.DivergedInstances; len(diverged) > 0 {
		if n := ordinal(diverged[len(diverged)-1]); n != primary && w.member(n) {
			return n
		}
	}
	newest := len(w.inst) - 1
	for newest == primary || !w.member(newest) {
		newest--
	}
	return newest
}

// excused reports whether no instance may be promoted or resume, so that the user must decide. That is so if the
// primary is lost together with as many replicas as acknowledge a commit, and durability is required. It is also so if
// every remaining reachable instance has one of these problems:
//   - It lacks an acknowledged transaction.
//   - It lacks a transaction of an instance that is partitioned or may not be promoted.
//   - It holds a transaction that no primary had.
//   - It exceeds a loss limit.
//   - It would reuse the GTID of a transaction that it has lost and that a diverged or listed instance holds.
func (w *World) excused() bool {
	if w.cfg.Source != NoSource {
		return w.lacksWithSource(true) == ""
	}
	return !w.mustResume() && w.excusedAlone()
}

// countOutage records the excuse of each Cluster that is left without a primary.
func (w *World) countOutage() {
	w.excuse(w.outageExcuse())
	if w.peer != nil {
		w.excuse(w.peer.outageExcuse())
	}
}

// excusedAlone is excused for one Cluster.
func (w *World) excusedAlone() bool { return w.outageExcuse() != noExcuse }

// outageExcuse returns why no instance may be promoted or resume, if there is a reason.
func (w *World) outageExcuse() excuse {
	switch {
	case w.tooFewAckersKnown():
		return ackersHidden
	case w.shutdownUnread():
		return shutdownAwaited
	case w.lostAlone():
		return aloneAwaited
	}
	kept := w.keptBack()
	for n, i := range w.inst {
		if w.cannotServe(n) || w.wouldReuse(n) || w.beyondLimits(n) {
			continue
		}
		held := i.srv.contents()
		lost, errant, behind := w.led.acked.minus(&held), held.minus(&w.led.lineage), kept.minus(&held)
		if w.cfg.Preferred {
			lost = lost.minus(&w.led.forgotten)
		}
		behind = behind.plus(w.follow.required.minus(&held))
		if w.api.cluster.c.Status.FollowsSource() {
			errant = errant.minus(&w.follow.imported)
		}
		if errant.empty() && behind.empty() && (lost.empty() || w.cfg.SemiSync == 0) && !w.lacksLapse(i.srv) {
			return noExcuse
		}
	}
	return commitLost
}

// cannotServe reports whether an instance cannot be the primary, whatever it holds.
func (w *World) cannotServe(n int) bool {
	return w.dead(n) || w.cutOff(n) || w.refuses(n) || w.unknownToHolder(n) || !w.member(n) || w.inst[n].srv.blank || w.ruined(n) || w.listed(n) && n != w.primaryNow()
}

// wouldReuse reports whether a MariaDB instance that cannot be promoted holds a transaction of this one beyond the end of
// its log.
func (w *World) wouldReuse(n int) bool {
	own := w.inst[n].srv
	return w.cfg.MariaDB && slices.ContainsFunc(w.inst, func(i *instance) bool {
		log := slices.Concat(i.srv.log, i.srv.relay)
		held := i.srv.contents()
		errant := held.minus(&w.led.lineage)
		barred := w.listed(i.n) || w.member(i.n) && !errant.empty()
		return len(log) > len(own.log) && log[len(log)-1].source == own.id() && barred
	})
}

// bootWait is how long an election may wait for nodes that went down together with the primary.
const bootWait = 10 * time.Minute

// mayAwaitBoot reports whether the operator cannot distinguish lost nodes from ones that are still booting: several are
// lost, and a surviving replica has received nothing from a primary since its own server started.
func (w *World) mayAwaitBoot() bool {
	return w.mayAwaitBootAlone() || w.peer != nil && w.peer.mayAwaitBootAlone()
}

func (w *World) mayAwaitBootAlone() bool {
	if !w.cfg.Preferred || w.lost() < 2 {
		return false
	}
	return slices.ContainsFunc(w.inst, func(i *instance) bool {
		return w.member(i.n) && !w.nodes[i.n].lost && i.srv.p.alive && i.srv.configured && i.srv.heard < 0
	})
}

// lacksLapse reports whether a server lacks commits that the status or the primary's volume records as unacknowledged, and
// so may not be promoted.
func (w *World) lacksLapse(s *server) bool {
	if w.cfg.Preferred {
		return false
	}
	st, t := &w.api.cluster.c.Status, w.api.cluster.timeline
	lacks := func(executed string) bool { return !t.Resolve(s.heldSet()).Contains(t.Resolve(unresolved(executed))) }
	if l := w.inst[w.primaryNow()].srv.storedLapse; l != nil && lacks(l.Executed) {
		return true
	}
	return lapsed(st) && (st.SemiSync.Lapse.Outsiders && st.CurrentPrimary != name(s.n) || lacks(st.SemiSync.Lapse.Executed))
}
