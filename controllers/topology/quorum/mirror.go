package quorum

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/transition"
)

// mirror makes the primary of the agreed view the current one, in a new generation if it changed or the group was
// bootstrapped again.
func mirror(p *plan.Plan, v View) {
	st, before := p.Status, recordedView(p.View)
	if t := pendingBootstrap(p.View); t != nil && t.To == "" {
		// The group was alive after all.
		transition.Withdraw(p)
	}
	restarted := pendingBootstrap(p.View) != nil || before != "" && !sameGroup(before, v.ID)
	if restarted || v.Primary != st.CurrentPrimary {
		promote(p, v, describeChange(p, v, restarted))
	}
	st.GroupReplication.ViewID, st.PrimaryFailingSince = string(v.ID), nil
}

// describeChange returns the transition that led to this primary. If the group acted alone, it is inferred.
func describeChange(p *plan.Plan, v View, restarted bool) api.PrimaryTransition {
	t := api.PrimaryTransition{Kind: api.TransitionSwitchover, StartedAt: p.Now()}
	switch old := p.Primary(); {
	case p.Pending() != nil:
		t = *p.Pending()
		if t.Kind == api.TransitionBootstrap && t.Cause == api.CauseFailed && v.Primary == p.Status.CurrentPrimary {
			t.Cause = api.CauseBootstrap // a restart, not a failover
		}
	case p.Status.CurrentPrimary == "":
		t.Kind, t.Cause = api.TransitionFailover, api.CauseStatusLost
	case restarted:
		t.Kind, t.Cause = api.TransitionBootstrap, api.CauseBootstrap
	case p.Fenced(p.Status.CurrentPrimary):
		t.Cause = api.CauseFenced
	case p.Waking() != nil || old.Stopping() && old.Report != nil:
		t.Cause = api.CauseStopping
	case v.ID == recordedView(p.View):
		// No member left, so it was group_replication_set_as_primary.
		t.Cause = api.CauseAsked
	default:
		t.Kind, t.Cause = api.TransitionFailover, api.CauseFailed
	}
	return t
}

// promote records a new generation, which ends the pending transition.
func promote(p *plan.Plan, v View, t api.PrimaryTransition) {
	st := p.Status
	began := t.StartedAt.Time
	if since := st.PrimaryFailingSince; since != nil && since.Time.Before(began) {
		began = since.Time
	}
	failover.EndHealthyPeriod(p, began)
	transition.TargetElected(p, v.Primary, t.To)
	st.CurrentPrimary, st.CurrentPrimaryTimestamp = v.Primary, new(p.Now())
	st.CurrentPrimaryGeneration++
	st.PromotionGTIDExecuted, st.CurrentPrimaryServerUUID = v.reporter.Report.MySQL.Executed.String(), v.Member(v.Primary).ServerUUID
	st.Failback, st.PrimaryUnroutedSince = nil, nil
	transition.Withdraw(p) // the group has chosen, whichever target was asked for
	keepMembers(p, v.Primary)
	if failover.StartsCooldown(&t) || t.Cause == api.CauseAcceptedLoss {
		failover.Record(p)
	}
	p.Decision.Promoted = &plan.Promotion{Cause: t.Cause, Took: max(p.Snapshot.Now.Sub(began), 0)}
	p.Event(api.EventPromoted, "%s is the primary (%s, generation %d)", v.Primary, t.Kind, st.CurrentPrimaryGeneration)
}
