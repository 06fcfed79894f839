package group

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// primaryUnconfirmed switches over from a primary that the group keeps and the operator cannot reach, if it has no label.
// It would never get one, because that needs its own report.
func primaryUnconfirmed(p *plan.Plan) bool {
	all := p.Names(func(i *snapshot.Instance) bool { return mayReplaceUnconfirmed(p.View, i) })
	since := p.Status.PrimaryFailingSince
	if len(all) == 0 || since == nil || !elapsed(p, since.Time, failureTimeout) {
		return false
	}
	to := firstDue(p, all)
	if to == "" {
		return false
	}
	why := "the operator cannot reach the group's primary " + seenBy(p.Instance(to)).Primary()
	p.SetOutcome(api.PhaseDegraded, api.ReasonPrimaryUnreachable, "%s, so -rw does not route to it", why)
	if !blockedByCooldown(p) {
		startSwitchover(p, api.CauseUnreachable, to, why)
	}
	return true
}

// mayReplaceUnconfirmed reports whether an instance follows such a primary, and would be confirmed in its place.
func mayReplaceUnconfirmed(view *plan.View, i *snapshot.Instance) bool {
	g := seenBy(i)
	elected := view.Instance(g.Primary())
	if !elected.Unreachable() || elected.Pod != nil && elected.Pod.Role == api.RolePrimary && elected.Pod.Routable {
		return false
	}
	agreeing := view.Names(func(k *snapshot.Instance) bool {
		return online(view, k) && seenBy(k).View == g.View && seenBy(k).Primary() == elected.Name
	})
	own := g.Member(i.Name)
	if own == nil || 2*len(agreeing) <= len(g.Members) || g.View.Incarnation() != lastView(view).Incarnation() || unsettled(g) != "" {
		return false
	}
	return i.Name != view.Status.CurrentPrimary && targetUnavailable(view, i.Name) == "" && i.Pod.Ready &&
		!slices.ContainsFunc(g.Members, func(m protocol.GroupMember) bool { return newer(*own, m) })
}
