package health

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
)

// LiveNodes returns the nodes on which an instance's server may be running: the Pod was not seen to stop, and the node
// is not known to be deleted. known is false if none of its Pods was recorded.
func LiveNodes(view *plan.View, instance string) (nodes []string, known bool) {
	for _, e := range view.Status.Placements {
		if e.Instance != instance {
			continue
		}
		known = true
		if !e.Stopped && !slices.Contains(view.Snapshot.DeletedNodes, e.Node) {
			nodes = append(nodes, e.Node)
		}
	}
	return nodes, known
}

// HolderNode returns the node of the Pod that holds the lease, or "" if that is unknown.
func HolderNode(view *plan.View) string {
	for _, e := range view.Status.Placements {
		if api.LeaseHolder(e.Instance, e.PodUID) == view.Snapshot.Lease.Holder {
			return e.Node
		}
	}
	return ""
}

// HolderNodeDeleted reports whether the holder of an expired lease was on a node that has been deleted, and nothing
// shows that it still runs.
func HolderNodeDeleted(view *plan.View) bool {
	l := view.Snapshot.Lease
	i := view.InstanceOrEmpty(api.HolderInstance(l.Holder))
	answers := i.Report != nil && api.LeaseHolder(i.Name, i.Report.PodUID) == l.Holder
	return l.Expired() && slices.Contains(view.Snapshot.DeletedNodes, HolderNode(view)) && !answers && HeardBy(view, i.Name) == ""
}

// ExclusionNote explains that a failover depends on a replica that is down, to append to a message. It is empty if none
// does.
func ExclusionNote(view *plan.View, name string) string {
	if !view.Status.Down(name) || !view.SemiSync() || durability.Alone(view) {
		return ""
	}
	matters := durability.Required(view) || view.Cluster.FencesByAcknowledgements()
	counted := slices.DeleteFunc(slices.Clone(view.Status.DownInstances), view.Status.Excluded)
	nodes, _ := LiveNodes(view, name)
	if !matters || len(counted) < durability.AckCount(view) || len(nodes) == 0 || view.Status.Excluded(name) || view.Status.NonAcker(name).Fault != "" {
		return ""
	}
	const note = " (it may have acknowledged commits, so a failover may wait for it"
	if view.InstanceOrEmpty(name).Report != nil {
		return note + ")" // its machine runs
	}
	return note + "; if its machine is off for good, run kubectl delete node " + nodes[0] + ")"
}
