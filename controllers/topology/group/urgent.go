package group

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/topology/switchover/catchup"
)

// failureTimeout is how long the operator tolerates a primary that the group keeps but clients cannot use.
const failureTimeout = 15 * time.Second

// primaryStopping switches over before the primary leaves the group.
func primaryStopping(p *plan.Plan) bool {
	i := p.Primary()
	if !i.Stopping() {
		return false
	}
	if !i.Report.Stopping && primaryUnroutable(p) {
		return true // its kubelet may never learn of the deletion
	}
	p.SetOutcome(api.PhaseDegraded, api.ReasonInstancesNotReady, "the primary %s is being stopped%s", i.Name, afterLeaving(p))
	if to := urgentTarget(p, anySecondary); to != "" && p.SwitchoverOnDrain() && !catchup.DelaysEviction(p, p.Instance(to)) {
		startSwitchover(p, departureCause(p, api.CauseStopping), to, "the primary's Pod is being stopped")
	}
	return true
}

// primaryFenced switches over before a fenced primary leaves the group.
func primaryFenced(p *plan.Plan) bool {
	name := p.Status.CurrentPrimary
	if !p.Fenced(name) {
		return false
	}
	p.SetOutcome(api.PhaseDegraded, api.ReasonFenced, "the primary %s is fenced%s", name, afterLeaving(p))
	if to := urgentTarget(p, anySecondary); to != "" {
		startSwitchover(p, departureCause(p, api.CauseFenced), to, "the primary is fenced")
	}
	return true
}

// departureCause is CauseUnreachable once the primary has failed to hand over, so that the target makes the request. A
// primary that cannot reach the API server neither hands over nor leaves.
func departureCause(p *plan.Plan, cause api.TransitionCause) api.TransitionCause {
	if f := p.Status.Failback; f != nil && f.Instance == p.Status.CurrentPrimary && !p.Primary().Report.Stopping {
		return api.CauseUnreachable
	}
	return cause
}

func afterLeaving(p *plan.Plan) string {
	if len(others(Agreed(p.View), p.Status.CurrentPrimary)) == 0 {
		return ", and the group has no other member"
	}
	return "; the group elects another once it has left"
}

// primaryUnroutable switches over from a primary whose Pod has not been Ready for failureTimeout, if that helps: the
// successor's Pod must be Ready.
func primaryUnroutable(p *plan.Plan) bool {
	since := p.Status.PrimaryUnroutedSince
	if since == nil || !elapsed(p, since.Time, failureTimeout) {
		return false
	}
	// A sidecar that fails here may fail in every Pod, and must not cause one switchover after another.
	bySidecar := p.Primary().Pod.TroubleReason == api.ReasonSidecarNotReady
	to := urgentTarget(p, func(i *snapshot.Instance) bool { return i.Pod.Ready && (!bySidecar || !i.Pod.SidecarUnstable) })
	if to == "" {
		return false
	}
	p.SetOutcome(api.PhaseDegraded, api.ReasonPrimaryUnreachable, "-rw does not route to the primary %s because its Pod is not Ready", p.Status.CurrentPrimary)
	if !blockedByCooldown(p) {
		startSwitchover(p, api.CauseUnreachable, to, "-rw does not route to the primary")
	}
	return true
}

// primaryStorageFailed switches over from a primary whose volume has failed for failureTimeout. Its commits may hang,
// and the switchover with them. Its Pod is deleted then, so that the group elects.
func primaryStorageFailed(p *plan.Plan) bool {
	i, v := p.Primary(), Evidence(p.View)
	if v.State != health.StorageFailed {
		return false
	}
	if !p.HadReason(api.ReasonVolumeNotWritable) {
		p.Warn(api.EventVolumeNotWritable, "the primary %s cannot write: %s", i.Name, v.Why)
	}
	p.SetOutcome(api.PhaseDegraded, api.ReasonVolumeNotWritable, "the primary %s cannot write: %s; if the volume is full, free disk space or expand it; if it is read-only, failing or hung, check the disk", i.Name, v.Why)
	since := p.Status.PrimaryFailingSince
	if since == nil || !elapsed(p, since.Time, failureTimeout) {
		return true
	}
	if len(targets(p.View, anySecondary)) == 0 {
		stopLastMember(p)
		return true
	}
	if blockedByCooldown(p) {
		return true
	}
	writes := func(k *snapshot.Instance) bool { return !failover.MayShareStall(p.View, k) }
	if len(targets(p.View, writes)) == 0 {
		p.AddNote("it is replaced once a secondary's test write succeeds")
		p.Recheck(time.Second)
		return true
	}
	f := p.Status.Failback
	if tried := f != nil && f.Instance == i.Name && f.EndedAt.After(since.Time); tried && Successor(p.View) != "" {
		p.Act(plan.Action{Kind: plan.DeletePod, Instance: i.Name, PodUID: i.Pod.UID, Why: "it can neither write nor hand over: " + v.Why,
			Done: plan.OnDone(api.EventInstanceReplaced, "recreating Pod %s, so that the group elects another primary: %s", i.Name, v.Why)})
	} else if to := urgentTarget(p, writes); to != "" {
		startSwitchover(p, api.CauseFailed, to, "the primary cannot write")
	}
	return true
}

// blockedByCooldown reports whether the failover cooldown blocks replacing the primary, and adds that to the status.
func blockedByCooldown(p *plan.Plan) bool {
	c := failover.CooldownOf(p)
	if c.Active() {
		p.AddNote("replacing it is " + c.String())
		p.Recheck(max(c.Left, time.Second))
	}
	return c.Active()
}
