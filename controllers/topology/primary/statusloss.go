package primary

import (
	"fmt"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/divergence"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/transition"
)

// recoverStatus identifies the primary of a Cluster that lost its status but kept its volumes. Every instance must be
// reachable, since an unreachable one might be the primary. It returns false unless all volumes belong to this Cluster.
func recoverStatus(p *plan.Plan) bool {
	if !Inherit(p) {
		return AwaitDeletedClaims(p)
	}
	if lossAcceptedWithoutStatus(p) {
		return true
	}
	to, problem := formerPrimary(p)
	switch {
	case problem != "":
		if possibleWriter(p) == "" && !slices.ContainsFunc(durability.NotRead(p.View), func(name string) bool { return !WithoutData(p.Instance(name)) }) {
			problem += "; " + p.AcceptLossCommand("INSTANCE") + " shows what promoting an instance would lose, and promotes it"
		}
		RefuseBootstrap(p, "the status names no primary although the Cluster once had one, and the instances' data does not identify it: %s", problem)
	case !p.Snapshot.Lease.Free():
		p.Block(api.ReasonLeaseHeld, "the status names no primary; waiting until the lease is released or expired before promoting %s", to)
		p.Recheck(p.Snapshot.Lease.Remaining())
	case !p.Snapshot.Fresh:
		p.Decision.Refresh = true
	default:
		transition.StartFailover(p, api.CauseStatusLost, to, "the status named no primary")
		p.Warn(api.EventFailoverStarted, "the status named no primary; promoting %s, which holds every transaction that any instance holds", to)
		p.SetOutcome(api.PhaseFailingOver, api.ReasonFailingOver, "%s is being promoted because the status named no primary", to)
	}
	return true
}

// AwaitDeletedClaims handles a lost status for which Inherit found no instances. It refuses accept-loss, and reports
// whether it waits for some of the Cluster's own PVCs to be deleted.
func AwaitDeletedClaims(p *plan.Plan) bool {
	if text, there := p.Cluster.Annotations[api.AnnotationAcceptLoss]; there {
		RefuseLoss(p, text, nothingInherited)
	}
	going := ownClaimsGoing(p)
	if len(going) > 0 {
		RefuseBootstrap(p, "the status names no primary; waiting for PVCs that are being deleted (%s); a PVC is removed after its Pod, so if the node is down, run kubectl delete node; keep the other PVCs", strings.Join(going, ", "))
	}
	return len(going) > 0
}

// nothingInherited is why accept-loss is refused when there is no instance to choose.
const nothingInherited = "the status names no primary, and there are no PVCs, or some are being deleted or do not belong to this Cluster"

// ownClaimsGoing returns the PVCs that are being deleted, provided that all belong to this Cluster and some remain. The
// remaining ones have the data.
func ownClaimsGoing(p *plan.Plan) []string {
	var going []string
	stays := false
	for _, i := range p.Snapshot.Instances {
		for _, v := range i.Volumes {
			switch {
			case !v.Ours:
				return nil
			case v.Terminating:
				going = append(going, v.Name)
			default:
				stays = true
			}
		}
	}
	if !stays {
		return nil
	}
	return going
}

// Inherit adopts the instances that have a volume as members, and reports whether there are any.
func Inherit(p *plan.Plan) bool {
	names, latest := inherited(p)
	if len(names) > 0 {
		p.Status.InstanceNames, p.Status.LatestGeneratedNode = names, max(p.Status.LatestGeneratedNode, latest)
	}
	return len(names) > 0
}

// inherited are the instances that have a volume with data, by ordinal; none unless all volumes are this Cluster's.
func inherited(p *plan.Plan) (names []string, latest int32) {
	for _, i := range p.Snapshot.Instances {
		for _, v := range i.Volumes {
			if !v.Ours || v.Terminating {
				return nil, 0
			}
			// An adoption has already left out the volumes of removed instances.
			if v.Name == i.Name && (!p.Status.Adopting() || p.IsMember(i.Name)) {
				names, latest = append(names, i.Name), max(latest, i.Ordinal)
			}
		}
	}
	return names, latest
}

// formerPrimary returns the instance to promote, or why the data does not identify one.
func formerPrimary(p *plan.Plan) (to, problem string) {
	if p.Status.Adopting() && p.Status.Adoption.Primary != "" {
		return adoptedPrimary(p, p.Status.Adoption.Primary)
	}
	return evidentPrimary(p, p.Status.InstanceNames)
}

// evidentPrimary returns the instance that must have been the primary, or is as good as any other: either all hold the
// same transactions, or it is the Lease's last holder and holds everything that the others do. An instance that merely
// holds more than the others may have errant transactions.
func evidentPrimary(p *plan.Plan, names []string) (to, problem string) {
	last := api.HolderInstance(p.Snapshot.Lease.Holder)
	all, same := "", true
	var barred []string
	for _, name := range names {
		i := p.Instance(name)
		if why := notComparable(p, name); why != "" {
			return "", why
		}
		same = same && p.Comparable(i).Equal(p.Comparable(p.Instance(names[0])))
		if why := election.IneligibleWithoutHandoff(p.View, i); why != "" {
			barred = append(barred, name+" "+why)
		} else if all == "" || election.Rank(p.View, name) < election.Rank(p.View, all) {
			all = name
		}
	}
	switch {
	case slices.Contains(names, last) && election.IneligibleWithoutHandoff(p.View, p.Instance(last)) == "" && holdsAll(p, last, names):
		return last, ""
	case !same:
		return "", strings.Join(append([]string{"they hold different transactions"}, barred...), "; ")
	case all == "":
		return "", strings.Join(barred, "; ")
	case last != "" && !slices.Contains(names, last) && mayLackAcknowledged(p, names):
		return "", "the last primary " + last + " is gone, and the replicas may lack commits that it confirmed"
	}
	return all, ""
}

// mayLackAcknowledged reports whether the primary may have been alone, or one of these running instances may have lost
// commits that it acknowledged.
func mayLackAcknowledged(p *plan.Plan, names []string) bool {
	lostRelayLog := func(name string) bool { return durability.LostRelayLog(p.View, p.Instance(name)) }
	return p.SemiSync() && (p.Cluster.MayGoAlone() || slices.ContainsFunc(names, lostRelayLog))
}

// notComparable returns why an instance's transactions cannot be compared with those of the others yet, or "".
func notComparable(p *plan.Plan, name string) string {
	switch i := p.Instance(name); {
	case p.Fenced(name) && !i.Running():
		return name + " is fenced; unfence it first with kubectl cnmsql fence off"
	case WithoutData(i):
		return "the volume of " + name + " holds no complete data"
	case !i.Running() || !i.Joined():
		return name + " is unreachable"
	case i.Report.MySQL.Writable():
		return name + " is still writable"
	case i.Report.Leads():
		return name + " still serves as the read-only primary"
	case !i.Report.MySQL.Held().Intersect(divergence.Disowned(p.View)).IsEmpty():
		return name + " has transactions that the archive records as lost in a failover"
	case i.Report.MySQL.Replication != nil && i.Report.MySQL.Replication.SQLErrno != 0:
		return fmt.Sprintf("%s has an applier that stopped with error %d", name, i.Report.MySQL.Replication.SQLErrno)
	}
	return ""
}

// holdsAll reports whether an instance holds everything that these hold.
func holdsAll(p *plan.Plan, name string, names []string) bool {
	held := p.Instance(name).Report.MySQL.Held()
	return !slices.ContainsFunc(names, func(other string) bool {
		return !held.Contains(p.Comparable(p.Instance(other)))
	})
}
