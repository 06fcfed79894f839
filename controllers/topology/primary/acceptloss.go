package primary

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/transition"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/requests"
)

// lossAccepted handles the accept-loss annotation, which names an instance and the transactions that may be lost. It
// lifts only the election's loss limits: the old primary must be unable to write, and the loss, as far as reachable
// instances show, must not exceed the accepted set.
func lossAccepted(p *plan.Plan) bool {
	text, there := p.Cluster.Annotations[api.AnnotationAcceptLoss]
	if !there || p.Status.CurrentPrimary == "" {
		return false
	}
	to, accepted, problem := ReadAcceptance(p, text)
	v := failover.Evidence(p, p.Primary())
	if problem == "" {
		problem = noLossReason(p, v)
	}
	switch {
	case problem != "":
	case unsettled(p, v) != "":
		return false
	case !p.Snapshot.Lease.Free():
		failover.MarkFailing(p)
		p.SetOutcome(api.PhaseFailingOver, api.ReasonLeaseHeld, "%s will be promoted with an accepted loss; waiting until the lease of %s is released or expired", to, p.Snapshot.Lease.Holder)
		p.Recheck(p.Snapshot.Lease.Remaining())
		failover.StopPrimaryPod(p, v.Why)
		return true
	case !p.Snapshot.Fresh:
		p.Decision.Refresh = true
		return true
	default:
		if problem = acceptable(p, to, accepted); problem == "" && failover.PeersConfirmLease(p) {
			failover.StopBeforeElection(p, api.CauseAcceptedLoss, v.Why)
			return true
		}
	}
	return answer(p, text, to, accepted, problem)
}

// lossAcceptedWithoutStatus does the same when the status names no primary. The former primary and its peers are
// unknown, so other instances cannot prove that it has stopped: each instance must report that itself.
func lossAcceptedWithoutStatus(p *plan.Plan) bool {
	text, there := p.Cluster.Annotations[api.AnnotationAcceptLoss]
	if !there {
		return false
	}
	to, accepted, problem := ReadAcceptance(p, text)
	switch {
	case problem != "":
	case p.Snapshot.Lease.Free() && possibleWriter(p) != "" && failover.PeersConfirmLease(p):
		// Peer lease confirmations can keep it writable for as long as the partition lasts.
		problem = possibleWriter(p)
	case !p.Snapshot.Lease.Free() || failover.PeersConfirmLease(p):
		p.Block(api.ReasonLeaseHeld, "the status names no primary; %s will be promoted with an accepted loss; waiting until the lease is released, or has expired and no peer confirms it", to)
		p.Recheck(max(p.Snapshot.Lease.Remaining(), time.Second))
		return true
	case !p.Snapshot.Fresh:
		p.Decision.Refresh = true
		return true
	default:
		if problem = possibleWriter(p); problem == "" {
			problem = acceptable(p, to, accepted)
		}
	}
	return answer(p, text, to, accepted, problem)
}

// noLossReason returns why the primary's state leaves no loss to accept, or "" if there may be one.
func noLossReason(p *plan.Plan, v health.Verdict) string {
	switch {
	case p.Hibernated():
		return "the Cluster is hibernated"
	case v.State == health.Healthy && p.Pending() == nil:
		return fmt.Sprintf("the primary is %s, so no data loss is necessary; request a switchover with kubectl cnmsql promote %s INSTANCE", p.Serving(), p.Cluster.Name)
	}
	return ""
}

// unsettled returns what must be resolved before an accepted loss is considered, or "".
func unsettled(p *plan.Plan, v health.Verdict) string {
	switch t := p.Pending(); {
	case v.State != health.Failed && (v.State != health.StorageFailed || health.TimeLeft(p.View) > 0):
		// It may be alive. It will either come back or be confirmed as failed.
		return plan.WithCause("the primary "+p.Status.CurrentPrimary+" is not known to have failed", v.Why)
	case t != nil && p.Snapshot.Lease.HeldBy(t.To):
		// The instance being promoted either finishes or is forced to release the lease.
		return t.To + " is being promoted"
	}
	return ""
}

// possibleWriter names an instance that is not known to be read-only or stopped, or returns "".
func possibleWriter(p *plan.Plan) string {
	for _, name := range p.Status.InstanceNames {
		switch i := p.Instance(name); {
		case i.Running() && i.Report.MySQL.Writable():
			return name + " is still writable; it becomes read-only within a minute; if it cannot reach the API server, fence it"
		case i.Running() && i.Report.Leads():
			return name + " still serves as the read-only primary; it steps down within a minute; if it cannot reach the API server, fence it"
		case i.Running():
		case i.Report == nil || i.Report.Server.State == protocol.ServerRunning || i.Report.Server.State == protocol.ServerStopping:
			return name + " is unreachable and may still be a writable primary; bring it back or, if its node is permanently down, delete its PVCs and then the node"
		}
	}
	return ""
}

