package lifecycle

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/health"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// Reconcile decides which instances there are, and that each has its volumes and its Pod. It runs whatever
// the rule about the primary said: a Cluster without a primary heals only if its Pods are made.
func Reconcile(p *plan.Plan) {
	if p.Hibernated() {
		stopAll(p)
		return
	}
	scaleDown(p)
	scaleUp(p)
	reinitialize(p)
	restart(p)
	for _, name := range p.Status.InstanceNames {
		ensure(p, name)
	}
	if p.Status.CurrentPrimary == "" {
		// Without a primary the list of instances may be what was lost.
		return
	}
	for _, i := range p.Snapshot.Instances {
		if i.Pod != nil && !i.Stopping() && !p.IsMember(i.Name) && i.Name != p.Status.CurrentPrimary && !p.Disrupted {
			p.Act(plan.Action{Kind: plan.DeletePod, Instance: i.Name, PodUID: i.Pod.UID, Why: "the instance was removed",
				Done: plan.OnDone(api.EventInstanceDeleted, "the Pod %s is deleted; its volumes are kept", i.Name)})
		}
	}
}

// scaleUp names the next instance once all others have their data and the one before is Ready: each is cloned
// from the primary in turn. A number is never given twice.
func scaleUp(p *plan.Plan) {
	if len(p.Status.InstanceNames) >= int(p.Cluster.Spec.Instances) || p.Pending() != nil || !p.PrimaryWritable() {
		return
	}
	if p.Snapshot.SpecProblem != "" || p.Snapshot.NotReadyYet != "" || OtherSeries(p, "") != "" {
		return
	}
	if p.Judge.ScaleUpBlocker() != "" {
		p.Recheck(time.Second)
		return
	}
	for n, name := range p.Status.InstanceNames {
		// One that once was well and has failed since does not keep another from being made, unless it is the
		// last: that a second would fail like it is too likely. That does not apply to faults of its own data.
		i := p.Instance(name)
		if last := n == len(p.Status.InstanceNames)-1; last && !i.Ready() && !badData(p, name) {
			return
		}
		if _, seen := p.Status.GTIDExecutedByInstance[name]; !seen || i != nil && i.Report != nil && i.Report.Provision != nil {
			return
		}
	}
	p.Status.LatestGeneratedNode++
	p.Status.InstanceNames = append(slices.Clone(p.Status.InstanceNames), p.Cluster.InstanceName(p.Status.LatestGeneratedNode))
}

// badData reports whether a replica has diverged or its replication has stopped, so that a fresh clone would do better.
func badData(p *plan.Plan, name string) bool {
	return p.Diverged(name) || slices.Contains(p.Status.ReplicationBrokenInstances, name) && !p.Standing(name).Replica().Disconnected
}

// ensure makes what an instance lacks.
func ensure(p *plan.Plan, name string) {
	if p.Discarding(name) {
		return
	}
	i := p.Instance(name)
	if i == nil {
		ordinal, _ := p.Cluster.InstanceOrdinal(name)
		i = &snapshot.Instance{Name: name, Ordinal: ordinal, MissingVolumes: []string{name}}
	}
	correctVolumes(p, i)
	if i.Pod != nil {
		replace(p, i)
		if i.Stopping() || i.Pod.Running || i.Pod.Ended != "" || len(i.MissingVolumes) == 0 {
			return
		}
	}
	if RefusedSpec(p) != "" || p.Snapshot.NotReadyYet != "" {
		return
	}
	for _, v := range i.Volumes {
		if v.Terminating {
			return
		}
	}
	if len(i.MissingVolumes) > 0 {
		// An empty volume for the primary of an established Cluster would be an empty primary.
		if name == p.Status.CurrentPrimary {
			return
		}
		p.Act(plan.Action{Kind: plan.CreateVolumes, Instance: name, Why: "the instance has no volume"})
	}
	if !i.CertificateReady || i.Pod != nil {
		return
	}
	p.Act(plan.Action{Kind: plan.CreatePod, Instance: name, Why: "the instance has no Pod",
		Done: plan.OnDone(api.EventInstanceCreated, "the Pod %s is created", name)})
}

// correctVolumes has volume claims made anew that wait for a volume which nobody wants any more, such as one of a storage class
// that there is not. Nothing is lost by it: they never had one.
func correctVolumes(p *plan.Plan, i *snapshot.Instance) {
	if RefusedSpec(p) != "" {
		return
	}
	for _, v := range i.Volumes {
		if v.Misfit && v.Ours && !v.Terminating {
			p.Act(plan.Action{Kind: plan.DeleteUnbound, Instance: i.Name, Volume: v.Name, VolumeUID: v.UID, Why: "it never had a volume and the specification has changed",
				Done: plan.OnDone(api.EventInstanceReplaced, "the volume claim %s, which never had a volume, is made again from the present specification", v.Name)})
		}
	}
}

// RefusedSpec is why no Pod is made by the present specification: before there are data whatever is wrong with it, from then
// on what would endanger them. Anything else is no reason to do without an instance.
func RefusedSpec(p *plan.Plan) string {
	if p.Cluster.Established() {
		return p.Snapshot.SpecDanger
	}
	return p.Snapshot.SpecProblem
}

// replace deletes a Pod that cannot come to anything: one that has ended, or one that is stuck, or tries in vain, and was made
// from another specification than the present one. One whose container was killed is started again as it was: what has
// changed since waits for a person, and may be wrong.
func replace(p *plan.Plan, i *snapshot.Instance) {
	if i.Stopping() || p.Disrupted {
		return
	}
	switch {
	case i.Pod.Ended != "":
		p.Act(plan.Action{Kind: plan.DeletePod, Instance: i.Name, PodUID: i.Pod.UID, Why: "it is " + i.Pod.Ended,
			Done: plan.OnDone(api.EventInstanceReplaced, "the Pod %s has ended (%s) and is made again", i.Name, i.Pod.Ended)})
	case i.Pod.Outdated && (i.Pod.Stuck || health.RetriesFail(i)) && RefusedSpec(p) == "":
		p.Act(plan.Action{Kind: plan.DeletePod, Instance: i.Name, PodUID: i.Pod.UID, Why: "its server does not run and the specification has changed",
			Done: plan.OnDone(api.EventInstanceReplaced, "the server of %s does not run; its Pod is made again from the present specification", i.Name)})
	}
}
