package group

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// electionTime is how long the group may take to notice a lost primary and elect another.
const electionTime = 10 * time.Second

// route returns the role and routable labels that an instance should have.
func route(p *plan.Plan, i *snapshot.Instance) (role string, routable bool) {
	isPrimary := i.Name == p.Status.CurrentPrimary
	switch {
	case isPrimary && (p.Fenced(i.Name) || failure(p.View, i) != ""):
		// Remove the labels at once, so that kube-proxy is ready for the next change when the group has elected.
		return "", false
	case isPrimary:
		return routePrimary(p, i)
	case departure(p.View, i.Name) != "" || excluded(p.View, i.Name) || outside(p.View, i.Name) || i.Running() && !seenBy(i).Serves():
		return withoutPrimaryRole(i), false
	case !i.Running() && i.Pod.Role == api.RolePrimary:
		return "", false
	case !i.Running():
		// Its readiness keeps clients away if it is gone.
		return i.Pod.Role, i.Pod.Routable
	case seenBy(i).Primary() == i.Name || awaitsPrimaryLabel(p):
		return withoutPrimaryRole(i), i.Pod.Routable
	}
	return api.RoleReplica, !i.Report.MySQL.Offline
}

// routePrimary routes a primary that is not known to have failed.
func routePrimary(p *plan.Plan, i *snapshot.Instance) (role string, routable bool) {
	switch t := p.Pending(); {
	case t != nil && t.Kind == api.TransitionSwitchover, i.Running() && seenBy(i).Primary() != i.Name:
		// It still serves reads, so -r need not change (ADR 12).
		return withoutPrimaryRole(i), i.Pod.Routable
	case t == nil && Agreed(p.View) != nil:
		return api.RolePrimary, true
	}
	return i.Pod.Role, i.Pod.Routable
}

func withoutPrimaryRole(i *snapshot.Instance) string {
	if i.Pod.Role == api.RolePrimary {
		return ""
	}
	return i.Pod.Role
}

// awaitsPrimaryLabel reports whether a new primary is about to be labeled. No secondary is added to a Service
// meanwhile: kube-proxy applies one change per second, and clients wait for the primary's.
func awaitsPrimaryLabel(p *plan.Plan) bool {
	if i := p.Primary(); p.Pending() == nil && i != nil && i.Pod != nil && i.Pod.Role == api.RolePrimary && p.Status.PrimaryFailingSince == nil {
		return false
	}
	began := []*metav1.MicroTime{p.Status.PrimaryFailingSince, p.Status.CurrentPrimaryTimestamp}
	if t := p.Pending(); t != nil {
		began = append(began, &t.StartedAt)
	}
	for _, at := range began {
		if at != nil && !at.After(p.Snapshot.Now) && !elapsed(p, at.Time, electionTime) {
			return true
		}
	}
	return false
}

// elapsed reports whether a timeout has passed since a time, and otherwise schedules the next decision.
func elapsed(p *plan.Plan, since time.Time, timeout time.Duration) bool {
	left := timeout - p.Snapshot.Now.Sub(since)
	if left > 0 {
		p.Recheck(left)
	}
	return left <= 0
}
