package rollout

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// The method recreate restarts all instances together, by a hibernation:
//
//  1. The first step that needs a new Pod for a serving instance orders it; see api.Cluster.RestartsAll.
//  2. The topology hibernates the Cluster for as long as the order stands.
//  3. Once the Pods are gone, one status write gives all instances the target and withdraws the order.
//  4. The Cluster wakes. The step is now the primary's, and keeps the method until that is Ready. A failure before then
//     takes the target from all instances, and repeats the order.

// stopTimeout is how long the stopped instances wait for a Pod that does not go.
const stopTimeout = 5 * time.Minute

// together reports whether this rollout restarts all instances together. An upgrade that cannot be undone must not
// reach every copy of the data at once.
func (p *pass) together() bool {
	c := p.Cluster
	if c.Spec.PrimaryUpdateMethod != api.UpdateByRecreate || c.UpdateStrategy() != api.UpdateUnsupervised || len(p.members) == 1 {
		return false
	}
	if p.r.Version == "" {
		return true
	}
	target, unknown := flavor.Detect(p.r.Version)
	stable, unread := flavor.Detect(p.r.StableVersion)
	return unknown == nil && unread == nil && stable.OnDataOf(target) == "" && !p.verdict().SeriesChange
}

// requestAll reports whether the step's Pod is recreated with all others, in which case it has set the state. An
// instance that is down is updated alone, and so is one that is left once the primary has the change.
func (p *pass) requestAll(i *Instance) bool {
	s := p.r.Step
	if !p.together() || p.turn(i) <= turnDown || i.failing() || !slices.Contains(p.pending(), p.primary()) {
		if s.Method == api.UpdateByRecreate {
			s.Method = ""
		}
		return false
	}
	if fenced := p.Cluster.Status.FencedInstances; len(fenced) > 0 {
		s.Recreate, s.Method = false, ""
		p.pauseForFence(fenced[0])
	} else if !p.waitsForTurn(i) {
		p.recreate(api.UpdateByRecreate)
		p.wait(api.ReasonRollingOut, "restarting all instances together; reads and writes stop until they are back")
	}
	return true
}

// followStop reports whether the Cluster is hibernated for this rollout, and ends that once the Pods are gone.
func (p *pass) followStop() bool {
	s := p.r.Step
	if s == nil || s.Method != api.UpdateByRecreate || !p.Cluster.Hibernated() {
		return false
	}
	if s.Recreate && p.allStopped() {
		p.startAll()
	}
	return s.Recreate || meta.FindStatusCondition(p.Cluster.Status.Conditions, api.ConditionHibernated).Reason == api.ReasonRollingOut
}

// allStopped reports whether the wait for the Pods of a hibernating Cluster is over. One on a lost node never goes.
func (p *pass) allStopped() bool {
	awaited := func(i *Instance) bool { return i.Pod != nil && (p.isPrimary(i) || !i.Stopping() || !i.KubeletSilent()) }
	since := meta.FindStatusCondition(p.Cluster.Status.Conditions, api.ConditionHibernated).LastTransitionTime
	return !slices.ContainsFunc(p.members, awaited) || p.elapsed(since.Time, stopTimeout)
}

// startAll gives the target to the stopped instances, and withdraws the order.
func (p *pass) startAll() {
	p.r.Step, p.r.PodMissingSince = nil, nil
	for _, i := range p.members {
		if i.Pod != nil && (!i.Stopping() || p.onLostNode(i)) {
			continue
		}
		if !slices.Contains(p.r.Instances, i.Name) {
			p.list(i)
		}
		if p.isPrimary(i) {
			p.r.Step = p.newStep(i)
			p.r.Step.Method = api.UpdateByRecreate
		}
	}
	p.wait(api.ReasonRollingOut, "starting all instances with the changed spec")
}

// failsAfterRestartOfAll reports whether the primary does not start while the Cluster wakes. No
// failover is expected then, so the correction of a bad change need not wait for one.
func (p *pass) failsAfterRestartOfAll(primary *Instance) bool {
	c := meta.FindStatusCondition(p.Cluster.Status.Conditions, api.ConditionHibernated)
	waking := c != nil && c.Reason == api.ReasonWaking
	return waking && primary.failing() && primary.Pod != nil && p.together()
}

// whyOthersNotHealthy makes the last step prove the instances that were restarted with its own.
func (p *pass) whyOthersNotHealthy() string {
	if !p.together() || slices.Contains(p.pending(), p.primary()) {
		return ""
	}
	for _, name := range p.r.Instances {
		i := p.instance(name)
		restarted := i.Pod == nil || i.Stopping() || i.Revision == p.target
		if why := p.whyNotHealthy(i); why != "" && restarted && !p.outOfService(i) && !p.writtenOff(i) {
			return why
		}
	}
	return ""
}

// revertAll reports whether a failure returns all instances to the stable revision, in which case it has ordered that.
func (p *pass) revertAll() bool {
	s := p.r.Step
	if s == nil || s.Method != api.UpdateByRecreate || s.Recreate || len(p.verdict().Upgraded) > 0 {
		return false
	}
	if stable, ok := p.Cluster.WithInputs(p.r.Stable); !ok || stable.Revision() == p.target {
		return false
	}
	p.r.Instances, p.r.Unproven, p.r.PodMissingSince = nil, nil, nil
	p.r.Step = p.newStep(p.primary())
	p.recreate(api.UpdateByRecreate)
	return true
}

// restoreAll withdraws the order of a halted rollout once no Pod has the target.
func (p *pass) restoreAll() {
	hasTarget := func(i *Instance) bool { return i.Pod != nil && i.Revision == p.target }
	if p.Cluster.Hibernated() && p.allStopped() || !slices.ContainsFunc(p.members, hasTarget) {
		p.r.Step = nil
	}
}
