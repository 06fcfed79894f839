package primary

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/election"
	"cnmsql.co/operator/controllers/topology/internal/health"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/protocol"
)

// lossAccepted follows a person who named an instance and what may be lost by promoting it. That lifts the bounds
// of an election and nothing of the rest: the old primary cannot write any more, and what is lost is no more than was
// said, as far as anybody who answers knows.
func lossAccepted(p *plan.Plan) bool {
	text, there := p.Cluster.Annotations[api.AnnotationAcceptLoss]
	if !there || p.Status.CurrentPrimary == "" {
		return false
	}
	to, accepted, problem := readAcceptance(p, text)
	v := Evidence(p, p.Primary())
	if problem == "" {
		problem = needless(p, v)
	}
	switch {
	case problem != "":
	case unsettled(p, v) != "":
		return false
	case !p.Snapshot.Lease.Free():
		markFailing(p)
		p.SetOutcome(api.PhaseFailingOver, api.ReasonLeaseHeld, "%s will be promoted with an accepted loss; waiting until the lease of %s is released or expired", to, p.Snapshot.Lease.Holder)
		p.Recheck(p.Snapshot.Lease.Remaining())
		stopPrimaryPod(p, v.Why)
		return true
	case !p.Snapshot.Fresh:
		p.Decision.Refresh = true
		return true
	default:
		if problem = acceptable(p, to, accepted); problem == "" && PeersConfirmLease(p) {
			recall(p, api.CauseAcceptedLoss, v.Why)
			return true
		}
	}
	return answer(p, text, to, accepted, problem)
}

// lossAcceptedWithoutStatus does the same where the status names no primary. Nothing tells who was the primary, or whom it knew, so
// the word of the others does not show that it has stopped: each instance must say that of itself.
func lossAcceptedWithoutStatus(p *plan.Plan) bool {
	text, there := p.Cluster.Annotations[api.AnnotationAcceptLoss]
	if !there {
		return false
	}
	to, accepted, problem := readAcceptance(p, text)
	switch {
	case problem != "":
	case p.Snapshot.Lease.Free() && whoMayWrite(p) != "" && PeersConfirmLease(p):
		// It may go on by the word of the others for as long as it is cut off.
		problem = whoMayWrite(p)
	case !p.Snapshot.Lease.Free() || PeersConfirmLease(p):
		p.Block(api.ReasonLeaseHeld, "the status names no primary; %s will be promoted with an accepted loss; waiting until the lease is released, or has expired and no peer confirms it", to)
		p.Recheck(max(p.Snapshot.Lease.Remaining(), time.Second))
		return true
	case !p.Snapshot.Fresh:
		p.Decision.Refresh = true
		return true
	default:
		if problem = whoMayWrite(p); problem == "" {
			problem = acceptable(p, to, accepted)
		}
	}
	return answer(p, text, to, accepted, problem)
}

// needless says why there is no loss to accept, as it stands with the primary; empty when there may be.
func needless(p *plan.Plan, v health.Verdict) string {
	switch {
	case p.Hibernated():
		return "the Cluster is hibernated"
	case v.State == health.Healthy && p.Pending() == nil:
		return fmt.Sprintf("the primary is writable, so no data loss is necessary; request a switchover with kubectl cnmsql promote %s INSTANCE", p.Cluster.Name)
	}
	return ""
}

// unsettled says what has to end, one way or the other, before an accepted loss is looked at; empty for nothing.
func unsettled(p *plan.Plan, v health.Verdict) string {
	switch t := p.Pending(); {
	case v.State != health.Failed && (v.State != health.StorageFailed || health.TimeLeft(p.View) > 0):
		// It may be alive. It will come back, or be known to have failed.
		return plan.WithCause("the primary "+p.Status.CurrentPrimary+" is not known to have failed", v.Why)
	case t != nil && p.Snapshot.Lease.HeldBy(t.To):
		// Whoever takes the role finishes, or is made to give the lease back.
		return t.To + " is being promoted"
	}
	return ""
}

