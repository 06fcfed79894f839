package quorum

import (
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/primary"
	"cnmsql.co/operator/controllers/topology/transition"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// RetryPause is the shortest time from the choice of a target to the next attempt.
	RetryPause = 5 * time.Second
	// StartTimeout is how long a running server may take to answer an attempt, or to start the group.
	StartTimeout = 2 * time.Minute
)

// Bootstrapping is the rule for a pending bootstrap. It collects the answers, chooses the target, and waits until
// Observe mirrors the new group.
func Bootstrapping(p *plan.Plan) bool {
	t := pendingBootstrap(p.View)
	if t == nil || p.Hibernated() {
		return false
	}
	g := p.Status.GroupReplication
	if !g.Bootstrapped {
		if why := targetFailure(p, t); why != "" {
			retry(p, t, why)
			return true
		}
		return primary.BootstrapRunning(p)
	}
	keepMembers(p, voters(p.View)...)
	if unasked(p.View) {
		keepOutcome(p)
		return true
	}
	g.Restart = nil
	switch why := targetFailure(p, t); {
	case why != "":
		retry(p, t, why)
	case t.To == "" && groupExists(p) != "":
		p.SetOutcome(api.PhaseDegraded, api.ReasonNoAgreedView, "the group is not restarted: %s", groupExists(p))
		transition.Withdraw(p)
		p.Recheck(time.Second)
	case t.To != "" && targetWorks(p, t.To):
		reportTarget(p, t.To)
	default:
		choose(p, count(p.View))
	}
	return true
}

// groupExists returns the evidence of a group with a majority; empty for none.
func groupExists(p *plan.Plan) string {
	for _, i := range p.Snapshot.Instances {
		if a := answer(p.View, i.Name); a.Outcome == protocol.BootstrapRefused {
			return plan.WithCause(i.Name+" has found a majority", a.Why)
		}
	}
	if at := majorityAt(p.View); at != "" {
		return at + " has a majority"
	}
	return ""
}

// targetFailure returns why the target will not start the group in this attempt; empty if it may yet.
func targetFailure(p *plan.Plan, t *api.PrimaryTransition) string {
	a := answer(p.View, t.To)
	if a.Outcome != protocol.BootstrapSpent && a.Outcome != protocol.BootstrapRefused || p.Instance(t.To).Report.Group().Joined() {
		return ""
	}
	return plan.WithCause(t.To+" did not start the group", a.Why)
}

// targetWorks reports whether the target is starting the group. It has no answer while START GROUP_REPLICATION runs.
func targetWorks(p *plan.Plan, name string) bool {
	if _, ready := stopped(p.View, name); ready || groupOf(p.View, p.Instance(name)).Joined() {
		return true
	}
	at := p.Status.TargetPrimaryTimestamp
	return canAnswer(p, name) && at != nil && p.Snapshot.Now.Sub(at.Time).Abs() < StartTimeout
}

// canAnswer reports whether an instance's server runs and stays up.
func canAnswer(p *plan.Plan, name string) bool {
	i := p.Instance(name)
	return groupOf(p.View, i) != nil && !i.Stopping() && !p.Fenced(name)
}

// retry starts a new attempt. The former target must answer it too: its group may have committed transactions.
func retry(p *plan.Plan, t *api.PrimaryTransition, why string) {
	phase, _ := restartTimeLeft(p)
	p.SetOutcome(phase, api.ReasonGroupBootstrapping, "%s; retrying", why)
	if at := p.Status.TargetPrimaryTimestamp; at != nil {
		if age := p.Snapshot.Now.Sub(at.Time); age >= 0 && age < RetryPause {
			p.Recheck(RetryPause - age)
			return
		}
	}
	p.Warn(api.EventGroupBootstrap, "%s; retrying", why)
	p.Recheck(time.Second)
	if !p.Status.GroupReplication.Bootstrapped {
		// There is no other instance, and only a target may initialize its data.
		transition.StartBootstrap(p, t.Cause, t.To, t.Reason)
		return
	}
	p.Status.LastElection = &api.Election{
		At: metav1.NewTime(p.Snapshot.Now), Verdict: why, Candidates: []api.Candidate{{Instance: t.To, Eligible: true, Refused: true}},
	}
	transition.DropRequestFor(p, t.To)
	transition.StartBootstrap(p, t.Cause, "", why)
}

