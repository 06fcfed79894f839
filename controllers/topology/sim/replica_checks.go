package sim

import (
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
)

// checkWithSource runs after every event of a run with a source.
//
// S1: a Cluster and its source never accept writes at the same time, unless the user has forced a promotion.
func (w *World) checkWithSource() {
	ours := w.writer()
	theirs := w.external != nil && w.external.accepting()
	if w.peer != nil {
		w.peer.check()
		theirs = w.peer.writer() != nil
	}
	if ours != nil && theirs && !w.forced {
		w.violate("S1", "%s and the source accept writes at the same time", name(ours.n))
	}
}

// writer returns the server that accepts writes, or nil. The exceptions are those of I1.
//
// S2: no server accepts writes while the status says that the Cluster follows its source.
func (w *World) writer() *server {
	for _, i := range w.all {
		if !i.srv.accepting() || w.waking(i.n) || i.revoked() {
			continue
		}
		if st := &w.api.cluster.c.Status; st.FollowsSource() {
			w.violate("S2", "%s accepts writes while status.replica.state is %s", name(i.n), st.Replica.State)
		}
		return i.srv
	}
	return nil
}

func stateOf(st *api.ClusterStatus) api.ReplicaState {
	if st.Replica == nil {
		return ""
	}
	return st.Replica.State
}

// replicaWritten checks each write of the status of a Cluster with a source.
//
// S4: faults of the source, promotions and demotions cause no change of primary.
func (w *World) replicaWritten(a, b *api.ClusterStatus) {
	if a.RoutesWrites() != b.RoutesWrites() {
		w.updateService()
	}
	if t := b.PendingTransition(); t != nil && !w.follow.disturbed {
		w.violate("S4", "the primary is replaced although no fault has struck its Cluster: %s", transitionText(b))
	}
	if b.FollowsSource() {
		w.markedWhileFollowing(a, b)
	}
	held := contentOf(w.inst[ordinal(b.CurrentPrimary)].srv.log)
	switch {
	case !a.FollowsSource() && b.FollowsSource():
		w.follow.required, w.follow.final = w.follow.required.plus(held), held
	case a.FollowsSource() && !b.FollowsSource():
		w.follow.required = w.follow.required.plus(held)
		if b.Replica.Forced {
			w.forced = true
			w.noteLeftAhead(held)
		} else {
			w.follow.required = w.follow.required.plus(w.confirmedBySource())
		}
	case stateOf(b) == api.ReplicaPromoting && b.Replica.Forced:
		// Force waives what the Cluster had before.
		w.follow.required = content{}
		w.led.withdraw(promotionForced)
	}
}

// noteLeftAhead records the instances that hold more than the primary of a forced promotion.
func (w *World) noteLeftAhead(promoted content) {
	for n, i := range w.inst {
		held := i.srv.contents()
		if more := held.minus(&promoted); !more.empty() {
			w.follow.leftAhead[n] = true
		}
	}
}

// divergedByForce reports whether a MariaDB instance is marked as diverged after it was ahead at a forced promotion. The
// mark stays if the primary later gets the same GTIDs, because a position cannot show that they are the same transactions.
func (w *World) divergedByForce(n int) bool {
	return w.cfg.MariaDB && w.follow.leftAhead[n] && slices.Contains(w.api.cluster.c.Status.DivergedInstances, name(n)) && w.excuse(forkedByForce)
}

// applyingFromSource checks a server whose source channel has transactions to apply.
//
// S6: it is not writable.
func (w *World) applyingFromSource(s *server) {
	if !s.readOnly {
		w.violate("S6", "%s is writable and applies transactions of the source", name(s.n))
	}
}

// confirmedBySource returns the source's commits that a promotion without force must not lose.
func (w *World) confirmedBySource() content {
	all := contentOf(w.sourceLog())
	if w.peer == nil {
		return all
	}
	unconfirmed := all.minus(&w.peer.led.succeeded)
	return all.minus(&unconfirmed).plus(w.peer.led.acked).plus(w.peer.follow.required)
}

// markedWhileFollowing checks the instances that a write marks as diverged.
//
// S5: no instance of a replica cluster is marked while the source has all of its transactions, except for pastDemotion
// and forkedFromPrimary.
func (w *World) markedWhileFollowing(a, b *api.ClusterStatus) {
	for _, marked := range b.DivergedInstances {
		s := w.inst[ordinal(marked)].srv
		held, source := s.contents(), contentOf(w.sourceLog())
		if errant := held.minus(&source); errant.empty() && !slices.Contains(a.DivergedInstances, marked) && !w.excuse(s.markExcuse()) {
			w.violate("S5", "%s is marked as diverged, and the source has all of its transactions", marked)
		}
	}
}

// markExcuse returns why a server may be marked as diverged although the source has all of its transactions.
func (s *server) markExcuse() excuse {
	switch {
	case s.pastDemotion():
		return lostBeforeDemotion
	case s.forkedFromPrimary():
		return forkedByForce
	}
	return noExcuse
}

