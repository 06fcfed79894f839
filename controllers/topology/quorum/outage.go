package quorum

import (
	"fmt"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/lifecycle"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/topology/transition"
	"cnmsql.co/operator/internal/protocol"
)

// MinorityTimeout is how long a bootstrap waits for members without a majority to leave by themselves; the partition
// may heal meanwhile. They take ten seconds, unless group_replication_unreachable_majority_timeout was changed.
const MinorityTimeout = time.Minute

// GroupDown is the rule for a Cluster in which some server runs and none is in a group. It starts a bootstrap without a
// target, which asks all instances to stop Group Replication and report their transactions.
func GroupDown(p *plan.Plan) bool {
	if p.Hibernated() || pendingBootstrap(p.View) != nil || unasked(p.View) || majorityAt(p.View) != "" {
		return false
	}
	running := false
	for n := range p.Snapshot.Instances {
		i := &p.Snapshot.Instances[n]
		if a := reportedAnswer(i); a != nil && a.Outcome == protocol.BootstrapRefused {
			return false
		}
		if left := MinorityTimeout - failingFor(p); i.Report.Group().Joined() && left > 0 {
			p.Recheck(left)
			return false
		}
		running = running || groupOf(p.View, i) != nil
	}
	if !running {
		return false
	}
	if t := p.Pending(); t != nil {
		transition.DropRequestFor(p, t.To)
	}
	transition.StartBootstrap(p, outageCause(p), "", "no instance is in a group")
	awaitAnswers(p, count(p.View))
	return true
}

func outageCause(p *plan.Plan) api.TransitionCause {
	switch {
	case p.Status.CurrentPrimary == "":
		return api.CauseStatusLost
	case p.Waking() != nil:
		return api.CauseBootstrap
	case p.Cluster.RecreateStep(p.Status.CurrentPrimary) != nil && len(voters(p.View)) == 1:
		return api.CauseRestart
	}
	return api.CauseFailed
}

func failingFor(p *plan.Plan) time.Duration {
	if since := p.Status.PrimaryFailingSince; since != nil {
		return p.Snapshot.Now.Sub(since.Time)
	}
	return 0
}

// NoView is the rule for a Cluster without an agreed view. It only reports: the group elects by itself.
func NoView(p *plan.Plan) bool {
	if _, ok := Agreed(p.View); ok || p.Hibernated() {
		return false
	}
	reportNoView(p)
	return true
}

func reportNoView(p *plan.Plan) {
	p.Recheck(time.Second)
	switch at, name := majorityAt(p.View), p.Status.CurrentPrimary; {
	case name == "" && p.Snapshot.NotReadyYet != "":
		p.SetOutcome(api.PhaseProvisioning, api.ReasonProvisioning, "waiting for %s", p.Snapshot.NotReadyYet)
	case unasked(p.View):
		keepOutcome(p)
	case unexpectedPrimary(p) != "":
		p.Block(api.ReasonNoAgreedView, "%[1]s runs a group that the operator did not start, and other instances may hold transactions that it lacks; "+
			"bring them back, or stop that group with kubectl delete pod %[1]s", unexpectedPrimary(p))
	case at == "" && onlyUnreachable(p.View):
		p.SetOutcome(api.PhaseDegraded, api.ReasonNoAgreedView, "the operator cannot reach any server; a Pod is Ready, so the group may still be serving")
	case at == "":
		waitFor(p, slices.DeleteFunc(voters(p.View), func(name string) bool { return groupOf(p.View, p.Instance(name)) != nil }), "")
	case name == "":
		p.SetOutcome(api.PhaseProvisioning, api.ReasonNoAgreedView, "the status names no primary; waiting for a majority of the group to report one")
	case p.Primary().Running() || p.Primary().Unreachable() && seenOnline(p, name):
		p.SetOutcome(api.PhaseDegraded, api.ReasonNoAgreedView, "no majority of the group, including its primary, reports the same view; %s may still be serving", name)
	default:
		p.SetOutcome(api.PhaseFailingOver, api.ReasonNoAgreedView, "the primary %s is not serving; waiting for the group to elect another", name)
	}
}

// keepOutcome leaves the phase as it is until all instances were queried.
func keepOutcome(p *plan.Plan) {
	p.SetOutcome(api.PhaseProvisioning, api.ReasonNoAgreedView, "waiting for the instances' first reports")
	p.Outcome.Keep = p.Status.Phase != ""
	p.Recheck(time.Second)
}

