package failover

import (
	"cmp"
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/topology/switchover/catchup"
	"cnmsql.co/operator/controllers/topology/transition"
	"cnmsql.co/operator/internal/protocol"
)

// ReelectionDelay is the minimum time between elections when the winner refuses promotion. A refusal is immediate, and
// every other candidate may refuse in turn.
const ReelectionDelay = time.Second

// recallPrimary makes a crashed primary start if its successors keep refusing. It delays its start during a promotion, so
// that it can be rewound, unless the status has this reason.
func recallPrimary(p *plan.Plan) {
	if since := p.Status.PrimaryFailingSince; since != nil && p.Snapshot.Now.Sub(since.Time) >= snapshot.ReturnTimeout && p.Primary().Starting() {
		p.Outcome.Reason = api.ReasonWitnessesAwaited
		p.Outcome.Message += "; waiting for " + p.Status.CurrentPrimary + " to start"
	}
}

// Running waits for the elected instance, and elects again when it cannot finish.
func Running(p *plan.Plan) bool {
	t := p.Pending()
	if t == nil || t.Kind != api.TransitionFailover {
		return false
	}
	if t.To == "" {
		stopRunning(p, t)
		return true
	}
	p.SetOutcome(api.PhaseFailingOver, api.ReasonFailingOver, "%s is being promoted in place of %s", t.To, cmp.Or(t.From, "an unknown primary"))
	if t.To == t.From {
		p.Outcome.Message = t.To + " came back and resumes as primary"
	}
	why := TargetLost(p, t)
	i := p.Instance(t.To)
	if why == "" {
		if Resume(p, t) {
			return true
		}
		if full := i.StorageProblem(); full != "" {
			p.Outcome.Message += ", but must wait: " + full
		}
		p.Recheck(2 * time.Second)
		return true
	}
	if left := ReelectionDelay - p.Snapshot.Now.Sub(t.StartedAt.Time); i.RefusesPromotion(t) && left > 0 {
		p.SetOutcome(api.PhaseFailingOver, api.ReasonFailingOver, "%s cannot be promoted: %s", t.To, why)
		recallPrimary(p)
		p.Recheck(left)
		return true
	}
	failure := fmt.Sprintf("%s could not take over from %s: %s", t.To, t.From, why)
	if reelectRevoked(p, t, failure) {
		return true
	}
	if !p.Snapshot.Lease.Free() {
		if targetStalled(p, t) != "" && targetUnavailable(p, t) == "" {
			StopTargetPod(p, t, why)
		}
		p.SetOutcome(api.PhaseFailingOver, api.ReasonLeaseHeld, "%s cannot be promoted (%s); waiting until the lease of %s is released or expired", t.To, why, p.Snapshot.Lease.Holder)
		p.Recheck(p.Snapshot.Lease.Remaining())
		return true
	}
	if t.From == "" {
		// There is no primary history for an election, so the instances are examined again.
		transition.Abort(p)
		if t.Cause == api.CauseAcceptedLoss {
			// The marks are relative to an instance that did not become the primary, and would make all others
			// ineligible.
			p.SetDivergence(nil)
		}
		p.SetOutcome(api.PhaseFailingOver, api.ReasonNoPrimary, "%s could not be promoted: %s", t.To, why)
		p.Recheck(0)
		return true
	}
	Elect(p, failure)
	return true
}

// StopFormerTarget deletes the Pod of an instance that keeps the lease after its switchover has ended. Its manager does not
// release the lease while it cannot see that its server is read-only.
func StopFormerTarget(p *plan.Plan) {
	lease, since := p.Snapshot.Lease, p.Status.PrimaryFailingSince
	i := p.Instance(api.HolderInstance(lease.Holder))
	switch {
	case since == nil || p.Pending() != nil || lease.Free() || !p.Primary().Running() || p.PrimaryLeads():
	case !transition.Evictable(p.View, i) || i.Running() || !i.Asked:
	case p.Snapshot.Now.Sub(since.Time) < catchup.MaxPause:
		p.Recheck(catchup.Poll)
	default:
		transition.EvictHolder(p, i, "it does not respond, and still holds the lease after an interrupted switchover")
	}
}

