package core

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// members decides which instances there are, and that each has its volumes and its Pod. It runs whatever
// the rule about the primary said: a Cluster without a primary heals only if its Pods are made.
func (p *pass) members() {
	if p.asleep() {
		p.stopAll()
		return
	}
	p.scaleDown()
	p.scaleUp()
	p.reinitialise()
	p.restart()
	for _, name := range p.st.InstanceNames {
		p.ensure(name)
	}
	if p.st.CurrentPrimary == "" {
		// Without a primary the list of instances may be what was lost.
		return
	}
	for _, i := range p.s.Instances {
		if i.Pod != nil && !i.going() && !p.isMember(i.Name) && i.Name != p.st.CurrentPrimary && !p.disrupted {
			p.act(Action{Kind: DeletePod, Instance: i.Name, PodUID: i.Pod.UID, Why: "the instance was removed",
				Done: done(api.EventInstanceDeleted, "the Pod %s is deleted; its volumes are kept", i.Name)})
		}
	}
}

// scaleUp names the next instance once all others have their data and the one before is Ready: each is cloned
// from the primary in turn. A number is never given twice.
func (p *pass) scaleUp() {
	if len(p.st.InstanceNames) >= int(p.c.Spec.Instances) || p.pending() != nil || !p.primaryWritable() {
		return
	}
	if p.s.SpecProblem != "" || p.s.NotReadyYet != "" || otherSeries(p, "") != "" {
		return
	}
	if p.s.Lease.Kept {
		// Nobody could take over from a primary whose lease never expires.
		p.recheck(time.Second)
		return
	}
	for n, name := range p.st.InstanceNames {
		// One that once was well and has failed since does not keep another from being made, unless it is the
		// last: that a second would fail like it is too likely. That does not apply to faults of its own data.
		i := p.s.instance(name)
		if last := n == len(p.st.InstanceNames)-1; last && !i.ready() && !p.badData(name) {
			return
		}
		if _, seen := p.st.GTIDExecutedByInstance[name]; !seen || i != nil && i.Report != nil && i.Report.Provision != nil {
			return
		}
	}
	p.st.LatestGeneratedNode++
	p.st.InstanceNames = append(slices.Clone(p.st.InstanceNames), p.c.InstanceName(p.st.LatestGeneratedNode))
}

// badData reports whether a replica has diverged or its replication has stopped, so that a fresh clone would do better.
func (p *pass) badData(name string) bool {
	return p.diverged(name) || slices.Contains(p.st.ReplicationBrokenInstances, name) && !p.unreached(p.s.instance(name))
}

func (p *pass) primaryWritable() bool {
	return p.primary().writable(p.st.CurrentPrimaryGeneration)
}

// ensure makes what an instance lacks.
func (p *pass) ensure(name string) {
	if p.discards(name) {
		return
	}
	i := p.s.instance(name)
	if i == nil {
		ordinal, _ := p.c.InstanceOrdinal(name)
		i = &Instance{Name: name, Ordinal: ordinal, MissingVolumes: []string{name}}
	}
	p.correctVolumes(i)
	if i.Pod != nil {
		p.replace(i)
		if i.going() || i.Pod.Running || i.Pod.Ended != "" || len(i.MissingVolumes) == 0 {
			return
		}
	}
	if p.refusedSpec() != "" || p.s.NotReadyYet != "" {
		return
	}
	for _, v := range i.Volumes {
		if v.Terminating {
			return
		}
	}
	if len(i.MissingVolumes) > 0 {
		// An empty volume for the primary of an established Cluster would be an empty primary.
		if name == p.st.CurrentPrimary {
			return
		}
		p.act(Action{Kind: CreateVolumes, Instance: name, Why: "the instance has no volume"})
	}
	if !i.CertificateReady || i.Pod != nil {
		return
	}
	p.act(Action{Kind: CreatePod, Instance: name, Why: "the instance has no Pod",
		Done: done(api.EventInstanceCreated, "the Pod %s is created", name)})
}

// correctVolumes has volume claims made anew that wait for a volume which nobody wants any more, such as one of a storage class
// that there is not. Nothing is lost by it: they never had one.
func (p *pass) correctVolumes(i *Instance) {
	if p.refusedSpec() != "" {
		return
	}
	for _, v := range i.Volumes {
		if v.Misfit && v.Ours && !v.Terminating {
			p.act(Action{Kind: DeleteUnbound, Instance: i.Name, Volume: v.Name, VolumeUID: v.UID, Why: "it never had a volume and the specification has changed",
				Done: done(api.EventInstanceReplaced, "the volume claim %s, which never had a volume, is made again from the present specification", v.Name)})
		}
	}
}

// refusedSpec is why no Pod is made by the present specification: before there are data whatever is wrong with it, from then
// on what would endanger them. Anything else is no reason to do without an instance.
func (p *pass) refusedSpec() string {
	if p.c.Established() {
		return p.s.SpecDanger
	}
	return p.s.SpecProblem
}

// replace deletes a Pod that cannot come to anything: one that has ended, or one that is stuck, or tries in vain, and was made
// from another specification than the present one. One whose container was killed is started again as it was: what has
// changed since waits for a person, and may be wrong.
func (p *pass) replace(i *Instance) {
	if i.going() || p.disrupted {
		return
	}
	switch {
	case i.Pod.Ended != "":
		p.act(Action{Kind: DeletePod, Instance: i.Name, PodUID: i.Pod.UID, Why: "it is " + i.Pod.Ended,
			Done: done(api.EventInstanceReplaced, "the Pod %s has ended (%s) and is made again", i.Name, i.Pod.Ended)})
	case i.Pod.Outdated && (i.Pod.Stuck || i.triesInVain()) && p.refusedSpec() == "":
		p.act(Action{Kind: DeletePod, Instance: i.Name, PodUID: i.Pod.UID, Why: "its server does not run and the specification has changed",
			Done: done(api.EventInstanceReplaced, "the server of %s does not run; its Pod is made again from the present specification", i.Name)})
	}
}
