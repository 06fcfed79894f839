package decide

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// explainRollout shows an open rollout in the phase. A fault takes precedence, but the downtime of the instance that is
// being updated is not a fault.
func explainRollout(p *plan.Plan) {
	r := p.Status.Rollout
	if !r.Open() {
		return
	}
	healthy := p.Outcome.Phase == api.PhaseReady
	switch {
	case r.State == api.RolloutWaitingForUser && healthy:
		p.Outcome.Phase = api.PhaseWaitingForUser
	case r.State == api.RolloutProgressing && (healthy || allAreAway(p, r.Step)):
		p.Outcome.Phase = api.PhaseUpgrading
	case r.State == api.RolloutProgressing && p.Outcome.Reason == api.ReasonSemiSyncOff:
		p.Outcome.Phase, p.Outcome.Reason = api.PhaseUpgrading, api.ReasonRollingOut
	case r.State == api.RolloutProgressing && onlyStepIsAway(p, r.Step):
		p.Outcome.Phase, p.Outcome.Reason, p.Outcome.Message = api.PhaseUpgrading, api.ReasonRollingOut, ""
	}
	p.AddNote(r.Message)
}

func allAreAway(p *plan.Plan, step *api.RolloutStep) bool {
	return step != nil && step.Method == api.UpdateByRecreate && (p.Hibernated() || p.Waking() != nil)
}

func onlyStepIsAway(p *plan.Plan, step *api.RolloutStep) bool {
	away := p.Outcome.Reason == api.ReasonInstancesNotReady || p.Outcome.Reason == api.ReasonMemberNotOnline
	if step == nil || p.Outcome.Phase != api.PhaseDegraded || !away || !p.PrimaryLeads() {
		return false
	}
	return !slices.ContainsFunc(p.Status.InstanceNames, func(name string) bool {
		i := p.Instance(name)
		return withheld(p, i) != "" || name != step.Instance && (!i.Ready() || i.Stopping())
	})
}

// serving reports whether the primary is writable and every instance is Ready, during a rollout too.
func serving(p *plan.Plan) bool {
	rolling := p.Status.Phase == api.PhaseUpgrading || p.Status.Phase == api.PhaseWaitingForUser
	return p.Status.Phase == api.PhaseReady || rolling && p.Outcome.Reason == api.ReasonHealthy
}