// StopTargetPod takes the lease away from a target that cannot finish: its Pod is deleted, and nothing else
// happens until it has released the lease or the lease has expired.
func StopTargetPod(p *plan.Plan, t *api.PrimaryTransition, why string) {
	p.SetOutcome(api.PhaseSwitchover, api.ReasonLeaseHeld, "%s cannot be promoted (%s); waiting until its lease is released or expired", t.To, why)
	p.Recheck(p.Snapshot.Lease.Remaining())
	transition.EvictHolder(p, p.Instance(t.To), "it is the target of a switchover that is being aborted and still holds the lease: "+why)
}

// targetUnavailable returns why the target of a transition is gone or refuses, or "" if it merely makes no progress.
func targetUnavailable(p *plan.Plan, t *api.PrimaryTransition) string {
	i := p.Instance(t.To)
	switch {
	case i == nil || i.Pod == nil:
		return "its Pod is gone"
	case i.Stopping():
		return "its Pod is being stopped"
	case p.Fenced(i.Name):
		return "it is fenced"
	case i.Unreachable() && !i.Pod.Ready:
		return "its instance manager is unreachable and its Pod is not Ready"
	case i.Report == nil && election.Partitioned(p.View, i):
		return "it is unreachable and has not started the promotion"
	case i.Report == nil:
		return ""
	case i.RefusesPromotion(t):
		return i.Report.Role.PromotionRefused
	case i.Report.Server.State != protocol.ServerRunning:
		return "its server is " + string(i.Report.Server.State)
	case p.Diverged(i.Name):
		return "it has diverged from the primary"
	case election.Partitioned(p.View, i):
		return "it cannot reach the API server"
	}
	return ""
}

// TargetLost returns why the target of a transition cannot finish.
func TargetLost(p *plan.Plan, t *api.PrimaryTransition) string {
	if why := targetUnavailable(p, t); why != "" {
		return why
	}
	if to := p.Instance(t.To); to.Report == nil {
		// It may hold the lease, and wait for transactions that it cannot receive.
		if from := p.Instance(t.From); t.Kind == api.TransitionSwitchover && to.Unread >= api.PrimaryLeaseTTL && from.Running() && !from.Stopping() {
			return "its instance manager is unreachable"
		}
		p.Recheck(plan.PollInterval)
		return ""
	}
	if left := election.NoticeTimeout - p.Snapshot.Now.Sub(t.StartedAt.Time); left > 0 {
		p.Recheck(left)
	} else if p.Snapshot.Lease.Free() {
		p.Recheck(plan.PollInterval)
	}
	return targetStalled(p, t)
}

// targetStalled returns why the target of a transition makes no progress although its server runs, or "". Its manager
// would keep renewing the lease.
func targetStalled(p *plan.Plan, t *api.PrimaryTransition) string {
	i, moved := p.Instance(t.To), t.Kind == api.TransitionSwitchover
	switch {
	case i == nil || i.Report == nil || i.Report.Server.State != protocol.ServerRunning:
		return ""
	case i.Report.MySQL == nil && i.Unread >= api.PrimaryLeaseTTL:
		return "mysqld does not respond to its instance manager"
	case i.Report.MySQL == nil:
		p.Recheck(api.PrimaryLeaseTTL - i.Unread)
		return ""
	case i.StorageProblem() != "" && (moved || election.Elect(p.Stored()).Winner != ""):
		// A failover waits for it, unless a trial election finds another winner.
		return i.StorageProblem()
	case !moved || !election.HandedOver(p.View, t) || i.Report.MySQL.Held().Contains(*p.Snapshot.Lease.Handoff):
		return ""
	}
	p.Recheck(plan.PollInterval)
	if r := i.Report.MySQL.Replication; r != nil && r.Connected || i.HeardSource(api.PrimaryLeaseTTL) || p.Snapshot.Now.Sub(t.StartedAt.Time) < api.PrimaryLeaseTTL {
		return ""
	}
	return fmt.Sprintf("it lost its connection to %s before it received all transactions", t.From)
}