// pastDemotion reports whether a server holds a write of its own Cluster that a failover lost before the demotion. That is
// errant even if the source has received it. On MariaDB it stays so, because a position cannot show that.
func (s *server) pastDemotion() bool {
	w := s.w
	return slices.ContainsFunc(slices.Concat(s.log, s.relay), func(e entry) bool {
		return e.source-w.base < MaxInstances && !w.follow.final.has(e.id)
	})
}

// forkedFromPrimary reports whether a MariaDB primary has given a server's sequence numbers to its own writes, as after a
// forced promotion. That server can never follow it, although the source has its transactions.
func (s *server) forkedFromPrimary() bool {
	w := s.w
	primary := w.inst[w.primaryNow()].srv.log
	n := min(len(s.log), len(primary))
	return w.cfg.MariaDB && n > 0 && primary[n-1].id != s.log[n-1].id && primary[n-1].source-w.base < MaxInstances
}

// openedAfterPromotion checks a server that is made writable.
//
// S3: it holds what its Cluster had at each demotion and promotion, and what the source had confirmed at each promotion
// that was not forced.
func (w *World) openedAfterPromotion(n int) {
	held := w.inst[n].srv.contents()
	if lost := w.follow.required.minus(&held); !lost.empty() {
		w.violate("S3", "%s was made writable without %d transactions from before the promotion: %v", name(n), lost.count(), lost.list())
	}
}

// lacksWithSource is lacks for a Cluster with a source and for its peer. With excusing, it skips a Cluster that is excused.
//
// I7: each Cluster reaches the state that its spec asks for, and a replica cluster catches up, unless its source
// prevents that.
func (w *World) lacksWithSource(excusing bool) string {
	for _, c := range []*World{w, w.peer} {
		if c == nil {
			continue
		}
		if what := c.lacksAsReplica(); what != "" && (!excusing || !c.excusedAlone()) {
			if st := &c.api.cluster.c.Status; c != w {
				return fmt.Sprintf("in the peer, %s (%s: %s)", what, st.Phase, st.PhaseReason)
			}
			return what
		}
	}
	return ""
}

func (w *World) lacksAsReplica() string {
	c := w.api.cluster.c
	st, s := &c.Status, w.inst[w.primaryNow()].srv
	pod := w.api.pods[s.n]
	held, source := contentOf(s.log), contentOf(w.sourceLog())
	ahead, behind := held.minus(&source), source.minus(&held)
	switch {
	case !st.ReadOnly() && !c.Spec.WantsReplica():
		return w.lacksAlone()
	case !st.FollowsSource() || c.Spec.WantsReplica() != (st.Replica.State == api.ReplicaFollowing):
		return "status.replica.state is " + string(stateOf(st)) + ", which does not match the spec"
	case !s.leads() || pod == nil || pod.role != api.RolePrimary || !pod.routable || !pod.ready:
		return name(s.n) + " is the primary of a replica cluster, and does not serve as that"
	case st.PendingTransition() != nil:
		return "a transition is pending: " + transitionText(st)
	case st.Replica.Forced && st.Replica.State == api.ReplicaPromoting:
		return "the forced promotion has not finished"
	case !ahead.empty() || !w.sourceServes():
		return ""
	case behind.count() > 2 || !behind.empty() && !w.sourceWrites():
		return name(s.n) + " has not caught up with its source"
	case st.Replica.State == api.ReplicaPromoting && w.sourceYields():
		return "the promotion has not finished although the source has stopped its writes"
	}
	return w.unattached(s)
}

// unattached returns a replica that could follow the primary and does not.
func (w *World) unattached(primary *server) string {
	ours := primary.contents()
	for n, i := range w.inst {
		held := i.srv.contents()
		if w.cfg.MariaDB && i.srv.pastDemotion() {
			continue
		}
		if more := held.minus(&ours); n != primary.n && more.empty() && w.isClean(n) && !i.srv.sendsFrom(primary) && !w.api.cluster.c.Status.Leaves(name(n)) {
			return name(n) + " does not replicate from the primary of its replica cluster"
		}
	}
	return ""
}

// sourceServes reports whether the source is expected to answer: it is not lost, and a peer's -rw Service has an endpoint.
func (w *World) sourceServes() bool {
	return w.follow.cut[w.primaryNow()] == 0 && (w.peer == nil || w.peer.follow.cut[w.peer.primaryNow()] == 0 && w.peer.routedPrimary() != nil && !w.peer.excusedAlone())
}

func (w *World) sourceWrites() bool {
	return w.external != nil && w.external.accepting() || w.peer != nil && !w.peer.api.cluster.c.Status.ReadOnly()
}

// sourceYields reports whether the user has done what a promotion needs of the source.
func (w *World) sourceYields() bool {
	if w.peer == nil {
		return w.external.readOnly
	}
	return w.peer.api.cluster.c.Spec.WantsReplica()
}
