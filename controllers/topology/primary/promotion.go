package primary

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/transition"
)

// leaseSuperseded reports whether a non-renewed lease belongs to a former Pod of the only instance, whose current Pod
// is reachable. The current Pod has the volume, so the former one cannot serve clients.
func leaseSuperseded(p *plan.Plan) bool {
	l := p.Snapshot.Lease
	i := p.Instance(api.HolderInstance(l.Holder))
	return l.Kept && len(p.Snapshot.Instances) == 1 && i != nil && i.Pod != nil && i.Report != nil && l.Holder != api.LeaseHolder(i.Name, i.Pod.UID)
}

// CompleteTransition finishes a transition whose target has recorded its promotion.
func CompleteTransition(p *plan.Plan) {
	t := transition.Complete(p)
	if t == nil || p.Status.CurrentPrimary != t.To || p.Status.CurrentPrimaryGeneration != t.Generation {
		return
	}
	if f := p.Status.Failback; f != nil && (t.Kind != api.TransitionFailover || f.Instance != t.From) {
		p.Status.Failback = nil // but see pauseFailback
	}
	// The target recorded its promotion on the Cluster as it was then, so it knows all instances created so far.
	p.Status.PrimaryKnows, p.Status.FormerPrimary = slices.Clone(p.Status.InstanceNames), nil
	if t.From != "" {
		p.Status.FormerPrimary = &api.FormerPrimary{Instance: t.From, Successor: t.Generation}
	}
	from := t.StartedAt.Time
	if since := p.Status.PrimaryFailingSince; since != nil && t.Kind == api.TransitionFailover {
		from = since.Time
	}
	claimed := promotedAt(p, t)
	p.Decision.Promoted = &plan.Promotion{Cause: t.Cause, Took: max(claimed.Sub(from), 0)}
	failover.EndHealthyPeriod(p, claimed)
	if failover.StartsCooldown(t) {
		p.LastFailover, p.HistoryProblem = &plan.FailoverRecord{At: claimed.UTC().Truncate(time.Second), Target: t.To, Generation: t.Generation}, ""
		failover.StoreHistory(p)
	}
	if p.Status.PrimaryFailingSince != nil {
		// That time belonged to the former primary; this one has only just been promoted.
		now := p.Now()
		p.Status.PrimaryFailingSince = &now
	}
	if failover.DeletesLate(p, t) && t.From != t.To {
		failover.DeleteUnreachable(p, t)
	}
	p.Status.PrimaryOpening = nil
	if t.To != t.From {
		p.Status.PrimaryResumedAt = nil
	}
	if transition.DropLateCancel(p, t) {
		p.Warn(api.EventSwitchoverRefused, "the request for %s came too late to cancel the promotion of %s; to switch back, repeat it", t.From, t.To)
	}
	p.Event(api.EventPromoted, "%s is the primary (%s, generation %d)", t.To, t.Kind, t.Generation)
}

// promotedAt returns when the target of a transition was promoted. That is now, unless the operator was down meanwhile.
// Then it is the time by the target's clock, but no earlier than the start of the transition.
func promotedAt(p *plan.Plan, t *api.PrimaryTransition) time.Time {
	at := p.Status.CurrentPrimaryTimestamp
	switch {
	case at == nil || p.Snapshot.Now.Sub(at.Time) < election.NoticeTimeout:
		return p.Snapshot.Now
	case at.Before(&t.StartedAt):
		return t.StartedAt.Time
	}
	return at.Time
}
