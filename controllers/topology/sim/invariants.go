package sim

import (
	"fmt"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// Violation is a violated invariant, and the time of the violation.
type Violation struct {
	// Invariant is the name: I1 to I7, A1 for the archive, B1 and B2 for the loss limits, F1 and F2 for fencing, L1 for lasting faults, T1 for the model, N1 to N4 for neverPromote, P1 for the defaults and the profile,
	// M1 for moves, M2 for accepted losses, S1 to S6 for replica clusters, R1 to R4 for rollouts, V1 for stale reads, W1 and W2 for rewinds, X1 for execs, or C1 to C7 for a contract.
	Invariant string
	At        time.Duration
	Text      string
}

func (v *Violation) String() string {
	return fmt.Sprintf("%s violated at %s: %s", v.Invariant, clock(v.At), v.Text)
}

// violate ends the run.
func (w *World) violate(invariant, format string, args ...any) {
	if w.violation == nil {
		w.violation = &Violation{Invariant: invariant, At: w.t, Text: fmt.Sprintf(format, args...)}
		w.say("VIOLATION", "%s: %s", invariant, w.violation.Text)
	}
}

// check runs after every event.
//
// I1: at most one instance accepts writes, and only the current primary. A machine that has just resumed from a pause
// is exempt for the few milliseconds until its watchdog wakes.
func (w *World) check() {
	if w.cfg.Revoking || w.cfg.leftToProduct() {
		w.watchContacts()
	}
	if w.onlyExecs && w.execs > 0 {
		w.checkExecs()
	}
	writer := -1
	for _, i := range w.all {
		n := i.n
		if i.mgr.p.alive {
			i.mgr.watchHang()
			i.mgr.watchPartition()
		}
		// The operator does not read a former Pod.
		if i == w.inst[n] && i.srv.p.alive && i.srv.ready && !i.srv.p.paused && i.streams() {
			w.led.readable[n] = w.t
		}
		if !i.srv.accepting() || w.mayOverlap(i) {
			continue
		}
		if writer >= 0 {
			w.violate("I1", "%s and %s accept writes at the same time", name(writer), name(n))
			return
		}
		writer = n
		if w.cfg.Archiving {
			w.archive.follow(i.srv)
		}
	}
	w.record()
	w.checkReaders()
	w.noteReadable()
	if w.cfg.leftToProduct() {
		w.checkSuccesses()
	}
	if writer >= 0 && w.api.cluster.c.Status.CurrentPrimary != name(writer) {
		w.violate("I1", "%s accepts writes while %s is the current primary in generation %d", name(writer), w.api.cluster.c.Status.CurrentPrimary, w.api.cluster.c.Status.CurrentPrimaryGeneration)
	}
}

// mayOverlap reports whether a writable server is exempt from I1.
func (w *World) mayOverlap(i *instance) bool {
	if i.revoked() && i.watchdogLate() {
		return w.excuse(revokedWritable)
	}
	return w.waking(i.n) && w.primaryNow() != i.n && w.excuse(justResumed)
}

// withoutLateWrites returns a set of errant transactions without those that were created too shortly before a time for the operator to
// know of them.
func (w *World) withoutLateWrites(errant content, before time.Duration) content {
	if errant.empty() {
		return errant
	}
	rest := errant.minus(new(w.led.unseen(before)))
	if rest != errant {
		w.excuse(lateLocalWrite)
	}
	return rest
}

// leaseWritten checks each write of the Lease.
//
// I1: the holder does not change while the previous holder's server accepts writes.
func (w *World) leaseWritten(before, after *leaseObject) {
	if before.holder == after.holder {
		return
	}
	w.say("lease", "is now held by %q", after.holder)
	w.leaseMoved(before, after)
	for _, i := range w.all {
		if i.holder() == before.holder && i.srv.accepting() && !w.mayOverlap(i) {
			w.violate("I1", "%s lost the lease to %q and accepts writes", before.holder, after.holder)
		}
	}
}

// begun checks a server that starts.
//
// I6: no two servers use one volume, which would destroy the data.
func (w *World) begun(s *server) {
	for _, i := range w.all {
		if i.srv != s && i.srv.volume == s.volume && i.srv.p.alive {
			w.violate("I6", "two servers run on the volume of %s", name(s.n))
		}
	}
}

// acknowledged checks a commit that has returned success to its client.
//
// I2, first half: the current primary holds every acknowledged transaction, and so do as many replicas as the status
// says.
func (w *World) acknowledged(s *server, id txn) {
	w.say(name(s.n), "transaction %d is acknowledged", id)
	w.led.succeeded.add(id)
	w.answered(s, id)
	st := &w.api.cluster.c.Status
	primary := ordinal(st.CurrentPrimary)
	if primary == s.n {
		w.committed()
	}
	if !w.api.cluster.c.SemiSyncEnabled() {
		if w.cfg.Lossless {
			w.led.acked.add(id)
		}
		w.led.waive(asynchronous, id)
		return
	}
	w.led.acked.add(id)
	if held := w.inst[primary].srv.contents(); primary != s.n && !held.has(id) {
		w.violate("I2", "%s acknowledged transaction %d to a client, and the current primary %s does not hold it", name(s.n), id, name(primary))
	}
	if said := st.Acknowledgements(); said > 1 && w.holders(id, st) < said {
		w.violate("I2", "transaction %d is acknowledged and %d replicas hold it, while the status says %d", id, w.holders(id, st), said)
	}
	w.awaited(st)
}

// awaited checks how many replicas the primary's commits wait for.
//
// I2: they wait for no fewer than the status says, even if more replicas happen to be fast.
func (w *World) awaited(st *api.ClusterStatus) {
	if s := w.inst[ordinal(st.CurrentPrimary)].srv; s.waitFor < st.Acknowledgements() && s.sourceOn && s.accepting() {
		w.violate("I2", "%s waits for %s, while the status says %d", st.CurrentPrimary, api.Acknowledgements(s.waitFor), st.Acknowledgements())
	}
}

// holders counts the Cluster's replicas that hold a transaction. One that lost it in a node crash counts until it stops
// reporting the possible loss, because elections do not rely on it meanwhile. The same goes for one that is being
// re-cloned. One that neverPromote excludes does not count.
func (w *World) holders(id txn, st *api.ClusterStatus) int {
	n := 0
	for _, i := range w.inst {
		if name(i.n) == st.CurrentPrimary || !slices.Contains(st.InstanceNames, name(i.n)) || st.Excluded(name(i.n)) {
			continue
		}
		if held := i.srv.contents(); held.has(id) || i.srv.forgot.has(id) || i.srv.blank && i.srv.discarded.has(id) {
			n++
		}
	}
	return n
}

// published checks the status's count of the replicas that hold each acknowledged commit.
//
// I2: the count is raised only when that many hold them.
func (w *World) published(a, b *api.ClusterStatus) {
	if b.Acknowledgements() <= a.Acknowledgements() {
		return
	}
	w.awaited(b)
	sure := w.led.acked.minus(&w.led.alone)
	for _, id := range sure.list() {
		if n := w.holders(id, b); n < b.Acknowledgements() {
			w.violate("I2", "the status says that %d replicas hold each acknowledged commit, and %d hold transaction %d", b.Acknowledgements(), n, id)
			return
		}
	}
}

// logged records a transaction that a server wrote to its binary log.
func (w *World) logged(n int, id txn) {
	if w.api.cluster.c.Status.CurrentPrimary == name(n) {
		w.led.lineage.add(id)
	}
}

// clusterWritten checks each write of the Cluster's status.
//
//   - I3: the generation increases by one with each promotion, and never otherwise. Each promotion matches a transition
//     in the status.
//   - F1: no fenced instance is promoted.
//   - I2: a promoted instance holds every acknowledged transaction.
//   - I4: a promoted instance holds no transaction that the previous primary lacked, unless it has only just created it.
func (w *World) clusterWritten(before, after *api.Cluster, who string) {
	a, b := &before.Status, &after.Status
	w.led.missedEdits = w.led.missedEdits || before.Generation > a.ObservedGeneration+1
	if t := b.PrimaryTransition; t != nil && (a.PrimaryTransition == nil || a.PrimaryTransition.Attempt != t.Attempt) {
		w.led.givenUp, w.led.decided, w.led.risk = w.givenUp(b, a.LastElection), w.led.looked, w.led.writtenRisk
		w.targeted(after)
		w.checkLimits(a, t)
		w.lossAccepted(t)
		if t.Kind == api.TransitionFailover {
			w.roll.failovers++
		}
	}
	w.moveWritten(before, after)
	w.rolloutWritten(before, after)
	if w.cfg.Source != NoSource {
		w.replicaWritten(a, b)
	}
	w.countReplicaCases(a, b)
	w.countTakeBack(a, b)
	w.revocations.written(a, b)
	w.noteChecked(b)
	w.madeKnown(a, b)
	w.removed(a, b)
	w.excluded(a, b)
	w.published(a, b)
	if a.CurrentPrimary == b.CurrentPrimary && a.CurrentPrimaryGeneration == b.CurrentPrimaryGeneration {
		return
	}
	w.say(who, "writes: %s is the primary in generation %d", b.CurrentPrimary, b.CurrentPrimaryGeneration)
	if b.CurrentPrimaryGeneration != a.CurrentPrimaryGeneration+1 {
		w.violate("I3", "the generation went from %d to %d when %s replaced %s", a.CurrentPrimaryGeneration, b.CurrentPrimaryGeneration, b.CurrentPrimary, a.CurrentPrimary)
		return
	}
	if who != b.CurrentPrimary {
		w.violate("I3", "%s wrote that %s is the primary", who, b.CurrentPrimary)
		return
	}
	if t := a.PrimaryTransition; t == nil || t.To != who || t.Generation != b.CurrentPrimaryGeneration {
		w.violate("I3", "%s was promoted in generation %d without a matching transition in the status", who, b.CurrentPrimaryGeneration)
		return
	}
	if slices.Contains(a.FencedInstances, who) {
		w.violate("F1", "%s was promoted in generation %d while it was fenced", who, b.CurrentPrimaryGeneration)
	}
	n := ordinal(b.CurrentPrimary)
	held := w.inst[n].srv.contents()
	if w.cfg.SemiSync > 0 || w.cfg.Lossless {
		w.strikeOut(b, ordinal(a.CurrentPrimary), &held)
		if lost := w.led.acked.minus(&held); !lost.empty() {
			w.violate("I2", "%s was promoted in generation %d without %d acknowledged transactions: %v", name(n), b.CurrentPrimaryGeneration, lost.count(), lost.list())
		}
	}
	errant := held.minus(&w.led.lineage)
	if b.FollowsSource() {
		errant = errant.minus(&w.follow.imported)
	}
	if errant = w.withoutLateWrites(errant, w.led.decided); !errant.empty() && !w.promotedByUser(a.PrimaryTransition) {
		w.violate("I4", "%s was promoted in generation %d with transactions that the previous primary never had: %v", name(n), b.CurrentPrimaryGeneration, errant.list())
	}
	w.uncompare(w.inst[ordinal(a.CurrentPrimary)].srv, w.inst[n].srv, a.SemiSync != nil && !a.SemiSync.Active)
	w.led.lineage = held
}

// removed checks the removal of an instance from the Cluster.
//
// I2: as many of the remaining replicas hold each acknowledged transaction as must acknowledge a commit, or as
// held it before. A failover can leave fewer. A new clone may be removed before it has replicated or been read: no
// commit and no election has relied on it.
func (w *World) removed(a, b *api.ClusterStatus) {
	if len(b.InstanceNames) >= len(a.InstanceNames) {
		return
	}
	w.say("operator", "the instances are now %v", b.InstanceNames)
	need := min(a.Acknowledgements(), len(b.InstanceNames)-1)
	before := *b
	before.InstanceNames = slices.DeleteFunc(slices.Clone(a.InstanceNames), func(member string) bool {
		_, read := a.GTIDExecutedByInstance[member]
		return !read && slices.ContainsFunc(w.inst, func(i *instance) bool { return name(i.n) == member && i.srv.newcomer })
	})
	sure := w.led.acked.minus(&w.led.alone)
	for _, id := range sure.list() {
		if holders := w.holders(id, b); holders < min(need, w.holders(id, &before)) {
			w.violate("I2", "an instance was removed, and transaction %d, which was acknowledged, is left on %d replicas", id, holders)
			return
		}
	}
}

// checkAction checks an action before it is sent.
//
// I6: see checkDiscard.
// F2: the Pod of a fenced instance is not deleted, unless the user hibernates the Cluster.
func (e *execution) checkAction(a plan.Action) {
	w := e.o.w
	if a.Kind == plan.DeleteVolume || a.Kind == plan.DeleteUnbound {
		e.checkDiscard(a)
	}
	if a.Kind == plan.DeletePod && slices.Contains(e.decision.Status.FencedInstances, a.Instance) && !e.read.c.Hibernated() {
		w.violate("F2", "the operator deletes the Pod of %s, which is fenced: %s", a.Instance, a.Why)
	}
}

// opened checks a server that is made writable.
//
// I2, for a primary that resumes: it holds every acknowledged transaction.
func (w *World) opened(n int) {
	w.say(name(n), "is made writable")
	w.led.newest, w.led.verified = w.inst[n].srv.owner.srv, content{}
	w.openedAfterPromotion(n)
	st := &w.api.cluster.c.Status
	if st.CurrentPrimary == name(n) {
		w.led.openedIn[n] = st.CurrentPrimaryGeneration
	}
	held := w.inst[n].srv.contents()
	if lost := w.led.acked.minus(&held); (w.cfg.SemiSync > 0 || w.cfg.Lossless) && !lost.empty() {
		w.violate("I2", "%s was made writable without %d acknowledged transactions: %v", name(n), lost.count(), lost.list())
	}
	w.accountForLosses(n, &held)
}

// attachedTo checks a replica that has connected to its source.
//
// I4: a replica of the current primary holds no transaction that the primary never had, unless the replica created it
// after it was attached.
func (w *World) attachedTo(s *server) {
	source := s.upstream
	s.newcomer = false
	w.say(name(s.n), "replicates from %s", name(s.source))
	if w.api.cluster.c.Status.CurrentPrimary != name(s.source) {
		return
	}
	held := s.contents()
	switch errant := w.withoutLateWrites(held.minus(&source.ever), s.attached); {
	case errant.empty():
	case s.reconnectedAlone(errant):
		w.excuse(reconnectedToRewound)
	default:
		w.violate("I4", "%s is attached to %s and holds transactions that it never had: %v", name(s.n), name(s.source), errant.list())
	}
}

// podWritten checks each write of a Pod.
//
// I5: only the current primary gets the primary label, and only after it was made writable in this generation. No two
// Pods have the label. A late request may still label the primary of an earlier generation, as long as no later primary
// has the label.
func (w *World) podWritten(n int, before, after *podObject) {
	if after == nil || before != nil && before.uid == after.uid && before.role == after.role {
		return
	}
	if after.role != "" || before != nil && before.uid == after.uid {
		w.say(name(n), "now has the role label %q", after.role)
	}
	if after.role != api.RolePrimary {
		return
	}
	st := &w.api.cluster.c.Status
	for _, p := range w.api.pods {
		if p != nil && p.instance != n && p.role == api.RolePrimary {
			w.violate("I5", "%s and %s have the primary label", name(p.instance), name(n))
		}
	}
	late := after.generation < st.CurrentPrimaryGeneration && w.led.openedIn[n] == after.generation
	switch {
	case late:
		w.excuse(lateLabel)
	case st.CurrentPrimary != name(n):
		w.violate("I5", "%s gets the primary label while %s is the current primary", name(n), st.CurrentPrimary)
	case w.led.openedIn[n] != st.CurrentPrimaryGeneration:
		w.violate("I5", "%s gets the primary label and was never writable in generation %d", name(n), st.CurrentPrimaryGeneration)
	}
}
