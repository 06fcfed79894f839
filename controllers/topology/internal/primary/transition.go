package primary

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/election"
	"cnmsql.co/operator/controllers/topology/internal/plan"
)

// leaseSuperseded reports whether a lease which is not renewed is of a former Pod of the only instance, whose present one answers: it
// has the volume, so that the former one serves nobody.
func leaseSuperseded(p *plan.Plan) bool {
	l := p.Snapshot.Lease
	i := p.Instance(api.HolderInstance(l.Holder))
	return l.Kept && len(p.Snapshot.Instances) == 1 && i != nil && i.Pod != nil && i.Report != nil && l.Holder != api.LeaseHolder(i.Name, i.Pod.UID)
}

// completeTransition closes the books on a transition whose target has claimed the role.
func completeTransition(p *plan.Plan) {
	t := p.Status.PrimaryTransition
	if t == nil || p.Pending() != nil {
		return
	}
	p.Status.PrimaryTransition = nil
	if p.Status.CurrentPrimary != t.To || p.Status.CurrentPrimaryGeneration != t.Generation {
		return
	}
	p.Status.Failback = nil
	// The claim was written to the Cluster as it then was, with all instances that had been made.
	p.Status.PrimaryKnows = slices.Clone(p.Status.InstanceNames)
	from := t.StartedAt.Time
	if since := p.Status.PrimaryFailingSince; since != nil && t.Kind == api.TransitionFailover {
		from = since.Time
	}
	claimed := promotedAt(p, t)
	p.Decision.Promoted = &plan.Promotion{Cause: t.Cause, Took: max(claimed.Sub(from), 0)}
	EndHealthyPeriod(p, claimed)
	if StartsCooldown(t) {
		p.LastFailover, p.HistoryProblem = &plan.FailoverRecord{At: claimed.UTC().Truncate(time.Second), Target: t.To, Generation: t.Generation}, ""
		storeHistory(p)
	}
	if p.Status.PrimaryFailingSince != nil {
		// That was of the former primary; this one has only just claimed the role.
		now := p.Now()
		p.Status.PrimaryFailingSince = &now
	}
	p.Status.PrimaryOpening = nil
	if p.Status.TargetPrimary == t.From {
		p.Status.TargetPrimary = t.To
	}
	p.Event(api.EventPromoted, "%s is the primary (%s, generation %d)", t.To, t.Kind, t.Generation)
}

// promotedAt is when the target of a transition took the role: a moment ago, unless there was no operator since. Then it is as the target's own
// clock has it, but not before the order for it.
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
