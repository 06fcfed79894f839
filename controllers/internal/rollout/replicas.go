package rollout

import "slices"

// writtenOff reports whether a replica is down, and was before this rollout updated it. One that went down after its
// update holds the rollout up, because the change may be the cause.
func writtenOff(p *pass, i *Instance) bool {
	return p.Cluster.Status.Down(i.Name) && (!slices.Contains(p.r.Instances, i.Name) || slices.Contains(p.r.Unproven, i.Name))
}

// onLostNode reports whether a replica is down and nothing can update its Pod, which only its kubelet could stop.
func onLostNode(p *pass, i *Instance) bool {
	return p.Cluster.Status.Down(i.Name) && i.KubeletSilent()
}

// stuckOnLostNode reports whether the step's instance lost its node before it got the change. Every terminating Pod is
// unreachable for a moment.
func stuckOnLostNode(p *pass, i *Instance) bool {
	s := p.r.Step
	return onLostNode(p, i) && i.hasOldPod(s) && i.Revision != p.target && p.elapsed(s.StartedAt.Time, schedulingTimeout)
}

// mayLag reports whether a rollout does not wait for a replica to catch up. It is no switchover target.
func mayLag(p *pass, i *Instance) bool {
	return !p.isPrimary(i) && (i.Delayed() || p.Cluster.Spec.NeverPromotes(i.Name))
}

// unreadyByLag reports whether a replica's lag explains why its Pod is not Ready.
func unreadyByLag(p *pass, i *Instance) bool {
	lag, known := i.Lag()
	limit := p.Cluster.MaxReadyLag()
	return i.Pod.Trouble == "" && (limit > 0 && (!known || lag > limit) || i.appliesDelayedBacklog())
}

// appliesDelayedBacklog reports whether a delayed MariaDB replica must apply its relay log before it receives again, as
// after a restart or a change of primary.
func (i *Instance) appliesDelayedBacklog() bool {
	return i.Delayed() && !i.ReceiverRunning() && !i.Report.MySQL.Unapplied().IsEmpty()
}
