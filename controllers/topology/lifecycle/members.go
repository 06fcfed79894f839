package lifecycle

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// Reconcile decides which instances exist, and ensures that each has its volumes and Pod. It runs whichever primary
// rule applied: a Cluster without a primary recovers only if its Pods are created.
func Reconcile(p *plan.Plan) {
	if p.Hibernated() {
		trackRepairs(p)
		startRepairs(p) // only reports them
		stopAll(p)
		return
	}
	moveStorage(p)
	scaleDown(p)
	addFirstReplicas(p)
	scaleUp(p)
	reportRemovedNames(p)
	trackRepairs(p)
	reinitialize(p)
	renewTokens(p)
	restart(p)
	for _, name := range p.Status.InstanceNames {
		ensure(p, name)
	}
	if p.Status.CurrentPrimary == "" {
		// Without a primary, the list of instances may have been lost with the status.
		return
	}
	for _, i := range p.Snapshot.Instances {
		if i.Pod != nil && !i.Stopping() && !p.IsMember(i.Name) && i.Name != p.Status.CurrentPrimary && !p.Disrupted {
			p.Act(plan.Action{Kind: plan.DeletePod, Instance: i.Name, PodUID: i.Pod.UID, Why: "the instance was removed",
				Done: plan.OnDone(api.EventInstanceDeleted, "deleted Pod %s; its volumes are kept", i.Name)})
		}
	}
}

// scaleUp names the next instance once all others have their data and the previous one is Ready, so that they are
// cloned from the primary in turn.
func scaleUp(p *plan.Plan) {
	if len(p.Status.InstanceNames) >= Wanted(p) || p.Pending() != nil || !p.PrimaryLeads() {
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
		// An instance that failed after being healthy does not block a new one, unless it is the last: the new one
		// would probably fail the same way. That does not apply to faults in its own data or node, or to a delay,
		// or to a primary that waits for a replica.
		i := p.Instance(name)
		if last := n == len(p.Status.InstanceNames)-1; last && !i.Ready() && !i.RefusesClients() && !badData(p, name) && !onLostNode(p, name) && !i.Delayed() {
			return
		}
		if _, seen := p.Status.GTIDExecutedByInstance[name]; !seen || i != nil && i.Report != nil && i.Report.Provision != nil {
			return
		}
	}
	addInstance(p)
}

// addInstance names a new instance. An ordinal is never reused.
func addInstance(p *plan.Plan) {
	p.Status.LatestGeneratedNode++
	p.Status.InstanceNames = append(slices.Clone(p.Status.InstanceNames), p.Cluster.InstanceName(p.Status.LatestGeneratedNode))
}

// badData reports whether a replica has diverged or its replication has stopped, so that a fresh clone would do better.
func badData(p *plan.Plan, name string) bool {
	return p.Diverged(name) || slices.Contains(p.Status.ReplicationBrokenInstances, name) && !p.Standing(name).Replica().Disconnected
}

// ensure creates an instance's missing volumes and Pod.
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
		// During an adoption, any instance may have been the primary.
		if name == p.Status.CurrentPrimary || p.Status.Adopting() {
			return
		}
		p.Act(plan.Action{Kind: plan.CreateVolumes, Instance: name, Why: "the instance has no volume"})
	}
	if !i.CertificateReady || i.Pod != nil || awaitsExpansion(p, i) || startsLast(p, name) {
		return
	}
	reclones := p.Cluster.Status.Discarding(name) != nil && len(i.Volumes) == 0
	p.Act(plan.Action{Kind: plan.CreatePod, Instance: name, Why: "the instance has no Pod", Reclones: reclones, Replaces: predecessor(p, name),
		Done: plan.OnDone(api.EventInstanceCreated, "created Pod %s", name)})
}

// correctVolumes recreates unbound PVCs that no longer match the spec, such as those of a missing storage class. No
// data is lost: they never had a volume.
func correctVolumes(p *plan.Plan, i *snapshot.Instance) {
	if RefusedSpec(p) != "" {
		return
	}
	for _, v := range i.Volumes {
		if v.Misfit && v.Ours && !v.Terminating {
			p.Act(plan.Action{Kind: plan.DeleteUnbound, Instance: i.Name, Volume: v.Name, VolumeUID: v.UID, Why: "it was never bound and the spec has changed",
				Done: plan.OnDone(api.EventInstanceReplaced, "recreating PVC %s from the current spec: it was never bound", v.Name)})
		}
	}
}

// RefusedSpec is why no Pod is created from the current spec. Before there is data, any error in the spec counts.
// Afterwards only errors that endanger the data do: others do not justify a missing instance.
func RefusedSpec(p *plan.Plan) string {
	if p.Cluster.Established() {
		return p.Snapshot.SpecDanger
	}
	return p.Snapshot.SpecProblem
}

// replace deletes a Pod that cannot recover: it has terminated, or it is outdated and stuck, failing its retries or
// waiting for the first primary. A killed container restarts unchanged, because later spec changes may be wrong and
// wait for the user.
func replace(p *plan.Plan, i *snapshot.Instance) {
	if i.Stopping() || p.Disrupted {
		return
	}
	problem, _ := health.Problem(i)
	switch {
	case i.Pod.Ended != "":
		p.Act(plan.Action{Kind: plan.DeletePod, Instance: i.Name, PodUID: i.Pod.UID, Why: "it is " + i.Pod.Ended,
			Done: plan.OnDone(api.EventInstanceReplaced, "recreating Pod %s: it has terminated (%s)", i.Name, i.Pod.Ended)})
	case p.Fenced(i.Name):
		// Its server is down on purpose, and the user may be working in the Pod.
	case i.Pod.Due != "" && p.Cluster.RecreateStep(i.Name) != nil && problem != "" && !i.Running() && RefusedSpec(p) == "":
		// It serves no clients, so it need not wait for a healthy primary. It may be the primary.
		p.Act(plan.Action{Kind: plan.DeletePod, Instance: i.Name, PodUID: i.Pod.UID, Why: i.Pod.Due,
			Done: plan.OnDone(api.EventInstanceReplaced, "the server of %s is not running; recreating its Pod: %s", i.Name, i.Pod.Due)})
	case i.Pod.Outdated && (i.Pod.Stuck || health.RetriesFail(i) || awaitsFirstPrimary(p, i)) && RefusedSpec(p) == "":
		p.Act(plan.Action{Kind: plan.DeletePod, Instance: i.Name, PodUID: i.Pod.UID, Why: "its server is not running and the spec has changed",
			Done: plan.OnDone(api.EventInstanceReplaced, "the server of %s is not running; recreating its Pod from the current spec", i.Name)})
	}
}
