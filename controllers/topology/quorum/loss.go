package quorum

import (
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/primary"
)

// LossOf returns what starting the group from an instance would lose, or why accept-loss would be refused now.
func LossOf(p *plan.Plan, to string) (l durability.Loss, problem string) {
	if t := pendingBootstrap(p.View); t == nil || p.Hibernated() || t.To != "" && targetWorks(p, t.To) {
		return l, noLoss(p)
	}
	answers := count(p.View)
	c, problem := namedChoice(p, answers, to)
	if problem != "" {
		return l, problem
	}
	return lossOf(answers, c), ""
}

// noLoss is why there is no loss to accept while no bootstrap waits.
func noLoss(p *plan.Plan) string {
	switch t := pendingBootstrap(p.View); {
	case p.Hibernated():
		return "the Cluster is hibernated"
	case t != nil && t.To != "":
		return t.To + " is starting the group"
	case p.Status.GroupReplication.HasQuorum:
		return fmt.Sprintf("the group has quorum, so no data loss is necessary; request a switchover with kubectl cnmsql promote %s INSTANCE", p.Cluster.Name)
	}
	return "no restart of the group is blocked"
}

// namedChoice returns the restart from an instance that the user names, or why there is none.
func namedChoice(p *plan.Plan, answers tally, to string) (c choice, problem string) {
	if problem := election.NoInstance(p.View, to); problem != "" {
		return c, problem
	}
	switch safe, _ := answers.candidate(); {
	case safe != "" && len(answers.awaited) > 0:
		return c, fmt.Sprintf("%s can start the group; to go on without the instances that do not answer, run kubectl cnmsql group recover %s", safe, p.Cluster.Name)
	case safe != "":
		return c, safe + " can start the group without a loss"
	}
	held, ok := stopped(p.View, to)
	if !ok {
		return c, to + " has not reported its transactions"
	}
	if e := p.Status.GroupReplication.Exclusion(to); e != nil {
		// The others have different transactions under the GTIDs beyond that.
		held = held.Intersect(common(e))
	}
	return choice{to: to, base: held, accepted: true}, ""
}

// acceptedChoice returns the restart that the accept-loss annotation allows, or why it allows none.
func acceptedChoice(p *plan.Plan, answers tally, text string) (c choice, problem string) {
	to, accepted, problem := primary.ReadAcceptance(p, text)
	if problem == "" {
		c, problem = namedChoice(p, answers, to)
	}
	if problem != "" {
		return c, problem
	}
	lost := lossOf(answers, c).Lost
	if beyond := lost.Minus(accepted); !beyond.IsEmpty() {
		return c, fmt.Sprintf("the loss would exceed the accepted set by %s; the full loss is %s", beyond, lost)
	}
	return c, ""
}

func lossOf(answers tally, c choice) durability.Loss {
	l := durability.Loss{Unread: answers.awaited}
	for _, name := range answers.answered {
		if more := answers.held[name].Minus(c.base); name != c.to && !more.IsEmpty() {
			l.Holders, l.Lost = append(l.Holders, durability.Holder{Instance: name, More: more}), l.Lost.Union(more)
		}
	}
	return l
}

// refuseLoss removes the annotation. It emits an event with the reason, unless the stored status shows that the request
// was carried out.
func refuseLoss(p *plan.Plan, text, why string) {
	to, _, _ := primary.ReadAcceptance(p, text)
	if t := pendingBootstrap(p.Stored()); t != nil && t.Cause == api.CauseAcceptedLoss && t.To != "" && t.To == to {
		primary.ClearAcceptance(p, text)
		return
	}
	primary.RefuseLoss(p, text, why)
}
