package lifecycle

import (
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// sighting is what a snapshot shows of one fault.
type sighting int

const (
	// faultUnknown keeps a delay running, but starts neither a delay nor a re-clone.
	faultUnknown sighting = iota
	faultAbsent
	faultPresent
)

func sightingOf(present, absent bool) sighting {
	switch {
	case present:
		return faultPresent
	case absent:
		return faultAbsent
	}
	return faultUnknown
}

// causes is in priority order. An instance that cannot run has that as its fault, whatever its data holds.
var causes = []api.ReinitCause{api.ReinitNodeDeleted, api.ReinitDamaged, api.ReinitDiverged, api.ReinitBinlogsPurged}

// currentFault returns the listed fault that an instance has, or had when it was last observable; empty for none.
func currentFault(p *plan.Plan, r *api.Repair) api.ReinitCause {
	if r.Instance == p.Status.CurrentPrimary || p.Status.Leaves(r.Instance) {
		return ""
	}
	for _, cause := range causes {
		if _, listed := p.Cluster.Spec.AutoReinitAfter(cause); !listed {
			continue
		}
		if s := observeFault(p, r.Instance, cause); s == faultPresent || s == faultUnknown && awaitsReclone(r) && r.Cause == cause {
			return cause
		}
	}
	return ""
}

func observeFault(p *plan.Plan, name string, cause api.ReinitCause) sighting {
	i := p.InstanceOrEmpty(name)
	switch cause {
	case api.ReinitNodeDeleted:
		unknown := slices.ContainsFunc(i.Volumes, func(v snapshot.Volume) bool { return v.NodeUnknown != "" })
		return sightingOf(deletedNode(i) != "" && i.Report == nil, !unknown)
	case api.ReinitDamaged:
		return observeDamage(i)
	case api.ReinitDiverged:
		// The mark outlasts the data that a user replaced, until the new data is compared.
		return sightingOf(p.Diverged(name) && i.Joined() && !i.Stopping(), !p.Diverged(name) || i.DataGone())
	case api.ReinitBinlogsPurged:
		r := p.Standing(name).Replica()
		return sightingOf(r.NeedsPurged, r.Receiving || p.Diverged(name) || i.DataGone())
	}
	return faultAbsent
}

// damagedAfter is how many consecutive crashes on damaged files make a fault.
const damagedAfter = 3

// observeDamage relies on the manager's classification. A server that exits for another reason has another fault.
func observeDamage(i *snapshot.Instance) sighting {
	if !i.Joined() {
		return sightingOf(false, i.DataGone())
	}
	s := i.Report.Server
	return sightingOf(s.DamagedExits >= damagedAfter, s.DamagedExits == 0 && (i.Running() || s.FailedStarts > 0))
}

func deletedNode(i *snapshot.Instance) string {
	for _, v := range i.Volumes {
		if v.DeletedNode != "" {
			return v.DeletedNode
		}
	}
	return ""
}

// describeFault describes a fault that is present.
func describeFault(p *plan.Plan, r *api.Repair) string {
	i := p.InstanceOrEmpty(r.Instance)
	switch r.Cause {
	case api.ReinitNodeDeleted:
		return "its local volume was on the deleted node " + deletedNode(i)
	case api.ReinitDamaged:
		return fmt.Sprintf("its server crashes on damaged files, which are not kept (%s)", i.Report.Server.Damage)
	case api.ReinitBinlogsPurged:
		return "it needs binary logs that were purged"
	case api.ReinitDiverged:
	}
	return "it has diverged"
}

// unknownNodes describes the replicas for which the cause nodeDeleted cannot be checked.
func unknownNodes(p *plan.Plan) []string {
	var all []string
	for _, name := range p.Status.InstanceNames {
		volumes := p.InstanceOrEmpty(name).Volumes
		if n := slices.IndexFunc(volumes, func(v snapshot.Volume) bool { return v.NodeUnknown != "" }); n >= 0 && name != p.Status.CurrentPrimary {
			all = append(all, fmt.Sprintf("whether the node of %s was deleted is unknown: %s", name, volumes[n].NodeUnknown))
		}
	}
	return all
}
