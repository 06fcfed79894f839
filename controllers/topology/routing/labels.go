// Package routing decides which instances the -rw, -ro and -r Services route to. It plans the role labels of the Pods,
// and pins -rw to a new primary. The reconciler of the Services applies the pin.
package routing

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// UpdateLabels keeps the role labels in sync with the instances' reports. Labels are removed before one is added, so
// that two Pods never have the primary label at once.
//
// A request from an earlier generation to label another Pod may still be in flight, although its sender has given up.
// So every other Pod first gets the current generation, which makes that request fail.
func UpdateLabels(p *plan.Plan) {
	var take, bar, give []plan.Action
	for _, i := range p.Snapshot.Instances {
		if i.Pod == nil {
			continue
		}
		role, routable := p.Standing(i.Name).Route()
		a := plan.Action{
			Kind: plan.LabelPod, Instance: i.Name, PodUID: i.Pod.UID, Role: role, Routable: routable,
			NeverPromote: p.Cluster.Spec.NeverPromotes(i.Name),
			Generation:   p.Status.CurrentPrimaryGeneration, Seen: i.Pod.RoleGeneration,
		}
		switch changed := role != i.Pod.Role || routable != i.Pod.Routable; {
		case changed && role == api.RolePrimary:
			give = append(give, a)
		case changed || a.NeverPromote != i.Pod.NeverPromote && role != api.RolePrimary:
			take = append(take, a)
		case a.Seen < a.Generation && i.Name != p.Status.CurrentPrimary:
			bar = append(bar, a)
		}
	}
	if len(give) == 0 && !p.PrimaryUnlabeled() {
		bar = nil
	}
	labels := slices.Concat(take, bar, give)
	if labelsWait(p, labels) {
		return
	}
	if urgent := len(give) > 0 || formerPrimaryRouted(p); urgent && routeEarly(p, labels) {
		return
	}
	// Labels go first, so that no failed action keeps clients from the right server.
	p.Decision.Actions = slices.Concat(labels, p.Decision.Actions)
}

// routeEarly schedules the pin or the label changes before the status write, because clients wait for them.
// That is safe only if the stored status already names this primary. It reports whether it scheduled them.
func routeEarly(p *plan.Plan, labels []plan.Action) bool {
	if !storedPrimary(p) {
		return false
	}
	p.Decision.First = labels
	return true
}

// storedPrimary reports whether the primary of this decision is the one in the status as it was read.
func storedPrimary(p *plan.Plan) bool {
	read := &p.Cluster.Status
	if read.PendingTransition() != nil {
		// Its target may record its promotion before a decision that aborts the transition is stored.
		return false
	}
	return p.Pending() == nil && read.CurrentPrimary == p.Status.CurrentPrimary && read.CurrentPrimaryGeneration == p.Status.CurrentPrimaryGeneration
}
