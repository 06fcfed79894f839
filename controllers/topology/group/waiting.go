package group

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/primary"
	"cnmsql.co/operator/controllers/topology/quorum"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

func hibernated(p *plan.Plan) bool { return p.Hibernated() && primary.Hibernated(p) }

// noAgreedView waits while no majority confirms a working primary. The later rules rely on one.
func noAgreedView(p *plan.Plan) bool {
	name, v := p.Status.CurrentPrimary, Evidence(p.View)
	if v.State != health.Failed && Agreed(p.View) != nil {
		return false
	}
	if primary.Hibernated(p) || primaryUnroutable(p) || primaryUnconfirmed(p) {
		return true
	}
	// The view may stay agreed until the group has expelled its failed primary.
	agreed := !quorum.NoView(p)
	majority := slices.ContainsFunc(p.Snapshot.Instances, func(i snapshot.Instance) bool { return seenBy(&i).HasMajority() })
	if agreed || v.State == health.Failed && majority && !p.Outcome.Blocked && !p.Outcome.Keep {
		p.SetOutcome(api.PhaseFailingOver, api.ReasonNoAgreedView, "the primary %s is not serving; waiting for the group to elect another", name)
		p.Recheck(time.Second)
	}
	switch {
	case v.State != health.Failed:
		p.Outcome.Keep = p.Outcome.Keep || p.Status.Phase != "" && p.Snapshot.NotReadyYet == "" && reportsDue(p.View)
	case !p.Outcome.Keep && p.Outcome.Phase == api.PhaseFailingOver && p.Cluster.Status.Phase != api.PhaseFailingOver:
		p.Warn(api.EventPrimaryFailing, "the primary %s has failed: %s", name, v.Why)
	}
	return true
}

// reportsDue reports whether the next reports are likely to agree: the operator has just started, or the members report
// a new view one after another.
func reportsDue(view *plan.View) bool {
	due := func(i *snapshot.Instance) bool {
		if i == nil || i.Pod == nil || i.Unread >= protocol.SilentAfter {
			return false
		}
		return i.Report == nil && !i.Asked || i.Report != nil && i.Report.Server.State == protocol.ServerRunning
	}
	g := seenBy(view.Primary())
	if g == nil {
		return due(view.Primary())
	}
	count := 0
	for _, m := range g.Members {
		if due(view.Instance(m.Instance)) {
			count++
		}
	}
	return 2*count > len(g.Members)
}

// primaryNotWritable waits for the primary to accept writes.
func primaryNotWritable(p *plan.Plan) bool {
	name, v := p.Status.CurrentPrimary, Evidence(p.View)
	if v.State != health.Opening {
		return false
	}
	phase := api.PhaseFailingOver
	switch {
	case p.Status.EstablishedAt == nil:
		phase = api.PhaseProvisioning
	case p.Cluster.Status.Phase == api.PhaseSwitchover || p.Cluster.Status.Phase == api.PhaseProvisioning:
		phase = p.Cluster.Status.Phase
	}
	p.SetOutcome(phase, api.ReasonNoPrimary, "%s is about to be writable", name)
	if since := p.Status.PrimaryFailingSince; since != nil && elapsed(p, since.Time, failureTimeout) {
		p.SetOutcome(api.PhaseDegraded, api.ReasonNoPrimary, "the primary %s is not writable: %s; a new primary applies its backlog first; "+
			"if it was made read-only by hand and stays so, switch over (kubectl cnmsql promote %s INSTANCE) or delete its Pod", name, v.Why, p.Cluster.Name)
	}
	return true
}

func primaryHealthy(p *plan.Plan) bool {
	makeWayForMajority(p)
	p.SetOutcome(api.PhaseReady, api.ReasonHealthy, "%s", p.Note)
	return true
}
