package election

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// anyKnownPeer reports whether the lease has expired, and a running instance whose confirmation its holder needs
// satisfies a condition.
func anyKnownPeer(view *plan.View, is func(*snapshot.Instance) bool) bool {
	l := view.Snapshot.Lease
	return l.Expired() && slices.ContainsFunc(view.Status.PrimaryKnows, func(name string) bool {
		i := view.Instance(name)
		return name != api.HolderInstance(l.Holder) && view.IsMember(name) && i.Running() && is(i)
	})
}

// holderStopped reports whether the holder of an expired lease is read-only, and stays so without any promise of the
// winner. A peer that it needs has no outstanding promise, and has seen a stored transition, so it gives no new one.
func holderStopped(view *plan.View) bool {
	t := view.Stored().Pending()
	if t == nil || t.To == api.HolderInstance(view.Snapshot.Lease.Holder) {
		return false
	}
	return anyKnownPeer(view, func(i *snapshot.Instance) bool {
		return i.Report.Role.Attempt == t.Attempt && !i.Report.Lease.Vouching
	})
}

// WinsOnceHolderStops reports whether an election without a winner would have one if the primary's unknown peers were
// eligible, and a known peer can show that the primary has stopped. That needs a transition in the status.
func WinsOnceHolderStops(view *plan.View) bool {
	someUnknown := slices.ContainsFunc(view.Status.InstanceNames, func(name string) bool { return UnknownPeer(view, name) })
	if !someUnknown || !anyKnownPeer(view, func(i *snapshot.Instance) bool { return !Partitioned(view, i) }) {
		return false
	}
	trial, status := *view, *view.Status
	trial.Status, status.PrimaryKnows = &status, nil
	return Elect(&trial).Winner != ""
}
