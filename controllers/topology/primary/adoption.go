package primary

import (
	"fmt"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Adopt takes over the volumes of an earlier Cluster. It commits status.adoptedFrom, which allows the managers to rewrite
// their state files and the volumes reconciler to mark the PVCs. It returns false when there is nothing to adopt, or
// when only the election is left.
func Adopt(p *plan.Plan) bool {
	a := p.Snapshot.Adoption
	switch {
	case a == nil:
		return awaitAdoptedVolumes(p)
	case a.Problem != "":
		RefuseBootstrap(p, "the PVCs of an earlier Cluster of this name cannot be adopted: %s", a.Problem)
		return true
	case p.Snapshot.SpecProblem != "":
		p.SetOutcome(api.PhaseBlocked, api.ReasonInvalid, "the spec is invalid: %s", p.Snapshot.SpecProblem)
		return true
	}
	p.Status.InstanceNames, p.Status.LatestGeneratedNode = slices.Clone(a.Instances), max(p.Status.LatestGeneratedNode, a.Latest)
	p.Status.Adoption = &api.AdoptionStatus{Primary: a.Primary, EarlierUIDs: slices.Clone(a.Earlier)}
	if len(a.Unread) > 0 {
		awaitInstance(p, a.Unread[0], "identify its volume")
		return true
	}
	p.Status.AdoptedFrom = a.From
	p.Event(api.EventVolumesAdopted, "adopting the volumes of %s from the earlier Cluster %s", strings.Join(a.Instances, ", "), a.From)
	p.SetOutcome(api.PhaseProvisioning, api.ReasonAdopting, "adopting the volumes of an earlier Cluster")
	return true
}

// awaitAdoptedVolumes waits until the PVCs are marked and the servers have started. With accept-loss the user chooses
// not to wait for the servers.
func awaitAdoptedVolumes(p *plan.Plan) bool {
	if !p.Status.Adopting() || p.Status.AdoptedFrom == "" {
		return false
	}
	foreign := p.Names(func(i *snapshot.Instance) bool {
		return slices.ContainsFunc(i.Volumes, func(v snapshot.Volume) bool { return !v.Ours && !v.Terminating })
	})
	if len(foreign) > 0 {
		p.SetOutcome(api.PhaseProvisioning, api.ReasonAdopting, "waiting for the PVCs of %s to be marked as adopted; if this lasts, "+
			"see the condition %s, and delete PVCs of another Cluster that were added meanwhile", strings.Join(foreign, ", "), api.ConditionVolumesReady)
		return true
	}
	if RefuseEmptyVolumes(p) {
		return true
	}
	if _, accepted := p.Cluster.Annotations[api.AnnotationAcceptLoss]; accepted || !Inherit(p) {
		return false
	}
	for _, name := range p.Status.InstanceNames {
		if i := p.Instance(name); !p.Fenced(name) && !WithoutData(i) && (!i.Running() || !i.Joined()) {
			awaitInstance(p, name, "start")
			return true
		}
	}
	return false
}

// RefuseEmptyVolumes blocks an adoption in which no volume holds complete data, and reports whether it did. The volumes
// are not initialized instead: a restore that has failed looks the same as an initdb that never finished.
func RefuseEmptyVolumes(p *plan.Plan) bool {
	s := p.Status
	if !s.Adopting() || s.AdoptedFrom == "" || slices.ContainsFunc(s.InstanceNames, func(name string) bool { return !WithoutData(p.Instance(name)) }) {
		return false
	}
	var claims []string
	for _, name := range s.InstanceNames {
		for _, v := range p.Instance(name).Volumes {
			claims = append(claims, v.Name)
		}
	}
	if len(claims) == 0 {
		return false
	}
	const why = "no adopted volume holds complete data"
	if text, there := p.Cluster.Annotations[api.AnnotationAcceptLoss]; there {
		RefuseLoss(p, text, why)
	}
	RefuseBootstrap(p, "%s, as when the earlier Cluster was deleted before it was initialized; to start with an empty server, "+
		"run kubectl delete -n %s mysql/%s pvc/%s, then create the Cluster again", why, p.Cluster.Namespace, p.Cluster.Name, strings.Join(claims, " pvc/"))
	return true
}

func awaitInstance(p *plan.Plan, name, to string) {
	problem, reason := health.Problem(p.Instance(name))
	switch {
	case p.Snapshot.NotReadyYet != "":
		p.SetOutcome(api.PhaseProvisioning, api.ReasonAdopting, "adopting the volumes of an earlier Cluster; waiting for %s", p.Snapshot.NotReadyYet)
	case problem != "":
		p.SetOutcome(api.PhaseProvisioning, reason, "adopting the volumes of an earlier Cluster; %s", problem)
	default:
		p.SetOutcome(api.PhaseProvisioning, api.ReasonAdopting, "adopting the volumes of an earlier Cluster; waiting for %s to %s", name, to)
	}
}

// WithoutData reports whether an instance's volume is empty or was never fully cloned.
func WithoutData(i *snapshot.Instance) bool {
	return i != nil && i.Report != nil && i.Report.Provision != nil && i.Report.Provision.Step == protocol.StepAwaitingAdoption
}

// adoptedPrimary chooses among adopted instances whose earlier primary is recorded. That instance had every acknowledged
// write, so it must have its data. Another one wins only if it holds more and all of that came from the recorded
// primary, as when the volumes were snapshotted one after another.
func adoptedPrimary(p *plan.Plan, recorded string) (to, problem string) {
	names := slices.DeleteFunc(slices.Clone(p.Status.InstanceNames), func(name string) bool { return WithoutData(p.Instance(name)) })
	if !slices.Contains(names, recorded) {
		return "", fmt.Sprintf("the volume of %s, the last primary, is missing or empty, and the others may lack acknowledged writes", recorded)
	}
	var all gtid.Set
	for _, name := range names {
		if why := notComparable(p, name); why != "" {
			return "", why
		}
		all = all.Union(adoptedHeld(p, name))
	}
	more := all.Minus(adoptedHeld(p, recorded)).Position()
	if !fromPrimary(p, more, recorded, names) {
		return "", fmt.Sprintf("other instances hold transactions that %s, the last primary, did not write", recorded)
	}
	problem = "no instance holds the transactions of all others"
	for _, name := range append([]string{recorded}, names...) {
		if !adoptedHeld(p, name).Contains(all) {
			continue
		}
		why := election.IneligibleWithoutHandoff(p.View, p.Instance(name))
		if why == "" {
			return name, ""
		}
		problem = name + " " + why
	}
	return "", problem
}

// fromPrimary reports whether all of these transactions came from the recorded primary. In a replica cluster, those are
// also the ones that no other instance wrote.
func fromPrimary(p *plan.Plan, set gtid.Set, recorded string, names []string) bool {
	by := func(name string) gtid.Set {
		return p.Snapshot.Timeline.BySource(set, p.Instance(name).Report.MySQL.ServerUUID)
	}
	if !p.Status.FollowsSource() {
		return by(recorded).Equal(set)
	}
	return !slices.ContainsFunc(names, func(name string) bool { return name != recorded && !by(name).IsEmpty() })
}

// adoptedHeld returns an instance's transactions, in a form that is equal for equal positions. The timeline was lost
// with the status, so of two positions that end on different servers, neither contains the other.
func adoptedHeld(p *plan.Plan, name string) gtid.Set {
	return p.Snapshot.Timeline.Resolve(p.Instance(name).Report.MySQL.Held().Position())
}
