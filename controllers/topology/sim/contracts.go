package sim

import (
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/role"
)

// Many guards are redundant. An operator that elects the wrong instance does no harm as long as that instance refuses
// the promotion, so no invariant would detect the defect. Each decision is therefore also checked against a contract,
// using its own inputs.

// breach records the first decision that breaks a contract. The run continues, because any resulting harm makes a
// clearer story.
func (w *World) breach(contract, format string, args ...any) {
	if w.breached == nil {
		w.breached = &Violation{Invariant: contract, At: w.t, Text: fmt.Sprintf(format, args...)}
		w.say("BREACH", "%s: %s", contract, w.breached.Text)
	}
}

// decide makes one decision of the operator and checks its contracts.
func (o *operator) decide(asked *answers) plan.Decision {
	s := o.snapshot(asked)
	d := o.w.decideWithArchive(s)
	if d.Refresh {
		return d
	}
	if t := d.Status.PrimaryTransition; t != nil && t.Attempt == s.NewAttempt && t.To != "" && !o.w.chosenByUser(&s, t) {
		o.w.chosen(&s, &d.Status, d.Risk)
	}
	o.w.routed(&s, &d)
	o.w.keptRevocation(&s.Cluster.Status, &d.Status)
	o.w.revocations.countFallback(d.Fallback, 1)
	o.w.countElection(&s, &d.Status)
	return d
}

// chosen checks a transition that has just been decided.
//
// C1: the target is not marked as diverged. In a failover, it holds every transaction of the instances that were read,
// except those marked as errant. For an instance that neverPromote excludes, see passedOver. During a partition it
// may lack transactions that no client saw succeed.
func (w *World) chosen(s *snapshot.Snapshot, st *api.ClusterStatus, risk plan.Risk) {
	t := st.PrimaryTransition
	w.checkTarget(t)
	if slices.Contains(st.DivergedInstances, t.To) {
		w.breach("C1", "%s is chosen although it is marked as diverged", t.To)
	}
	if t.Kind != api.TransitionFailover {
		return
	}
	winner := s.Instances[ordinal(t.To)].Report
	if winner == nil || winner.MySQL == nil {
		w.breach("C1", "%s is elected and was not read", t.To)
		return
	}
	partition, specChanged := slices.ContainsFunc(s.Instances, reportsPartition), s.Cluster.Generation != w.api.cluster.c.Generation
	for _, i := range s.Instances {
		if i.Report == nil || i.Report.MySQL == nil || !slices.Contains(st.InstanceNames, i.Name) {
			continue
		}
		switch more := i.Report.MySQL.Held().Minus(s.Timeline.Resolve(marked(st, i.Name))).Minus(i.Report.MySQL.WithoutData).Minus(winner.MySQL.Held()); {
		case more.IsEmpty():
		case specChanged && (partition || st.Excluded(i.Name)):
			// The spec has changed since it was read, so the API server refuses this decision.
		case st.Excluded(i.Name) && s.Cluster.Status.Acknowledgements() != w.api.cluster.c.Status.Acknowledgements():
			// So it does after the acknowledgement count has changed.
		case st.Excluded(i.Name):
			w.passedOver(ordinal(i.Name), ordinal(t.To))
		case partition && (risk.UnreadAckers || !w.onlyHolder(ordinal(i.Name), ordinal(t.To))):
		default:
			w.breach("C1", "%s is elected, and %s holds more: %s", t.To, i.Name, more)
		}
	}
}

func reportsPartition(i snapshot.Instance) bool { return i.Report != nil && i.Report.Partition != nil }

// onlyHolder reports whether an instance holds a commit that a client saw succeed, and that the winner lacks. A
// cancelled commit that its manager never noticed does not count: nothing distinguishes it from one that still waited.
func (w *World) onlyHolder(n, winner int) bool {
	theirs, held := w.inst[n].srv.contents(), w.inst[winner].srv.contents()
	more := w.excuseUnnoticed(theirs.minus(&held))
	return slices.ContainsFunc(more.list(), func(id txn) bool { return w.led.succeeded.has(id) && w.led.lineage.has(id) })
}

// routed checks the labels that a decision leaves.
//
// C2: no Service routes to a replica that is marked as diverged.
func (w *World) routed(s *snapshot.Snapshot, d *plan.Decision) {
	for _, diverged := range d.Status.DivergedInstances {
		pod := s.Instances[ordinal(diverged)].Pod
		routable := pod != nil && pod.Routable
		for _, a := range slices.Concat(d.First, d.Actions) {
			if a.Kind == plan.LabelPod && a.Instance == diverged {
				routable = a.Routable
			}
		}
		if routable && diverged != d.Status.CurrentPrimary {
			w.breach("C2", "%s is routed although it is marked as diverged", diverged)
		}
	}
}

// claims checks an instance that has decided to claim the primary role.
//
// C3: its executed GTID set can no longer grow. In a switchover, that set equals the handoff. In a failover, it
// contains every transaction of the peers that answered since it acquired the lease, except those marked as errant.
func (w *World) claims(f *role.Facts, t *role.Transition) {
	m := f.MySQL
	switch {
	case m.Replication != nil && m.Replication.IORunning || !m.Unapplied().IsEmpty():
		w.breach("C3", "%s claims the role while it still receives or applies", f.Instance)
	case t.Kind == role.Switchover:
		if h := f.Lease.Handoff; h == nil || !h.Union(m.WithoutData).Equal(m.Executed) {
			w.breach("C3", "%s claims the role with %s, which is not what was handed over", f.Instance, m.Executed)
		}
	case f.Peers == nil || !f.Peers.SinceLease:
		w.breach("C3", "%s claims the role and has queried no peer since it acquired the lease", f.Instance)
	default:
		for _, p := range f.Peers.Answers {
			if more := p.Held.Minus(p.Errant).Minus(p.WithoutData).Minus(m.Executed); !more.IsEmpty() && !p.Excluded {
				w.breach("C3", "%s claims the role, and %s holds more: %s", f.Instance, p.Instance, more)
			}
		}
	}
}

// checkOrder checks that the API server has confirmed what an action relies on.
//
// C4: an action follows the commit of its decision, or a live read that shows the decided status in the version that
// was read. Decision.First and the failover record rely only on the stored status, so a live read is enough for them.
func (e *execution) checkOrder(a plan.Action) {
	d, confirmed := e.decision, e.committed
	switch {
	case confirmed || e.live == nil:
	case slices.Contains(d.First, a):
		confirmed = e.live == e.read || decide.SameCourse(e.read.c, e.live.c)
	default:
		confirmed = e.live == e.read && (a.Kind == plan.RecordFailover || same(&e.read.c.Status, &d.Status))
	}
	if !confirmed {
		e.o.w.breach("C4", "the operator acts on a decision that the API server has not confirmed: %s", a)
	}
}
