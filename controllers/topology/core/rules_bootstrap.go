package core

import (
	"cmp"
	"fmt"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
)

// statusLost refuses to begin anew where volumes, a lease or the record of a failover tell that there was something before. Where the data are
// there, they may show who is the primary.
func (p *pass) statusLost() bool {
	if p.st.CurrentPrimary != "" || p.pending() != nil {
		return false
	}
	if p.restore() {
		return true
	}
	if p.c.Established() {
		p.refuseBootstrap("the status names no primary although the Cluster once had one (generation %d); restore status.currentPrimary, with currentPrimaryGeneration %d in the same write, or delete the Cluster and make it again from a backup", p.st.CurrentPrimaryGeneration, p.st.CurrentPrimaryGeneration+1)
		return true
	}
	var found []string
	going := true
	for _, i := range p.s.Instances {
		for _, v := range i.Volumes {
			found = append(found, v.Name)
			going = going && (v.Terminating || v.Former)
		}
	}
	if len(found) > 0 && going {
		p.outcome(api.PhaseProvisioning, api.ReasonProvisioning, "waiting for volume claims that are being deleted (%s)", strings.Join(found, ", "))
		return true
	}
	if p.s.Lease.Known && p.s.Lease.Holder != "" {
		p.refuseBootstrap("the Lease %s is held by %s although the status names no primary; delete the Lease if that instance is gone for good", p.c.LeaseName(), p.s.Lease.Holder)
		return true
	}
	if len(found) > 0 {
		p.refuseBootstrap("volume claims of an earlier Cluster of this name exist (%s); delete them if their data is not needed, or choose another name", strings.Join(found, ", "))
		return true
	}
	if keys := p.historyAnnotations(); len(keys) > 0 {
		p.refuseBootstrap("the annotations tell of a failover, so that this Cluster once had data, and there is no volume; to begin with an empty server, into which a dump can be loaded: kubectl annotate mysql %s -n %s %s-", p.c.Name, p.c.Namespace, strings.Join(keys, "- "))
		return true
	}
	return false
}

// refuseBootstrap says why no empty primary is made, and tells it once.
func (p *pass) refuseBootstrap(format string, args ...any) {
	if !p.said(api.ReasonBootstrapRefused) {
		p.warn(api.EventBootstrapRefused, format, args...)
	}
	p.block(api.ReasonBootstrapRefused, format, args...)
}

// noPrimaryYet names the first instance once everything that it needs is there.
func (p *pass) noPrimaryYet() bool {
	if p.st.CurrentPrimary != "" || p.pending() != nil {
		return false
	}
	if p.st.LatestGeneratedNode == 0 {
		p.st.LatestGeneratedNode = 1
		p.st.InstanceNames = []string{p.c.InstanceName(1)}
	}
	first := p.c.InstanceName(1)
	switch {
	case p.s.SpecProblem != "":
		p.outcome(api.PhaseBlocked, api.ReasonInvalid, "the specification cannot be carried out: %s", p.s.SpecProblem)
		return true
	case p.s.NotReadyYet != "":
		p.outcome(api.PhaseProvisioning, api.ReasonProvisioning, "waiting for %s", p.s.NotReadyYet)
		return true
	}
	p.start(api.TransitionBootstrap, api.CauseBootstrap, first, "first primary")
	p.outcome(api.PhaseProvisioning, api.ReasonProvisioning, "%s is being created", first)
	return true
}

// bootstrapRunning waits for the first primary.
func (p *pass) bootstrapRunning() bool {
	t := p.pending()
	if t == nil || t.Kind != api.TransitionBootstrap {
		return false
	}
	i := p.s.instance(t.To)
	if p.recoveryBlocked(i) {
		return true
	}
	if i == nil || i.Pod == nil {
		switch {
		case p.s.SpecProblem != "":
			p.outcome(api.PhaseBlocked, api.ReasonInvalid, "the specification cannot be carried out: %s", p.s.SpecProblem)
			return true
		case p.s.NotReadyYet != "":
			p.outcome(api.PhaseProvisioning, api.ReasonProvisioning, "waiting for %s", p.s.NotReadyYet)
			return true
		}
	}
	if why, reason := trouble(i); why != "" {
		p.outcome(api.PhaseProvisioning, reason, "%s", why)
		return true
	}
	p.outcome(api.PhaseProvisioning, api.ReasonProvisioning, "%s", progress(t.To, i))
	return true
}

// progress is how far the making of an instance is, in words.
func progress(name string, i *Instance) string {
	switch {
	case i == nil || i.Pod == nil:
		return name + " is being created"
	case i.Report == nil || i.Report.Provision.Unseen():
		return name + " is starting"
	case i.Report.Provision != nil:
		pr := i.Report.Provision
		if pr.Step == "cloning" && pr.Percent > 0 {
			return fmt.Sprintf("%s is being cloned (%d %%)", name, pr.Percent/10*10)
		}
		return cmp.Or(recoveryProgress(name, pr), name+" is "+pr.Step)
	case i.Report.MySQL == nil:
		return name + " is starting its server"
	}
	return name + " is taking its role"
}
