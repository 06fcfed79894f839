package lifecycle

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/volumes/claims"
)

// restartOrder is the user's current restart request.
func restartOrder(p *plan.Plan) api.RestartOrder {
	return api.ParseRestart(p.Cluster.Annotations[api.AnnotationRestart])
}

// RestartPending reports whether an instance's Pod is to be recreated: the user has requested that, or it is due.
func RestartPending(p *plan.Plan, i *snapshot.Instance) bool {
	return restartRequested(p, i) || restartsForToken(p, i) || i != nil && i.Pod != nil && i.Pod.Due != "" && p.IsMember(i.Name)
}

// restartRequested reports whether a requested restart of an instance is outstanding. Each Pod carries the request that
// was current at its creation, so a request is followed once, even if the operator restarts.
func restartRequested(p *plan.Plan, i *snapshot.Instance) bool {
	o := restartOrder(p)
	return i != nil && i.Pod != nil && p.IsMember(i.Name) && o.Means(i.Name) && i.Pod.RestartOrder != o.Value
}

// restartsLeft lists the instances still to be restarted: replicas, then the primary. An instance that already has a
// problem comes first: restarting it costs nothing, and it may be back before the next one goes down.
func restartsLeft(p *plan.Plan) []string {
	left := slices.DeleteFunc(slices.Clone(p.Status.InstanceNames), func(name string) bool { return !RestartPending(p, p.Instance(name)) })
	turn := func(name string) int {
		message, _ := health.Problem(p.Instance(name))
		switch r := p.Standing(name).Replica(); {
		case onLostNode(p, name):
			return 3
		case r.Outside || needsDiskSpace(p, name) || servesNoWrites(p, name):
			return 0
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

// restart deletes the next Pod to be restarted once all others are healthy. The primary comes last, after a switchover
// if one is possible.
func restart(p *plan.Plan) {
	left, why := restartsLeft(p), ""
	if len(left) > 0 {
		why = restartNext(p, p.Instance(left[0]))
	}
	requested := slices.DeleteFunc(slices.Clone(left), func(name string) bool { return !restartRequested(p, p.Instance(name)) })
	if len(requested) == 0 && why != "" {
		p.AddWait(fmt.Sprintf("the restart of %s is waiting: %s", left[0], why))
	}
	restartCondition(p, requested, why)
}

// restartNext returns what the restart waits for; empty when the Pod is being deleted.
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
	cause := cmp.Or(i.Pod.Due, "a restart was requested")
	if tokenInvalid(i) {
		cause = tokenCause
	}
	p.Act(plan.Action{Kind: plan.DeletePod, Instance: i.Name, PodUID: i.Pod.UID, Why: cause,
		Done: plan.OnDone(api.EventRestarting, "recreating Pod %s: %s%s", i.Name, cause, p.Standing(i.Name).OutageWarning())})
	return ""
}

// handsOver reports whether an instance switches over before it is restarted.
func handsOver(p *plan.Plan, i *snapshot.Instance) bool {
	if i.Name != p.Status.CurrentPrimary || len(p.Status.InstanceNames) == 1 {
		return false
	}
	if p.Standing(i.Name).Replica().Outside || p.Judge.Primary().Resigns || servesNoWrites(p, i.Name) || tokenInvalid(i) {
		return false
	}
	if UpdatesPrimary(p) {
		return !p.Cluster.RestartsInPlace(i.Name)
	}
	return p.SwitchoverOnDrain()
}

// restartBlocker returns what blocks an instance's restart; empty when nothing does.
func restartBlocker(p *plan.Plan, name string) string {
	if why := claims.Deleted(p.KeptClaims(name)); why != "" {
		return why
	}
	if p.Cluster.RestartsAll() && p.Cluster.RecreateStep(name) != nil {
		return cmp.Or(restartAllBlocker(p), "all instances restart together")
	}
	checks := []func(*plan.Plan, string) string{primaryChanges, sourceUnhealthy, cannotRecreate, validatingConfig, oneAtATime, anotherIsNotReady, neededForMajority}
	if t := p.Pending(); p.Standing(name).Replica().Outside && (t == nil || t.To != name) {
		// The restart may be what the group is waiting for.
		checks = []func(*plan.Plan, string) string{cannotRecreate, validatingConfig, oneAtATime}
	} else if servesNoWrites(p, name) {
		checks = []func(*plan.Plan, string) string{primaryChanges, cannotRecreate, validatingConfig, oneAtATime}
	} else if needsDiskSpace(p, name) {
		checks = []func(*plan.Plan, string) string{primaryChanges, cannotRecreate, validatingConfig, oneAtATime, cannotStayStopped, neededForMajority}
	}
	for _, keeps := range checks {
		if why := keeps(p, name); why != "" {
			return why
		}
	}
	return ""
}

// servesNoWrites reports whether the user wants to restart an instance that hangs, or an only instance that is unhealthy.
// Waiting for a healthy primary could take forever then.
func servesNoWrites(p *plan.Plan, name string) bool {
	i := p.Instance(name)
	if !restartRequested(p, i) || p.Fenced(name) {
		return false
	}
	return i.Report.Hung() || len(p.Status.InstanceNames) == 1 && name == p.Status.CurrentPrimary && i.Joined() && !i.Running()
}

// anotherIsNotReady prevents two instances from being down at once, and the primary from losing its acknowledgements.
// It ignores faults that no restart fixes. It does wait for an instance that cannot start or reach the primary, because
// the restart may be the cause.
func anotherIsNotReady(p *plan.Plan, name string) string {
	this, restarted := p.Instance(name), p.Standing(name).Replica()
	problem, _ := health.Problem(this)
	if restarted.Disconnected || problem != "" && !this.Running() {
		// It serves no clients, and the others may be waiting for their own restart.
		return ""
	}
	var away []string
	for _, other := range p.Status.InstanceNames {
		i, r := p.Instance(other), p.Standing(other).Replica()
		if other == name || other == p.Status.CurrentPrimary || covers(i, this, r, restarted) || awaitsNewSeries(p, other) || notAwaited(p, other, name) {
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
func covers(i, this *snapshot.Instance, r, restarted plan.Replica) bool {
	if !r.Following {
		return false
	}
	reads := i.Pod.Ready || r.Lagging && restarted.Lagging || this.Pod.TroubleReason == api.ReasonSidecarNotReady
	acks := r.Acknowledging || r.NeedsRestart && restarted.NeedsRestart
	return reads && acks
}

// awaitsNewSeries reports whether an instance cannot be cloned until the primary runs the MySQL series of the spec.
func awaitsNewSeries(p *plan.Plan, name string) bool {
	return p.Instance(name).DataGone() && OtherSeries(p, name) != ""
}

// restartCondition reports the progress of the restart request.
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
		text := fmt.Sprintf("to be restarted, one at a time: %s; waiting: %s", names, why)
		p.AddWait(text)
		p.SetCondition(kind, false, api.ReasonRestartWaits, text)
	case len(left) > 0:
		p.SetCondition(kind, true, api.ReasonRestarting, "to be restarted, one at a time: "+names)
	case len(unknown) > 0 && !slices.ContainsFunc(unknown, func(name string) bool { return !wasRemoved(p, name) }):
		// The annotation outlasts its request.
		p.SetCondition(kind, true, api.ReasonRestarted, "nothing is left to restart; a scale-down has removed "+strings.Join(unknown, ", "))
	case len(unknown) > 0:
		p.SetCondition(kind, false, api.ReasonUnknownInstance, fmt.Sprintf("the annotation %s names %s, which is not an instance of this Cluster: correct the annotation", api.AnnotationRestart, strings.Join(unknown, ", ")))
	case before != nil && (before.Reason == api.ReasonRestarting || before.Reason == api.ReasonRestartWaits):
		p.SetCondition(kind, true, api.ReasonRestarted, "all requested instances have a new Pod")
		p.Event(api.EventRestarted, "all requested instances have a new Pod")
	default:
		p.SetCondition(kind, true, api.ReasonRestarted, "all requested instances have a new Pod")
	}
}

// wasRemoved reports whether a scale-down has removed an instance that is no member, in this pass or before.
func wasRemoved(p *plan.Plan, name string) bool {
	return slices.Contains(p.Cluster.Status.InstanceNames, name) || objects.Removed(p.Cluster, name)
}

// PrimaryRestartDue reports whether the primary is the next to be restarted, and only has to hand over first.
func PrimaryRestartDue(p *plan.Plan) bool {
	left := restartsLeft(p)
	return len(left) > 0 && left[0] == p.Status.CurrentPrimary && handsOver(p, p.Primary()) && restartBlocker(p, left[0]) == ""
}

// HandoverCause is why the primary must switch over now, for a restart or for other volumes; empty if it need not.
func HandoverCause(p *plan.Plan) string {
	switch {
	case PrimaryRestartDue(p):
		return "the primary needs a restart"
	case MovesPrimary(p):
		return "the primary's volumes are being replaced"
	}
	return ""
}
