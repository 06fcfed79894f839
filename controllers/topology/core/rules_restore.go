package core

import (
	"fmt"
	"slices"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
)

// restore finds the primary of a Cluster whose status was lost while its volumes are there. Every instance takes part
// and must answer: who is silent might be the one. False when the volumes are not all this Cluster's own.
func (p *pass) restore() bool {
	if !p.inherit() {
		if text, there := p.c.Annotations[api.AnnotationAcceptLoss]; there {
			p.refuseLoss(text, nothingInherited)
		}
		going := p.ownClaimsGoing()
		if len(going) > 0 {
			p.refuseBootstrap("the status names no primary; waiting for volume claims that are being deleted (%s), which go after their Pod, and that of a machine which is off goes with kubectl delete node; keep the others", strings.Join(going, ", "))
		}
		return len(going) > 0
	}
	if p.lossAcceptedWithoutStatus() {
		return true
	}
	to, problem := p.evident(p.st.InstanceNames)
	switch {
	case problem != "":
		if p.whoMayWrite() == "" && len(p.notRead()) == 0 {
			problem += "; " + p.acceptLoss("INSTANCE") + " shows what would be lost with one of them, and has it promoted"
		}
		p.refuseBootstrap("the status names no primary although the Cluster once had one, and the instances do not show which it is: %s", problem)
	case !p.s.Lease.Free():
		p.block(api.ReasonLeaseHeld, "the status names no primary; waiting until the lease is released or expired, to make %s the primary", to)
		p.recheck(p.s.Lease.Remaining())
	case !p.s.Fresh:
		p.d.Refresh = true
	default:
		p.start(api.TransitionFailover, api.CauseStatusLost, to, "the status named no primary")
		p.warn(api.EventFailoverStarted, "the status named no primary; %s is promoted, because it holds all that any instance holds", to)
		p.outcome(api.PhaseFailingOver, api.ReasonFailingOver, "%s is being promoted, because the status named no primary", to)
	}
	return true
}

// nothingInherited is why no loss is accepted where there is nobody to choose from.
const nothingInherited = "the status names no primary, and there are no volume claims, or some are being deleted or are not this Cluster's own"

// ownClaimsGoing are the claims that are being deleted, where others stay and all are this Cluster's own: these have the data.
func (p *pass) ownClaimsGoing() []string {
	var going []string
	stays := false
	for _, i := range p.s.Instances {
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

// inherit makes those that have a volume the instances, and reports whether there are any.
func (p *pass) inherit() bool {
	names, latest := p.inherited()
	if len(names) > 0 {
		p.st.InstanceNames, p.st.LatestGeneratedNode = names, max(p.st.LatestGeneratedNode, latest)
	}
	return len(names) > 0
}

// inherited are the instances that have a volume with data, by ordinal; none unless all volumes are this Cluster's.
func (p *pass) inherited() (names []string, latest int32) {
	for _, i := range p.s.Instances {
		for _, v := range i.Volumes {
			if !v.Ours || v.Terminating {
				return nil, 0
			}
			if v.Name == i.Name {
				names, latest = append(names, i.Name), max(latest, i.Ordinal)
			}
		}
	}
	return names, latest
}

// evident is the instance that must have been the primary, or could be it as well as any other: either all hold the
// same, or the Lease names it as its last holder and it holds all that any other does. Whoever merely holds more than
// the others may hold what no primary ever had.
func (p *pass) evident(names []string) (to, problem string) {
	last := api.HolderInstance(p.s.Lease.Holder)
	all, same := "", true
	var barred []string
	for _, name := range names {
		i := p.s.instance(name)
		switch {
		case p.fenced(name) && !i.running():
			return "", name + " is fenced: end that first"
		case !i.running() || !i.joined():
			return "", name + " does not answer"
		case i.Report.MySQL.Writable():
			return "", name + " is still writable"
		case !i.Report.MySQL.Held().Intersect(p.disowned()).IsEmpty():
			return "", name + " holds transactions that the archive has disowned"
		case i.Report.MySQL.Replication != nil && i.Report.MySQL.Replication.SQLErrno != 0:
			return "", fmt.Sprintf("%s has an applier that stopped with error %d", name, i.Report.MySQL.Replication.SQLErrno)
		}
		same = same && i.Report.MySQL.Held().Equal(p.s.instance(names[0]).Report.MySQL.Held())
		if why := p.barredAlone(i); why != "" {
			barred = append(barred, name+" "+why)
		} else if all == "" || p.preference(name) < p.preference(all) {
			all = name
		}
	}
	switch {
	case slices.Contains(names, last) && p.barredAlone(p.s.instance(last)) == "" && p.holdsAll(last, names):
		return last, ""
	case !same:
		return "", strings.Join(append([]string{"they hold different transactions"}, barred...), "; ")
	case all == "":
		return "", strings.Join(barred, "; ")
	}
	return all, ""
}

// holdsAll reports whether an instance holds everything that these hold.
func (p *pass) holdsAll(name string, names []string) bool {
	held := p.s.instance(name).Report.MySQL.Held()
	return !slices.ContainsFunc(names, func(other string) bool {
		return !held.Contains(p.s.instance(other).Report.MySQL.Held())
	})
}