// unexpectedPrimary names the primary of a group that is neither the recorded one nor started by the operator; empty for none.
func unexpectedPrimary(p *plan.Plan) string {
	for n := range p.Snapshot.Instances {
		if v, ok := viewWithPrimary(p.View, &p.Snapshot.Instances[n]); ok && !sameGroup(v.ID, recordedView(p.View)) {
			return v.Primary
		}
	}
	return ""
}

// seenOnline reports whether a member with a majority sees an instance as ONLINE.
func seenOnline(p *plan.Plan, name string) bool {
	return slices.ContainsFunc(p.Snapshot.Instances, func(i snapshot.Instance) bool {
		g := groupOf(p.View, &i)
		return g.HasMajority() && g.Member(name) != nil && g.Member(name).State == api.MemberOnline
	})
}

// waitFor reports that the group cannot restart before these instances answer. That is a lost quorum once they are
// overdue or cannot answer without the user. Before that it is an ordinary restart.
func waitFor(p *plan.Plan, awaited []string, remedy string) {
	text := "the group restarts once its members have left it"
	if len(awaited) > 0 {
		text = "the group restarts once these instances answer: " + describe(p, awaited)
	}
	if g := groupOf(p.View, p.Primary()); g != nil && g.Blocked {
		text = p.Status.CurrentPrimary + " waits for the vote of an instance whose join broke off; " + text
	}
	phase, left := restartTimeLeft(p)
	if t := pendingBootstrap(p.View); t != nil && t.To == "" && !slices.ContainsFunc(awaited, func(name string) bool { return !canAnswer(p, name) }) {
		left = max(left, StartTimeout-p.Snapshot.Now.Sub(t.StartedAt.Time))
	}
	if left > 0 && !slices.ContainsFunc(awaited, func(name string) bool { return p.Fenced(name) || dataLost(p, name) }) {
		reason := api.ReasonNoAgreedView
		if p.Status.Adopting() {
			reason = api.ReasonAdopting
		}
		p.SetOutcome(phase, reason, "%s", text)
		p.Recheck(left)
		return
	}
	if len(awaited) > 0 && !slices.ContainsFunc(p.Status.InstanceNames, func(name string) bool { return !dataLost(p, name) }) {
		remedy = "no instance has data: restore the PVCs, or delete the Cluster and recreate it from a backup"
	}
	text = plan.Join("no majority of the group is left; "+text, remedy)
	if !p.HadReason(api.ReasonQuorumLost) {
		p.Warn(api.EventQuorumLost, "%s", text)
	}
	p.Block(api.ReasonQuorumLost, "%s", text)
}

// restartTimeLeft returns the phase of a restart, and how much longer its instances are expected back.
func restartTimeLeft(p *plan.Plan) (phase api.Phase, left time.Duration) {
	cause, waited := outageCause(p), failingFor(p)
	if t := pendingBootstrap(p.View); t != nil {
		cause, waited = t.Cause, max(waited, p.Snapshot.Now.Sub(t.StartedAt.Time))
	}
	switch {
	case cause == api.CauseRestart:
		return api.PhaseUpgrading, lifecycle.WakeTimeout - waited
	case cause == api.CauseBootstrap || p.Status.CurrentPrimary == "":
		// The nodes may have to be created first.
		return api.PhaseProvisioning, lifecycle.WakeTimeout - waited
	}
	return api.PhaseFailingOver, snapshot.ReturnTimeout - waited
}

func dataLost(p *plan.Plan, name string) bool { return emptied(p, p.InstanceOrEmpty(name)) }

// describe lists instances, each with what keeps it from answering if that is known.
func describe(p *plan.Plan, names []string) string {
	var all []string
	for _, name := range names {
		switch problem, _ := health.Problem(p.Instance(name)); {
		case p.Fenced(name):
			name += fmt.Sprintf(" (fenced: kubectl cnmsql fence off %s %s)", p.Cluster.Name, name)
		case dataLost(p, name):
			name += " (its data is gone)"
		case problem != "":
			name += " (" + strings.TrimPrefix(problem, name+": ") + ")"
		}
		all = append(all, name)
	}
	return strings.Join(all, ", ")
}
