package member

import (
	"cmp"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// answerBootstrap takes part in a pending bootstrap. The answer is recomputed in each decision, so it disappears as
// soon as it no longer holds.
func (p *pass) answerBootstrap(t *api.PrimaryTransition) {
	target := t.To == p.f.Instance
	switch {
	case p.m.runs(Bootstrap):
		p.d.Why = p.m.running[membershipLane].Why
		return
	case p.g.HasMajority() && p.m.attempt.ran:
		p.d.Why = "bootstrapped the group; waiting for the operator to record it"
		return
	case p.g.HasMajority():
		p.answer(protocol.BootstrapRefused, "this server is in a group that has a majority")
		return
	case !p.leave("the group is being restarted") || !p.applyBacklog():
		return
	}
	reports, ok := p.answersSince(0)
	if !ok {
		p.d.Why = "checking that no other instance is in a group"
		return
	}
	for _, r := range reports {
		if r.Group().HasMajority() && (target || !bootstrapped(r, t)) {
			p.answer(protocol.BootstrapRefused, r.Instance+" is in a group that has a majority")
			return
		}
	}
	if why := p.spent(t); target && why != "" {
		p.answer(protocol.BootstrapSpent, why)
		return
	}
	isolated := p.isolated(reports)
	if t.To == "" && p.awaitsRecount(isolated, reports) {
		p.d.Why = "waiting for the other instances to notice this one"
		return
	}
	p.d.Membership.Bootstrap = &protocol.BootstrapAnswer{
		Attempt: t.Attempt, Outcome: protocol.BootstrapStopped, Held: p.f.MySQL.Held(), Isolated: isolated,
	}
	p.d.Why = "waiting for " + cmp.Or(t.To, "the operator") + " to start the group"
	if target {
		p.bootstrap(t)
	}
}

// awaitsRecount reports whether a peer still counts itself as isolated, from before this instance returned. This instance's
// answer may be the last one, on which the operator would pass that peer over for one that really is isolated.
func (p *pass) awaitsRecount(isolated bool, reports []protocol.Report) bool {
	connected := &p.m.attempt.connected
	connected.track(!isolated, p.f.Now)
	return !isolated && !connected.reached(pace.AnswersLast, p.f.Now) && slices.ContainsFunc(reports, func(r protocol.Report) bool {
		return r.Membership != nil && r.Membership.Bootstrap != nil && r.Membership.Bootstrap.Isolated
	})
}

// bootstrapped reports whether the majority in a peer's report comes from this very attempt. Any other member that knows
// of the attempt refuses it. This instance may not have seen the target's name yet.
func bootstrapped(r protocol.Report, t *api.PrimaryTransition) bool {
	knows := r.Role.Attempt == t.Attempt
	return r.Instance == t.To || knows && len(r.Group().Members) == 1 && (r.Membership == nil || r.Membership.Bootstrap == nil)
}

func (p *pass) answer(outcome protocol.BootstrapOutcome, why string) {
	p.d.Membership.Bootstrap = &protocol.BootstrapAnswer{Attempt: p.m.attempt.id, Outcome: outcome, Why: why}
	p.d.Why = "no bootstrap: " + why
}

// applyBacklog reports whether the server's transactions are final. A backlog that cannot be applied still counts as
// held, so a broken applier does not keep the others from restarting the group.
func (p *pass) applyBacklog() bool {
	if p.m.server.applied || p.m.outcomes[ApplyBacklog].failures >= tries && !p.f.MySQL.Unapplied().IsEmpty() {
		return true
	}
	p.do(Step{Kind: ApplyBacklog, Why: "applying the transactions that were received from the group"})
	return false
}

// spent returns why the target must not run the attempt, or "".
func (p *pass) spent(t *api.PrimaryTransition) string {
	a, outcomes := p.m.attempt, p.m.outcomes
	switch {
	case a.ran && outcomes[Bootstrap].err != "":
		return "starting the group failed: " + outcomes[Bootstrap].err
	case a.ran, p.f.Recorded == t.Attempt && !a.armed:
		return "this attempt has already run"
	case p.f.RecordDamaged && !a.unrun:
		return "the record of the last attempt cannot be read"
	case p.i.Excluded || p.i.Diverged:
		return "this instance is excluded or has diverged"
	case !p.m.server.applied:
		return "the received transactions cannot be applied: " + outcomes[ApplyBacklog].err
	case outcomes[Record].failures >= tries:
		return "the attempt cannot be recorded: " + outcomes[Record].err
	case outcomes[RecordHistory].failures >= tries:
		return "the group's recoveries cannot be recorded: " + outcomes[RecordHistory].err
	}
	return ""
}

// bootstrap takes the target's next step.
func (p *pass) bootstrap(t *api.PrimaryTransition) {
	a := p.m.attempt
	_, asked := p.answersSince(a.targeted.since)
	switch {
	case !a.confirmed.on || a.confirmed.reached(confirmLasts, p.f.Now):
		p.do(Step{Kind: Confirm, Attempt: t.Attempt, Why: "confirming the bootstrap with the API server"})
	case !asked:
		p.d.Why = "checking that no other instance is in a group"
	case !p.recorded(p.history()):
	case !a.recorded:
		p.do(Step{Kind: Record, Attempt: t.Attempt, Why: "recording the bootstrap on the volume"})
	default:
		p.do(Step{Kind: Bootstrap, Attempt: t.Attempt, Why: "bootstrapping the group"})
		if p.m.attempt.ran {
			p.d.Membership.Bootstrap = nil
		}
	}
}
