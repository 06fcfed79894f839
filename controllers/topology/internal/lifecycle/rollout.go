package lifecycle

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/health"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// restartOrder is what a person asks for now.
func restartOrder(p *plan.Plan) api.RestartOrder {
	return api.ParseRestart(p.Cluster.Annotations[api.AnnotationRestart])
}

// RestartPending tells that an instance has not been restarted yet as was asked for. Each Pod carries the order that there was
// when it was made: so each order is followed once, however often the operator starts anew in between.
func RestartPending(p *plan.Plan, i *snapshot.Instance) bool {
	o := restartOrder(p)
	return i != nil && i.Pod != nil && p.IsMember(i.Name) && o.Means(i.Name) && i.Pod.RestartOrder != o.Value
}

// restartsLeft are the instances that are still to be restarted: the replicas, and then the primary. One that is in trouble
// already comes first: nothing more is lost by it, and it may be back before the next one is taken.
func restartsLeft(p *plan.Plan) []string {
	left := slices.DeleteFunc(slices.Clone(p.Status.InstanceNames), func(name string) bool { return !RestartPending(p, p.Instance(name)) })
	turn := func(name string) int {
		message, _ := health.Problem(p.Instance(name))
		switch r := p.Standing(name).Replica(); {
		case name == p.Status.CurrentPrimary:
			return 2
		case message == "" && !r.Disconnected && !r.NeedsRestart && !r.Lagging:
			return 1
		}
		return 0
	}
	slices.SortStableFunc(left, func(a, b string) int { return turn(a) - turn(b) })
	return left
}

// restart deletes the Pod of the next instance that is to be restarted, when all others are well. The primary comes last,
// and where another can take the role it is a replica by then.
func restart(p *plan.Plan) {
	left, why := restartsLeft(p), ""
	if len(left) > 0 {
		why = restartNext(p, p.Instance(left[0]))
	}
	restartCondition(p, left, why)
}

// restartNext says what is waited for; empty when the Pod is being deleted.
func restartNext(p *plan.Plan, i *snapshot.Instance) string {
	if i.Stopping() {
		return ""
	}
	if why := restartBlocker(p, i.Name); why != "" {
		return why
	}
	if handsOver(p, i) {
		return p.Standing(i.Name).Handover()
	}
	p.Act(plan.Action{Kind: plan.DeletePod, Instance: i.Name, PodUID: i.Pod.UID, Why: "a person asked for a restart",
		Done: plan.OnDone(api.EventRestarting, "the Pod %s is deleted and made again: a restart was asked for%s", i.Name, p.Standing(i.Name).OutageWarning())})
	return ""
}

// handsOver tells that an instance gives its role to another before it is restarted.
func handsOver(p *plan.Plan, i *snapshot.Instance) bool {
	return i.Name == p.Status.CurrentPrimary && len(p.Status.InstanceNames) > 1 && p.SwitchoverOnDrain()
}

// restartBlocker says what keeps an instance from being restarted now; empty when nothing does.
func restartBlocker(p *plan.Plan, name string) string {
	for _, keeps := range []func(*plan.Plan, string) string{primaryChanges, sourceUnhealthy, cannotRecreate, validatingConfig, oneAtATime, anotherIsNotReady} {
		if why := keeps(p, name); why != "" {
			return why
		}
	}
	return ""
}

// anotherIsNotReady keeps two from being away at once, and the primary from being without acknowledgements. One that no restart
// mends is not waited for; one that does not start, or does not reach the primary, is: it may have been restarted into that.
func anotherIsNotReady(p *plan.Plan, name string) string {
	this, restarted := p.Instance(name), p.Standing(name).Replica()
	problem, _ := health.Problem(this)
	if restarted.Disconnected || problem != "" && !this.Running() {
		// It serves nobody, and the others may be waiting for their own restart.
		return ""
	}
	var away []string
	for _, other := range p.Status.InstanceNames {
		i, r := p.Instance(other), p.Standing(other).Replica()
		if other == name || other == p.Status.CurrentPrimary || covers(i, r, restarted) || awaitsNewSeries(p, i) {
			continue
		}
		if p.Discarding(other) || !outOfService(p, other) || r.Disconnected {
			away = append(away, other)
		}
	}
	if len(away) == 0 {
		return ""
	}
	return strings.Join(away, ", ") + " is not back yet"
}

// covers reports whether a replica serves reads and acknowledges commits, as far as the restarted instance does.
func covers(i *snapshot.Instance, r, restarted plan.Replica) bool {
	if !r.Following {
		return false
	}
	reads := i.Pod.Ready || r.Lagging && restarted.Lagging
	acks := r.Acknowledging || r.NeedsRestart && restarted.NeedsRestart
	return reads && acks
}

// awaitsNewSeries reports whether an instance cannot be cloned until the primary runs the MySQL series of the spec.
func awaitsNewSeries(p *plan.Plan, i *snapshot.Instance) bool {
	return i.DataGone() && OtherSeries(p, "") != ""
}

// restartCondition tells how far the order is.
func restartCondition(p *plan.Plan, left []string, why string) {
	const kind = api.ConditionRestartFollowed
	before := meta.FindStatusCondition(p.Status.Conditions, kind)
	unknown := slices.DeleteFunc(slices.Clone(restartOrder(p).Instances), p.IsMember)
	if restartOrder(p).Value == "" {
		p.RemoveCondition(kind)
		return
	}
	switch names := strings.Join(left, ", "); {
	case len(left) > 0 && why != "":
		text := fmt.Sprintf("to be restarted, one after the other: %s; waiting: %s", names, why)
		p.AddWait(text)
		p.SetCondition(kind, false, api.ReasonRestartWaits, text)
	case len(left) > 0:
		p.SetCondition(kind, true, api.ReasonRestarting, "to be restarted, one after the other: "+names)
	case len(unknown) > 0:
		p.SetCondition(kind, false, api.ReasonUnknownInstance, fmt.Sprintf("the annotation %s names %s, which is no instance: correct it", api.AnnotationRestart, strings.Join(unknown, ", ")))
	case before != nil && (before.Reason == api.ReasonRestarting || before.Reason == api.ReasonRestartWaits):
		p.SetCondition(kind, true, api.ReasonRestarted, "all that were to be restarted have a new Pod")
		p.Event(api.EventRestarted, "all that were to be restarted have a new Pod")
	default:
		p.SetCondition(kind, true, api.ReasonRestarted, "all that were to be restarted have a new Pod")
	}
}

// PrimaryRestartDue reports whether the primary is the next to be restarted, and only has to hand over first.
func PrimaryRestartDue(p *plan.Plan) bool {
	left := restartsLeft(p)
	return len(left) > 0 && left[0] == p.Status.CurrentPrimary && handsOver(p, p.Primary()) && restartBlocker(p, left[0]) == ""
}
