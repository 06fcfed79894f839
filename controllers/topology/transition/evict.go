package transition

import (
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// Evictable reports whether deleting an instance's Pod is the way to free the primary lease. A recreated Pod does not hold
// the lease, and one that is stopping or fenced releases it by itself.
func Evictable(view *plan.View, i *snapshot.Instance) bool {
	return i != nil && i.Pod != nil && !i.Stopping() && !view.Fenced(i.Name) && view.Snapshot.Lease.Holder == api.LeaseHolder(i.Name, i.Pod.UID)
}

// EvictHolder deletes the Pod of an Evictable instance, whose manager then steps down or kills its server. It reports
// whether the Pod will be deleted: one that keeps a deleted PVC stays. Callers still wait until the lease is free.
func EvictHolder(p *plan.Plan, i *snapshot.Instance, why string) bool {
	if !Evictable(p.View, i) {
		return false
	}
	p.Act(plan.Action{Kind: plan.DeletePod, Instance: i.Name, PodUID: i.Pod.UID, Why: why})
	return len(p.KeptClaims(i.Name)) == 0
}

// FreeLease releases the primary lease for a holder that cannot, before the status is written, and reports whether it
// does. If the lease has not expired yet, that is all the decision does: the next one starts from the free lease.
func FreeLease(p *plan.Plan) bool {
	switch a := leaseRelease(p); {
	case a == nil:
		return false
	case p.Snapshot.Lease.Free():
		p.Decision.First = append(p.Decision.First, *a)
	default:
		p.Decision.First, p.Decision.FirstOnly = []plan.Action{*a}, true
	}
	return true
}

// leaseRelease returns the release for a manager whose container has exited, and its server with it, or nil. The next
// manager in the same Pod has another boot ID, and writes that to the lease before it makes the server writable.
//
// The exit is the kubelet's claim. A container runtime that has lost track of a container may report it as exited while
// it runs, so neither the operator nor a replica may be able to reach the instance. If the next container is already
// running, it needs no help.
//
// It also releases a lease that its holder has surrendered. That is the holder's own release, written by the operator.
func leaseRelease(p *plan.Plan) *plan.Action {
	l := p.Snapshot.Lease
	if l.Surrendered {
		instance, podUID, _ := strings.Cut(l.Holder, "/")
		return &plan.Action{Kind: plan.FreeLease, Instance: instance, PodUID: podUID, Boot: l.Boot, Why: "its holder has stepped down and cannot release it"}
	}
	i := p.Instance(api.HolderInstance(l.Holder))
	if i == nil || i.Pod == nil || l.Holder != api.LeaseHolder(i.Name, i.Pod.UID) || l.Kept || !slices.Contains(i.Pod.EndedBoots, l.Boot) {
		return nil
	}
	if i.Pod.Running || !i.Unreachable() || health.HeardBy(p.View, i.Name) != "" {
		return nil
	}
	return &plan.Action{Kind: plan.FreeLease, Instance: i.Name, PodUID: i.Pod.UID, Boot: l.Boot, Why: "the container that held it has exited"}
}
