package rollout

import (
	"cmp"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Decide computes the next state of a Cluster's rollout. It does not change its input.
func Decide(in Input) Decision {
	p := newPass(in)
	switch c := in.Cluster; {
	case c.Spec.PrimaryUpdateStrategy == "":
		// The CRD may be older than status.rollout.
		p.annotateReloaded()
		return p.d
	case c.Status.CurrentPrimary == "":
		// Before the first promotion, a corrected spec applies at once.
		p.d.Status = c.Status.Rollout.DeepCopy()
		return p.d
	case OvertakesCatalog(c):
		// The catalog's reconciler withdraws the image first, and needs the stored status for that.
		p.d.Status = c.Status.Rollout.DeepCopy()
		return p.d
	}
	p.run()
	p.nameCatalog()
	p.r.ObservedGeneration = in.Cluster.Generation
	p.r.Retry = in.Cluster.Annotations[api.AnnotationRolloutRetry]
	p.d.Status = p.r
	return p.d
}

// AwaitsFirstStatus reports whether a Cluster with a primary still lacks status.rollout. That write must not be put off:
// until it stores the stable revision, a change reaches new Pods unchecked and cannot be rolled back.
func AwaitsFirstStatus(c *api.Cluster) bool {
	return c.Spec.PrimaryUpdateStrategy != "" && c.Status.CurrentPrimary != "" && c.Status.Rollout == nil
}

func (p *pass) run() {
	if p.manual() && (!p.r.Underway() || p.r.Target != p.target || p.restartRequested()) {
		p.leaveToUser()
		return
	}
	p.forgetRemoved()
	p.annotateUnknown()
	switch {
	case !p.r.Open() && len(p.pending()) == 0:
		p.close(p.Cluster.RevisionInputs())
		return
	case !p.r.Open() || p.r.Target != p.target:
		p.open()
	case p.r.State == api.RolloutHalted && p.Cluster.Annotations[api.AnnotationRolloutRetry] != p.r.Retry:
		p.r.State, p.r.Checked, p.r.Version, p.r.Step = api.RolloutChecking, false, "", nil
	}
	p.releaseSuperseded()
	// A start in the future is by another operator's clock, and would put off the step's timeouts.
	if s := p.r.Step; s != nil && s.StartedAt.After(p.Now) {
		s.StartedAt = p.now()
	}
	if p.r.State == api.RolloutHalted {
		// Another instance may have received the target, or an earlier one, before the halt.
		if p.restore(); !p.restoring() && !p.haltOnFailure() {
			p.restoreLeftBehind()
		}
		return
	}
	p.progress()
}

// progress finishes the present step, then starts the next one or completes the rollout.
func (p *pass) progress() {
	if p.followStop() {
		return
	}
	if p.hibernating() {
		p.r.PodMissingSince = nil
		p.pause("the Cluster is hibernated")
		return
	}
	if p.haltOnFailure() {
		return
	}
	if why := p.whyPaused(); why != "" {
		p.pause(why)
		return
	}
	if s := p.r.Step; s != nil && p.r.State == api.RolloutPaused {
		s.StartedAt = p.now()
	}
	p.yieldStep()
	p.yieldToRepair()
	if p.r.Step != nil && !p.advance() {
		return
	}
	pending := p.pending()
	if len(pending) == 0 {
		p.complete()
	} else if p.check(pending) {
		p.startNext(pending)
	}
}

// open starts a rollout of the present spec. Instances that an unfinished rollout has updated keep what they run.
func (p *pass) open() {
	unproven := slices.Clone(p.r.Unproven)
	// An instance without a Pod may have run the former target, and may have upgraded its data.
	stale := slices.DeleteFunc(slices.Clone(p.r.Instances), func(name string) bool {
		i := p.instance(name)
		return i.Pod == nil || i.Revision == p.want(name)
	})
	p.withdraw(func(name string) bool { return slices.Contains(stale, name) })
	old := *p.r
	next := api.RolloutStatus{
		State: api.RolloutChecking, Target: p.target, TargetInputs: p.Cluster.RevisionInputs(), StartedAt: new(p.now()),
		Stable: old.Stable, Superseded: old.Superseded, StableVersion: cmp.Or(old.StableVersion, p.Cluster.Status.ServerVersion),
		Unproven: unproven,
	}
	if len(old.Instances) > 0 && old.TargetInputs != "" {
		next.Superseded = append(next.Superseded, api.SupersededRevision{Instances: old.Instances, Inputs: old.TargetInputs})
	}
	*p.r = next
}

// complete makes the target the stable revision once it has a running primary.
func (p *pass) complete() {
	if !p.r.Checked {
		p.close(p.r.TargetInputs)
		return
	}
	if primary := p.primary(); !primary.Running() {
		p.wait(api.ReasonInstancesNotReady, "all instances are updated; waiting for the primary: %s", p.whyNotServing(primary))
		return
	}
	p.event(api.EventRolloutCompleted, "all instances run revision %s", p.target)
	p.close(p.r.TargetInputs)
}

func (p *pass) close(stable string) {
	*p.r = api.RolloutStatus{State: api.RolloutComplete, Target: p.target, Stable: stable}
}

// leaveToUser ends any rollout, so that Pods are built from the present spec. It keeps a stable revision for a later
// change of strategy only while all Pods run that revision.
func (p *pass) leaveToUser() {
	p.annotateReloaded()
	allRun := func(revision string) bool {
		return !slices.ContainsFunc(p.members, func(i *Instance) bool { return i.Pod != nil && i.Revision != revision })
	}
	switch stable, ok := p.Cluster.WithInputs(p.r.Stable); {
	case allRun(p.target) && p.primary().Pod != nil:
		p.close(p.Cluster.RevisionInputs())
	case ok && allRun(stable.Revision()):
		p.close(p.r.Stable)
	default:
		p.close("")
	}
}

// annotateReloaded records the present spec's revision on the Pods that the user has reloaded.
func (p *pass) annotateReloaded() {
	for _, i := range p.members {
		if i.Revision != p.target && i.reloaded(p.target) {
			p.annotate(i, p.target)
		}
	}
}

// annotateUnknown accepts the Pods of other operator versions as they are.
func (p *pass) annotateUnknown() {
	for _, i := range p.members {
		if i.Pod != nil && !api.KnownRevision(i.Revision) {
			p.annotate(i, p.want(i.Name))
		}
	}
}

// forgetRemoved drops the instances that were scaled away.
func (p *pass) forgetRemoved() {
	gone := func(name string) bool { return !slices.Contains(p.Cluster.Status.InstanceNames, name) }
	p.unlist(gone)
	p.dropSuperseded(gone)
	if s := p.r.Step; s != nil && gone(s.Instance) {
		p.r.Step = nil
	}
}

// releaseSuperseded returns an instance to the stable revision if it is re-cloned, or fails on a superseded one.
func (p *pass) releaseSuperseded() {
	p.dropSuperseded(func(name string) bool {
		i := p.instance(name)
		return p.Cluster.Status.Discarding(name) != nil || i.failing() && !slices.Contains(p.verdict().Upgraded, name)
	})
}

// restartRequested reports whether the user restarts an instance that lacks the target. Under the manual strategy,
// that must apply the present spec.
func (p *pass) restartRequested() bool {
	order := api.ParseRestart(p.Cluster.Annotations[api.AnnotationRestart])
	return slices.ContainsFunc(p.pending(), func(i *Instance) bool {
		return i.Pod != nil && order.Means(i.Name) && i.Pod.RestartOrder != order.Value
	})
}

// pause withdraws the order to delete a Pod, unless its deletion has begun.
func (p *pass) pause(why string) {
	if s := p.r.Step; s != nil {
		s.ReadySince = nil
		if i := p.instance(s.Instance); i.hasOldPod(s) && !i.Stopping() {
			s.Recreate, s.Method = false, ""
		}
	}
	p.set(api.RolloutPaused, api.ReasonRolloutPaused, "the rollout is paused because %s", why)
}
