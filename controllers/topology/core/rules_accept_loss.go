package core

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/protocol"
)

// lossAccepted follows a person who named an instance and what may be lost by promoting it. That lifts the bounds
// of an election and nothing of the rest: the old primary cannot write any more, and what is lost is no more than was
// said, as far as anybody who answers knows.
func (p *pass) lossAccepted() bool {
	text, there := p.c.Annotations[api.AnnotationAcceptLoss]
	if !there || p.st.CurrentPrimary == "" {
		return false
	}
	to, accepted, problem := p.readAcceptance(text)
	v := p.evidence(p.primary())
	if problem == "" {
		problem = p.needless(v)
	}
	switch {
	case problem != "":
	case p.unsettled(v) != "":
		return false
	case !p.s.Lease.Free():
		p.failingSinceNow()
		p.outcome(api.PhaseFailingOver, api.ReasonLeaseHeld, "%s is to be promoted with an accepted loss; waiting until the lease of %s is released or expired", to, p.s.Lease.Holder)
		p.recheck(p.s.Lease.Remaining())
		p.stopPrimaryPod(v.why)
		return true
	case !p.s.Fresh:
		p.d.Refresh = true
		return true
	default:
		if problem = p.acceptable(to, accepted); problem == "" && p.vouched() {
			p.recall(api.CauseAcceptedLoss, v.why)
			return true
		}
	}
	return p.answer(text, to, accepted, problem)
}

// lossAcceptedWithoutStatus does the same where the status names no primary. Nothing tells who was the primary, or whom it knew, so
// the word of the others does not show that it has stopped: each instance must say that of itself.
func (p *pass) lossAcceptedWithoutStatus() bool {
	text, there := p.c.Annotations[api.AnnotationAcceptLoss]
	if !there {
		return false
	}
	to, accepted, problem := p.readAcceptance(text)
	switch {
	case problem != "":
	case p.s.Lease.Free() && p.whoMayWrite() != "" && p.vouched():
		// It may go on by the word of the others for as long as it is cut off.
		problem = p.whoMayWrite()
	case !p.s.Lease.Free() || p.vouched():
		p.block(api.ReasonLeaseHeld, "the status names no primary; %s is to be promoted with an accepted loss; waiting until the lease is released, or has expired and nobody vouches for its holder", to)
		p.recheck(max(p.s.Lease.Remaining(), time.Second))
		return true
	case !p.s.Fresh:
		p.d.Refresh = true
		return true
	default:
		if problem = p.whoMayWrite(); problem == "" {
			problem = p.acceptable(to, accepted)
		}
	}
	return p.answer(text, to, accepted, problem)
}

// needless says why there is no loss to accept, as it stands with the primary; empty when there may be.
func (p *pass) needless(v verdict) string {
	switch {
	case p.asleep():
		return "the Cluster is hibernated"
	case v.state == healthy && p.pending() == nil:
		return fmt.Sprintf("the primary is writable, so that nothing need be lost; kubectl cnmsql promote %s INSTANCE asks for a switchover", p.c.Name)
	}
	return ""
}

// unsettled says what has to end, one way or the other, before an accepted loss is looked at; empty for nothing.
func (p *pass) unsettled(v verdict) string {
	switch t := p.pending(); {
	case v.state != failing && (v.state != stuck || p.patience() > 0):
		// It may be alive. It will come back, or be known to have failed.
		return joinWhy("the primary "+p.st.CurrentPrimary+" is not known to have failed", v.why)
	case t != nil && p.s.Lease.HeldBy(t.To):
		// Whoever takes the role finishes, or is made to give the lease back.
		return t.To + " is taking the role"
	}
	return ""
}

// whoMayWrite names an instance that does not show that its server takes no writes; empty when all do.
func (p *pass) whoMayWrite() string {
	for _, name := range p.st.InstanceNames {
		switch i := p.s.instance(name); {
		case i.running() && i.Report.MySQL.Writable():
			return name + " is still writable; it closes by itself within a minute, or once it is fenced where it does not reach the API server"
		case i.running():
		case i.Report == nil || i.Report.Server.State == protocol.ServerRunning || i.Report.Server.State == protocol.ServerStopping:
			return name + " does not answer, and may be a primary that still writes: bring it back; or, if its machine is off for good, delete its volume claims and then its node"
		}
	}
	return ""
}

// answer has the annotation removed, and follows it unless there is a problem. It reports whether it was followed.
func (p *pass) answer(text, to string, accepted gtid.Set, problem string) bool {
	if problem != "" {
		p.refuseLoss(text, problem)
		return false
	}
	p.answered(text)
	p.promoteWithLoss(to, accepted)
	return true
}

func (p *pass) refuseLoss(text, why string) {
	p.answered(text)
	p.warn(api.EventAcceptLossRefused, "the annotation %s=%s is not followed: %s", api.AnnotationAcceptLoss, text, why)
}

func (p *pass) answered(text string) {
	p.clear = &Action{Kind: ClearAcceptLoss, Instance: p.c.Name, Value: text, Why: "it was answered"}
}

// acceptLoss is the command by which a person is shown a loss, and accepts it.
func (p *pass) acceptLoss(instance string) string {
	return "kubectl cnmsql accept-loss " + p.c.Name + " " + instance
}

// readAcceptance reads "<instance>=<GTID set>".
func (p *pass) readAcceptance(text string) (to string, accepted gtid.Set, problem string) {
	to, loss, ok := strings.Cut(text, "=")
	to = strings.TrimSpace(to)
	if !ok {
		return to, accepted, "it must be <instance>=<GTID set>; the set is empty if nothing may be lost"
	}
	if problem = p.noInstance(to); problem != "" {
		return to, accepted, problem
	}
	accepted, err := gtid.Parse(loss)
	if err != nil {
		return to, accepted, err.Error()
	}
	return to, accepted, ""
}

// acceptable says why an instance cannot be promoted even so.
func (p *pass) acceptable(to string, accepted gtid.Set) string {
	l, problem := p.loss(to)
	if beyond := l.Lost.Minus(accepted); problem == "" && !beyond.IsEmpty() {
		return fmt.Sprintf("more than was accepted would be lost: %s; all that would be lost is %s", beyond, l.Lost)
	}
	return problem
}

// promoteWithLoss writes the transition. Who holds more is marked as diverged, so that nobody waits for it and its
// data stay; the one that was chosen is the truth from now on.
func (p *pass) promoteWithLoss(to string, accepted gtid.Set) {
	if p.st.CurrentPrimary != "" {
		p.failingSinceNow()
	}
	p.st.Divergence = slices.DeleteFunc(p.st.Divergence, func(d api.Divergence) bool { return d.Instance == to })
	for _, h := range p.holders(to) {
		p.remark(h.Instance, to, h.More)
	}
	p.keepMarks(p.st.Divergence)
	p.start(api.TransitionFailover, api.CauseAcceptedLoss, to, "a loss was accepted")
	p.warn(api.EventLossAccepted, "%s is promoted as was asked for, with the loss that was accepted: %s", to, cmp.Or(accepted.String(), "none"))
	p.outcome(api.PhaseFailingOver, api.ReasonFailingOver, "%s is being promoted with a loss that was accepted", to)
}
