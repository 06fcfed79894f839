package rollout

import "slices"

// writtenOff reports whether a replica is down, and was before this rollout updated it. One that went down after its
// update holds the rollout up, because the change may be the cause.
func (p *pass) writtenOff(i *Instance) bool {
	return p.down(i) && (!slices.Contains(p.r.Instances, i.Name) || slices.Contains(p.r.Unproven, i.Name))
}

func (p *pass) down(i *Instance) bool { return p.Cluster.Status.Down(i.Name) || i.repelled() }

func (i *Instance) repelled() bool { return i.Pod != nil && i.Pod.Repelled }

// stuckOnLostNode reports whether the step's instance lost its node before it got the change. Every terminating Pod is
// unreachable for a moment.
func (p *pass) stuckOnLostNode(i *Instance) bool {
	s := p.r.Step
	return p.onLostNode(i) && i.hasOldPod(s) && i.Revision != p.target && p.elapsed(s.StartedAt.Time, schedulingTimeout)
}

// appliesDelayedBacklog reports whether a delayed MariaDB replica must apply its relay log before it receives again, as
// after a restart or a change of primary.
func (i *Instance) appliesDelayedBacklog() bool {
	return i.Delayed() && !i.ReceiverRunning() && !i.Report.MySQL.Unapplied().IsEmpty()
}