// whoMayWrite names an instance that does not show that its server takes no writes; empty when all do.
func whoMayWrite(p *plan.Plan) string {
	for _, name := range p.Status.InstanceNames {
		switch i := p.Instance(name); {
		case i.Running() && i.Report.MySQL.Writable():
			return name + " is still writable; it becomes read-only within a minute; if it cannot reach the API server, fence it"
		case i.Running():
		case i.Report == nil || i.Report.Server.State == protocol.ServerRunning || i.Report.Server.State == protocol.ServerStopping:
			return name + " is unreachable and may still be a writable primary; bring it back or, if its node is permanently down, delete its PVCs and then the node"
		}
	}
	return ""
}

// answer has the annotation removed, and follows it unless there is a problem. It reports whether it was followed.
func answer(p *plan.Plan, text, to string, accepted gtid.Set, problem string) bool {
	if problem != "" {
		refuseLoss(p, text, problem)
		return false
	}
	answered(p, text)
	promoteWithLoss(p, to, accepted)
	return true
}

func refuseLoss(p *plan.Plan, text, why string) {
	answered(p, text)
	p.Warn(api.EventAcceptLossRefused, "the annotation %s=%s was refused: %s", api.AnnotationAcceptLoss, text, why)
}

func answered(p *plan.Plan, text string) {
	p.ClearAcceptLoss = &plan.Action{Kind: plan.ClearAcceptLoss, Instance: p.Cluster.Name, Value: text, Why: "the request was handled"}
}

// readAcceptance reads "<instance>=<GTID set>".
func readAcceptance(p *plan.Plan, text string) (to string, accepted gtid.Set, problem string) {
	to, loss, ok := strings.Cut(text, "=")
	to = strings.TrimSpace(to)
	if !ok {
		return to, accepted, "the value must be <instance>=<GTID set>; use an empty set to accept no loss"
	}
	if problem = election.NoInstance(p.View, to); problem != "" {
		return to, accepted, problem
	}
	accepted, err := p.Snapshot.Timeline.Parse(loss)
	if err != nil {
		return to, accepted, err.Error()
	}
	return to, accepted, ""
}

// acceptable says why an instance cannot be promoted even so.
func acceptable(p *plan.Plan, to string, accepted gtid.Set) string {
	l, problem := election.LossOf(p.View, to)
	if beyond := l.Lost.Minus(accepted); problem == "" && !beyond.IsEmpty() {
		return fmt.Sprintf("the loss would exceed the accepted set by %s; the full loss is %s", beyond, l.Lost)
	}
	return problem
}

// promoteWithLoss writes the transition. Who holds more is marked as diverged, so that nobody waits for it and its
// data stay; the one that was chosen is the truth from now on.
func promoteWithLoss(p *plan.Plan, to string, accepted gtid.Set) {
	if p.Status.CurrentPrimary != "" {
		markFailing(p)
	}
	p.Status.Divergence = slices.DeleteFunc(p.Status.Divergence, func(d api.Divergence) bool { return d.Instance == to })
	for _, h := range election.Holders(p.View, to) {
		p.MarkDiverged(h.Instance, to, h.More)
	}
	p.SetDivergence(p.Status.Divergence)
	p.StartTransition(api.TransitionFailover, api.CauseAcceptedLoss, to, "a loss was accepted")
	p.Warn(api.EventLossAccepted, "%s is being promoted as requested; accepted loss: %s", to, cmp.Or(accepted.String(), "none"))
	p.SetOutcome(api.PhaseFailingOver, api.ReasonFailingOver, "%s is being promoted with an accepted loss", to)
}

// unrestorable says why no loss can be accepted for a status that names no primary; empty when one can.
func unrestorable(p *plan.Plan) string {
	switch {
	case p.Pending() != nil:
		return p.Pending().To + " is being promoted"
	case !inherit(p):
		return nothingInherited
	}
	return whoMayWrite(p)
}

// LossOf is what would be lost by promoting an instance, or why no accepted loss would be followed for it now. It does
// not check the lease: the operator waits until that is free, and then checks again.
func LossOf(p *plan.Plan, to string) (l election.Loss, problem string) {
	if p.Status.CurrentPrimary == "" {
		problem = unrestorable(p)
	} else {
		v := Evidence(p, p.Primary())
		problem = cmp.Or(needless(p, v), unsettled(p, v))
	}
	if problem = cmp.Or(problem, election.NoInstance(p.View, to)); problem != "" {
		return l, problem
	}
	return election.LossOf(p.View, to)
}
