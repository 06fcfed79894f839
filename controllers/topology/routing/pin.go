package routing

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/transition"
	"cnmsql.co/operator/internal/protocol/pace"
)

// kube-proxy applies one change at once, and the next only after its sync period. So the first change that it sees in a
// change of primary must be the one that clients wait for: -rw is pinned to the new primary, and then the labels move
// (ADR 12).

// pinLead is the head start of the pin's EndpointSlice over those that the labels change.
const pinLead = 250 * time.Millisecond

// labelsWait reports whether label changes wait for the pin, and schedules the pin when it is due.
func labelsWait(p *plan.Plan, labels []plan.Action) bool {
	if p.Snapshot.Pin == nil || p.Status.EstablishedAt == nil || len(labels) == 0 {
		return false
	}
	if slices.ContainsFunc(labels, func(a plan.Action) bool { return mustLeaveNow(p, a.Instance) }) {
		return false
	}
	if labels[len(labels)-1].Role == api.RolePrimary {
		return pinPrimary(p)
	}
	waits := awaitsPromotion(p)
	if waits && storedPrimary(p) && formerPrimaryRouted(p) {
		transition.YieldToLabels(p)
	}
	return waits
}

// formerPrimaryRouted reports whether -rw still selects the instance that the stored transition has replaced. That instance
// admits clients soon after the transition is removed, so its label must go first.
func formerPrimaryRouted(p *plan.Plan) bool {
	stored := &p.Cluster.Status
	t := stored.PrimaryTransition
	if t == nil || t.From == stored.CurrentPrimary {
		return false
	}
	pod := p.InstanceOrEmpty(t.From).Pod
	return pod != nil && pod.Role == api.RolePrimary && pod.Routable
}

// mustLeaveNow reports whether clients still reach an instance whose data they must not read.
func mustLeaveNow(p *plan.Plan, name string) bool {
	return p.Instance(name).Pod.Routable && (p.Diverged(name) || p.Fenced(name) || p.Discarding(name))
}

// pinPrimary pins the rw Services to a primary that is due its label, and reports whether the pin still needs its head start.
func pinPrimary(p *plan.Plan) bool {
	i, last := p.Primary(), p.Snapshot.Pin
	generation := p.Status.CurrentPrimaryGeneration
	formerPinned := last.Instance != "" && last.Instance != i.Name // labels would not override that
	switch {
	case (!i.Pod.Routable || !i.Pod.Ready) && !formerPinned:
		return false // a pin would not route to it
	case last.Generation != generation:
		pin := []plan.Action{{Kind: plan.PinServices, Instance: i.Name, Generation: generation}}
		if !routeEarly(p, pin) {
			p.Decision.Actions = slices.Concat(pin, p.Decision.Actions)
		}
		p.Recheck(pinLead)
	case !within(p, &metav1.MicroTime{Time: last.At}, pinLead):
		return false
	}
	if storedPrimary(p) {
		transition.YieldToLabels(p)
	}
	return true
}

// awaitsPromotion reports whether a change of primary has only just begun, or its target is about to be writable.
func awaitsPromotion(p *plan.Plan) bool {
	switch i := p.Primary(); {
	case p.PrimaryUnlabeled():
		// The first time is the operator's own, whereas the second may be the instance's.
		return within(p, p.Status.TargetPrimaryTimestamp, pace.RoutesHold) || within(p, p.Status.CurrentPrimaryTimestamp, pace.RoutesHold)
	case i == nil || i.Pod == nil || i.Pod.Role != api.RolePrimary || !i.Pod.Ready || i.Pod.Terminating:
		return false // its endpoints have already changed
	case p.Pending() != nil:
		return within(p, &p.Pending().StartedAt, pace.RoutesHold)
	case i.Running() && !i.Report.MySQL.Offline:
		return false // it has failed, but would admit clients
	}
	return within(p, p.Status.PrimaryFailingSince, pace.RoutesHold)
}

// within reports whether a period is still running, and schedules a pass for its end. It may have begun by another clock.
func within(p *plan.Plan, began *metav1.MicroTime, period time.Duration) bool {
	if began == nil {
		return false
	}
	left := period - p.Snapshot.Now.Sub(began.Time).Abs()
	if left > 0 {
		p.Recheck(left)
	}
	return left > 0
}
