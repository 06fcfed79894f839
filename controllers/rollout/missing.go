package rollout

import (
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// haltOnMissingPod reports whether a listed instance has had no Pod for too long, in which case it has halted the rollout.
func (p *pass) haltOnMissingPod() bool {
	at := slices.IndexFunc(p.r.Instances, func(name string) bool { return p.lacksPod(p.instance(name)) })
	if at < 0 {
		p.r.PodMissingSince = nil
		return false
	}
	if since := p.r.PodMissingSince; since == nil || since.After(p.Now) {
		p.r.PodMissingSince = new(p.now())
	}
	if !p.elapsed(p.r.PodMissingSince.Time, podTimeout) {
		return false
	}
	i := p.instance(p.r.Instances[at])
	// The dry run supplies the cause.
	p.d.DryRun, p.d.Replaced = true, []string{i.Name}
	reason, problem := api.ReasonServerDoesNotStart, fmt.Sprintf("the new Pod of %s was not created within %s (see the Cluster's events)", i.Name, podTimeout)
	if p.PodRefused != "" {
		reason, problem = api.ReasonPodRefused, fmt.Sprintf("the new Pod of %s is rejected: %s", i.Name, p.PodRefused)
	}
	p.halt(reason, problem, i)
	return true
}

// lacksPod reports whether an instance should have a Pod, has none, and a halt would change something.
func (p *pass) lacksPod(i *Instance) bool {
	volumeBusy := slices.ContainsFunc(i.Volumes, func(v snapshot.Volume) bool { return v.Expanding || v.Terminating })
	// Only the user can bring back the primary's PVC.
	volumeBusy = volumeBusy || p.isPrimary(i) && len(i.MissingVolumes) > 0
	excused := slices.Contains(p.r.Unproven, i.Name) && p.outOfService(i)
	if i.Pod != nil || volumeBusy || excused || p.hibernating() || p.Cluster.Status.Discarding(i.Name) != nil {
		return false
	}
	return p.r.State != api.RolloutHalted || !p.keepsTarget(i)
}

// keepsTarget reports whether an instance cannot return to the stable revision, because its data were upgraded. Without
// a Pod there is no report, so any instance that may have run a new image keeps it.
func (p *pass) keepsTarget(i *Instance) bool {
	if slices.Contains(p.verdict().Upgraded, i.Name) {
		return true
	}
	s := p.r.Step
	neverRan := s != nil && s.Instance == i.Name && s.ReadySince == nil && (s.Recreate || s.PodUID == "")
	return i.Pod == nil && p.r.Version != "" && !neverRan
}