// answer removes the annotation and, unless there is a problem, starts the promotion. It reports whether the promotion
// started.
func answer(p *plan.Plan, text, to string, accepted gtid.Set, problem string) bool {
	request := requests.Loss(text)
	if t := p.Pending(); t != nil && t.Cause == api.CauseAcceptedLoss && t.To == to && request.Followed(p.Status) {
		// An earlier pass started the promotion, and did not get to remove the annotation.
		ClearAcceptance(p, text)
		reportAccepted(p, to)
		return true
	}
	if problem != "" {
		RefuseLoss(p, text, problem)
		return false
	}
	ClearAcceptance(p, text)
	request.Record(p.Status)
	promoteWithLoss(p, to, accepted)
	return true
}

// RefuseLoss removes the accept-loss annotation with this value, and emits an event with the reason.
func RefuseLoss(p *plan.Plan, text, why string) {
	ClearAcceptance(p, text)
	p.Warn(api.EventAcceptLossRefused, "the annotation %s=%s was refused: %s", api.AnnotationAcceptLoss, text, why)
}

// ClearAcceptance removes the accept-loss annotation with this value.
func ClearAcceptance(p *plan.Plan, text string) {
	p.ClearAcceptLoss = &plan.Action{Kind: plan.ClearAcceptLoss, Instance: p.Cluster.Name, Value: text, Why: "the request was handled"}
}

// ReadAcceptance parses "<instance>=<GTID set>".
func ReadAcceptance(p *plan.Plan, text string) (to string, accepted gtid.Set, problem string) {
	_, loss, ok := strings.Cut(text, "=")
	request := requests.Loss(text)
	to = request.Instance
	if !ok {
		return to, accepted, "the value must be <instance>=<GTID set>; use an empty set to accept no loss"
	}
	if problem = cmp.Or(election.NoInstance(p.View, to), request.Refusal(p.Cluster)); problem != "" {
		return to, accepted, problem
	}
	accepted, err := p.Snapshot.Timeline.Parse(loss)
	if err != nil {
		return to, accepted, err.Error()
	}
	return to, accepted, ""
}

// acceptable returns why an instance cannot be promoted despite the accepted loss.
func acceptable(p *plan.Plan, to string, accepted gtid.Set) string {
	l, problem := election.LossOf(p.View, to)
	if beyond := l.Lost.Minus(accepted); problem == "" && !beyond.IsEmpty() {
		return fmt.Sprintf("the loss would exceed the accepted set by %s; the full loss is %s", beyond, l.Lost)
	}
	return problem
}

// promoteWithLoss writes the transition. Instances that hold more are marked as diverged, so that nothing waits for
// them and their data is kept. The chosen instance is authoritative from now on.
func promoteWithLoss(p *plan.Plan, to string, accepted gtid.Set) {
	if p.Status.CurrentPrimary != "" {
		failover.MarkFailing(p)
	}
	p.Status.Divergence = slices.DeleteFunc(p.Status.Divergence, func(d api.Divergence) bool { return d.Instance == to })
	for _, h := range durability.Holders(p.View, to) {
		p.MarkDiverged(h.Instance, to, h.More)
	}
	p.SetDivergence(p.Status.Divergence)
	p.LowerFloor(p.Instance(to).Report.MySQL.Held())
	transition.StartFailover(p, api.CauseAcceptedLoss, to, "a loss was accepted")
	p.Warn(api.EventLossAccepted, "%s is being promoted as requested; accepted loss: %s", to, cmp.Or(accepted.String(), "none"))
	reportAccepted(p, to)
}

func reportAccepted(p *plan.Plan, to string) {
	p.SetOutcome(api.PhaseFailingOver, api.ReasonFailingOver, "%s is being promoted with an accepted loss", to)
}

// unrestorable returns why no loss can be accepted while the status names no primary, or "".
func unrestorable(p *plan.Plan) string {
	switch {
	case p.Pending() != nil:
		return p.Pending().To + " is being promoted"
	case !Inherit(p):
		return nothingInherited
	}
	return possibleWriter(p)
}

// LossOf returns what promoting an instance would lose, or why accept-loss would be refused now. It does not check the
// lease: the operator waits until that is free, and then checks again.
func LossOf(p *plan.Plan, to string) (l durability.Loss, problem string) {
	if p.Status.CurrentPrimary == "" {
		problem = unrestorable(p)
	} else {
		v := failover.Evidence(p, p.Primary())
		problem = cmp.Or(noLossReason(p, v), unsettled(p, v))
	}
	if problem = cmp.Or(problem, election.NoInstance(p.View, to)); problem != "" {
		return l, problem
	}
	return election.LossOf(p.View, to)
}
