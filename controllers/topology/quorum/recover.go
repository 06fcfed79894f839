package quorum

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/primary"
	"cnmsql.co/operator/controllers/topology/transition"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/requests"
)

// choice is a restart of the group that gives up transactions.
type choice struct {
	to string
	// base is the history that the target shares with the other instances.
	base gtid.Set
	// accepted is set if the target was named by accept-loss.
	accepted bool
}

func requested(p *plan.Plan) bool {
	_, recovery := p.Cluster.Annotations[api.AnnotationGroupRecover]
	_, loss := p.Cluster.Annotations[api.AnnotationAcceptLoss]
	return recovery || loss
}

// choiceWithout returns which instance would start the group without the awaited ones, or why none could.
func choiceWithout(p *plan.Plan, answers tally) (c choice, problem string) {
	to, problem := answers.candidate()
	if to != "" {
		return choice{to: to, base: answers.held[to]}, ""
	}
	if text, there := p.Cluster.Annotations[api.AnnotationAcceptLoss]; there {
		if c, refused := acceptedChoice(p, answers, text); refused == "" {
			return c, ""
		}
	}
	return choice{}, problem
}

// followRequests handles the annotations group-recover and accept-loss, and reports whether it has set a target. The
// first lifts the wait for the awaited instances, and the second the need for a candidate that holds everything. If both
// are needed, accept-loss stays until group-recover follows.
func followRequests(p *plan.Plan, answers tally) bool {
	loss, accepting := p.Cluster.Annotations[api.AnnotationAcceptLoss]
	if accepting {
		if _, problem := acceptedChoice(p, answers, loss); problem != "" {
			refuseLoss(p, loss, problem)
		}
	}
	c, problem := choiceWithout(p, answers)
	if len(answers.awaited) > 0 {
		text, there := p.Cluster.Annotations[api.AnnotationGroupRecover]
		if !there {
			return false
		}
		if why := cmp.Or(recoverProblem(p, answers, text), noCandidate(problem)); why != "" {
			refuseRecover(p, text, why)
			return false
		}
		clearRecover(p, text)
		p.Warn(api.EventGroupRecovered, "%s restarts the group without %s, as requested; transactions beyond %s are lost",
			c.to, strings.Join(answers.awaited, ", "), cmp.Or(c.base.String(), "the empty set"))
	} else if problem != "" {
		return false
	}
	if c.accepted {
		primary.ClearAcceptance(p, loss)
		requests.Loss(loss).Record(p.Status)
		p.Warn(api.EventLossAccepted, "%s starts the group as requested; accepted loss: %s", c.to, cmp.Or(lossOf(answers, c).Lost.String(), "none"))
	}
	restartWithLoss(p, answers, c)
	return true
}

func noCandidate(problem string) string {
	if problem == "" {
		return ""
	}
	return "no instance can start the group: " + problem
}

// recoverProblem returns why the group must not restart without the awaited instances; empty if it may.
func recoverProblem(p *plan.Plan, answers tally, text string) string {
	attempt, without, err := api.ParseGroupRecover(text)
	switch {
	case err != nil:
		return err.Error()
	case attempt != p.Pending().Attempt:
		return "it is for another attempt to restart the group; run kubectl cnmsql group recover again"
	case !slices.Equal(without, answers.awaited):
		return fmt.Sprintf("the instances that do not answer are %s, not %s", strings.Join(answers.awaited, ", "), strings.Join(without, ", "))
	case groupExists(p) != "":
		return groupExists(p)
	}
	for _, name := range without {
		switch i := p.InstanceOrEmpty(name); {
		case i.Pod != nil && i.Pod.Ready:
			return fmt.Sprintf("%s does not answer, but its Pod is Ready, so it may be serving in a group", name)
		case i.Running() && i.Joined():
			return fmt.Sprintf("the server of %[1]s is running; wait for its answer, or stop it with kubectl cnmsql fence on %[2]s %[1]s", name, p.Cluster.Name)
		}
	}
	return ""
}

// restartWithLoss sets the target, and excludes every instance that is not known to hold only what the target does.
// That includes a new one: its clone may have come from the lost primary.
func restartWithLoss(p *plan.Plan, answers tally, c choice) {
	adoptHistory(p, latestHistory(p))
	for _, h := range lossOf(answers, c).Holders {
		p.MarkDiverged(h.Instance, c.to, h.More)
	}
	endExclusion(p, c.to)
	admit(p, c.to)
	var others []string
	for _, name := range slices.Concat(p.Status.InstanceNames, answers.awaited) {
		if held, ok := answers.held[name]; name != c.to && (!ok || !c.base.Contains(held)) {
			others = append(others, name)
		}
	}
	exclude(p, others, c.base)
	transition.AcceptLoss(p)
	setTarget(p, c.to, c.base, "a loss was accepted")
}

// RefuseRequests removes the requests that no rule has carried out, in any replication mode. It runs after the rules.
func RefuseRequests(p *plan.Plan) {
	if text, there := p.Cluster.Annotations[api.AnnotationGroupRecover]; there && p.ClearGroupRecover == nil && !p.Outcome.Keep {
		refuseRecover(p, text, notWaiting(p))
	}
	if !p.Cluster.UsesGroup() || p.Outcome.Keep || p.ClearAcceptLoss != nil || p.Status.GroupReplication.Restart != nil {
		return
	}
	if text, there := p.Cluster.Annotations[api.AnnotationAcceptLoss]; there {
		refuseLoss(p, text, noLoss(p))
	}
}

func notWaiting(p *plan.Plan) string {
	switch {
	case !p.Cluster.UsesGroup():
		return "the Cluster does not use Group Replication"
	case p.Status.GroupReplication.HasQuorum:
		return "the group has quorum"
	case majorityAt(p.View) != "":
		return majorityAt(p.View) + " has a majority"
	case p.Status.GroupReplication.Restart != nil:
		return "it is for another attempt to restart the group; run kubectl cnmsql group recover again"
	}
	return "the group is not waiting for any instance"
}

// refuseRecover removes the annotation and emits an event with the reason. There is no event if an earlier operator
// carried out the request and stopped before it could remove the annotation.
func refuseRecover(p *plan.Plan, text, why string) {
	clearRecover(p, text)
	attempt, without, err := api.ParseGroupRecover(text)
	stored := p.Stored()
	if t := pendingBootstrap(stored); err == nil && t != nil && t.Attempt == attempt && t.Cause == api.CauseAcceptedLoss && t.To != "" &&
		!slices.ContainsFunc(without, func(name string) bool { return !excluded(stored, name) }) {
		return
	}
	p.Warn(api.EventGroupRecoverRefused, "the annotation %s=%s was refused: %s", api.AnnotationGroupRecover, text, why)
}

func clearRecover(p *plan.Plan, text string) {
	p.ClearGroupRecover = &plan.Action{Kind: plan.ClearGroupRecover, Instance: p.Cluster.Name, Value: text, Why: "the request was handled"}
}