// choose sets the target, if the answers or the user's request allow it.
func choose(p *plan.Plan, answers tally) {
	to, problem := answers.candidate()
	complete := len(answers.awaited) == 0
	if !p.Snapshot.Fresh && (complete && to != "" || requested(p)) {
		p.Decision.Refresh = true
		return
	}
	switch {
	case complete && to != "":
		adoptHistory(p, latestHistory(p))
		setTarget(p, to, answers.held[to], "it holds the transactions of all members")
		p.Event(api.EventGroupBootstrap, "%s starts the group: it holds the transactions of all members", to)
	case followRequests(p, answers):
	case complete:
		text := fmt.Sprintf("no instance can restart the group without a loss: %s; %s shows what starting from an instance would lose, and does it",
			problem, p.AcceptLossCommand("INSTANCE"))
		if !p.HadReason(api.ReasonNoSafeCandidate) {
			p.Warn(api.EventFailoverBlocked, "%s", text)
		}
		p.Block(api.ReasonNoSafeCandidate, "%s", text)
	default:
		awaitAnswers(p, answers)
	}
}

// awaitAnswers publishes what kubectl cnmsql group recover needs, and reports the wait.
func awaitAnswers(p *plan.Plan, answers tally) {
	keepMembers(p, answers.awaited...)
	restart := &api.GroupRestart{Attempt: p.Pending().Attempt, Awaited: answers.awaited}
	p.Status.GroupReplication.Restart = restart
	remedy := ""
	switch c, problem := choiceWithout(p, answers); {
	case problem == "":
		restart.Candidate, restart.GTIDSet = c.to, c.base.String()
		remedy = "to go on without them, which may lose transactions, make sure that their servers are off and run kubectl cnmsql group recover " + p.Cluster.Name
	case len(answers.answered) > 0:
		remedy = fmt.Sprintf("no other instance can start it (%s); to continue anyway, run %s and then kubectl cnmsql group recover %s",
			problem, p.AcceptLossCommand("INSTANCE"), p.Cluster.Name)
	}
	p.Recheck(plan.PollInterval)
	waitFor(p, answers.awaited, remedy)
}

// setTarget orders an instance to start the group from base.
func setTarget(p *plan.Plan, to string, base gtid.Set, why string) {
	transition.SetTarget(p, to, why)
	p.Status.LastElection = &api.Election{At: metav1.NewTime(p.Snapshot.Now), Winner: to, Verdict: to + " starts the group: " + why}
	narrowExclusions(p, base)
	reportTarget(p, to)
}

func reportTarget(p *plan.Plan, to string) {
	phase, _ := restartTimeLeft(p)
	text := to + " is starting the group"
	if without := slices.DeleteFunc(slices.Clone(p.Status.InstanceNames), func(name string) bool { return !excluded(p.View, name) }); len(without) > 0 {
		text += " without " + strings.Join(without, ", ")
	}
	p.SetOutcome(phase, api.ReasonGroupBootstrapping, "%s", text)
	// No other instance may take its place: it can still run the attempt.
	at := p.Status.TargetPrimaryTimestamp
	if _, idle := stopped(p.View, to); idle && at != nil && p.Snapshot.Now.Sub(at.Time) >= StartTimeout {
		p.Block(api.ReasonQuorumLost, "%s has not started the group; restore its access to the API server, "+
			"or turn its node off and run kubectl cnmsql group recover %s", to, p.Cluster.Name)
	}
	p.Recheck(plan.PollInterval)
}
