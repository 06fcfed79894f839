package record

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// DownAfter is how long a replica must be out of service before the others stop waiting for it.
const DownAfter = time.Minute

// recordDown lists the replicas that have been down for DownAfter. A new Pod or a new operator does not end that. A
// Ready Pod does, because only the operator may be unable to reach it.
func recordDown(p *plan.Plan) {
	p.Status.DownInstances = p.Names(func(i *snapshot.Instance) bool {
		_, hadData := p.Status.GTIDExecutedByInstance[i.Name]
		switch {
		case !p.IsMember(i.Name) || i.Name == p.Status.CurrentPrimary || back(i):
			return false
		case p.Cluster.Status.Down(i.Name):
			return true
		case !hadData || !p.PrimaryLeads():
			return false
		case i.Unread < DownAfter:
			p.Recheck(DownAfter - i.Unread)
			return false
		}
		return true
	})
}

func back(i *snapshot.Instance) bool {
	return i.Running() && i.Joined() || i.Report == nil && i.Ready()
}

// recordPlacements records the node of each Pod. Earlier Pods of an instance are forgotten once the present one has the
// volume lock.
func recordPlacements(p *plan.Plan) {
	all := slices.DeleteFunc(slices.Clone(p.Status.Placements), func(e api.Placement) bool {
		i := p.InstanceOrEmpty(e.Instance)
		replaced := i.Pod != nil && i.Pod.Node != "" && i.Pod.UID != e.PodUID
		return !p.IsMember(e.Instance) || replaced && (e.Stopped || i.Running())
	})
	for n := range p.Snapshot.Instances {
		i := &p.Snapshot.Instances[n]
		if !p.IsMember(i.Name) || i.Pod == nil || i.Pod.Node == "" {
			continue
		}
		at := slices.IndexFunc(all, func(e api.Placement) bool { return e.PodUID == i.Pod.UID })
		if at < 0 {
			at, all = len(all), append(all, api.Placement{Instance: i.Name, PodUID: i.Pod.UID, Node: i.Pod.Node})
		}
		all[at].Stopped = all[at].Stopped || stoppedForGood(i)
	}
	p.Status.Placements = all
}

// stoppedForGood reports whether a Pod's server has stopped or is shutting down, and the kubelet will not restart it.
func stoppedForGood(i *snapshot.Instance) bool {
	r := i.Report
	return i.Pod.Ended != "" || i.Pod.Terminating && r != nil && r.Stopping && (r.Server.State == protocol.ServerStopping || r.Server.State == protocol.ServerDown)
}
