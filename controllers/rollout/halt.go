package rollout

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/internal/protocol"
)

// How old a Pod that does not run must be before that halts the rollout.
const (
	// podTimeout lets the kubelet retry a pull or a mount.
	podTimeout = time.Minute
	// schedulingTimeout lets an autoscaler add a node.
	schedulingTimeout = 5 * time.Minute
)

// haltOnFailure reports whether an updated instance has failed, in which case it has halted the rollout.
func (p *pass) haltOnFailure() bool {
	for _, name := range p.r.Instances {
		i := p.instance(name)
		if i.Pod == nil || i.Stopping() || i.Revision != p.target || p.excused(i) || !p.unfenced(i) {
			continue
		}
		if p.r.State == api.RolloutHalted && slices.Contains(p.verdict().Upgraded, name) {
			continue // it cannot be restored
		}
		if reason, message := p.failure(i); message != "" {
			p.halt(reason, message, i)
			return true
		}
	}
	return p.haltOnMissingPod()
}

// excused reports whether an updated instance's failure is put down to a fault that it had before.
func (p *pass) excused(i *Instance) bool {
	if !slices.Contains(p.r.Unproven, i.Name) {
		return false
	}
	if (i.failing() && p.failoverIsStuck()) || (i.failsToStart() && p.stepIsStuck()) {
		return false
	}
	// An applier error from before the update returns before the status lists it again.
	return p.outOfService(i) || i.Running() || p.writtenOff(i)
}

// failoverIsStuck reports whether a failed primary has not been replaced, and no update can repair it. The election may
// be waiting for a replica that the change keeps from starting.
func (p *pass) failoverIsStuck() bool {
	since := p.Cluster.Status.PrimaryFailingSince
	return since != nil && p.elapsed(since.Time, primaryDownAfter) && p.turn(p.primary()) != turnDownPrimary
}

// stepIsStuck reports whether the step cannot take its instance down, for no other cause than replicas that do not start.
// Waiting would not help, and the change may be why they do not.
func (p *pass) stepIsStuck() bool {
	s := p.r.Step
	if s == nil || p.r.State != api.RolloutProgressing {
		return false
	}
	i := p.instance(s.Instance)
	waits := (s.Recreate && s.Method == "") || p.r.Reason == api.ReasonNoSwitchoverTarget
	otherCause := slices.ContainsFunc(p.members, func(m *Instance) bool {
		available := p.whyNotServing(m) == "" && (m.Ready() || p.mayLag(m) || m.RefusesClients())
		return !available && !m.failsToStart() && !p.outOfService(m)
	})
	return waits && i.hasOldPod(s) && i.Running() && !i.Stopping() && !otherCause && p.elapsed(s.StartedAt.Time, podTimeout)
}

// failure is how an instance fails with the target; empty if it does not, or not yet.
func (p *pass) failure(i *Instance) (reason, message string) {
	problem, reason := health.Problem(&i.Instance)
	timeout := podTimeout
	if i.Pod.TroubleReason == api.ReasonPodUnschedulable {
		timeout = schedulingTimeout
	}
	switch {
	case i.Pod.Trouble != "" && !i.Pod.Overdue && p.elapsed(i.CreatedAt, timeout):
		return reason, problem
	case problem != "" && i.Report != nil && i.Report.Provision == nil && i.Report.Server.FailedStarts > 0:
		return reason, problem
	case i.Running() && !p.isPrimary(i):
		if fault := i.Report.MySQL.Replication.Fault(); fault != nil && fault.Applier {
			return api.ReasonReplicationBroken, i.Name + ": " + fault.String()
		}
		if g := i.Report.Group(); g != nil && g.ApplierErrno != 0 && !g.Serves() {
			return api.ReasonReplicationBroken, fmt.Sprintf("%s: its applier stopped with error %d", i.Name, g.ApplierErrno)
		}
	}
	if s := p.r.Step; s != nil && s.Instance == i.Name {
		return api.ReasonServerDoesNotStart, p.stepFailure(i, problem)
	}
	return "", ""
}

// stepFailure covers the instance that is still proving the target: any crash counts, and so does a slow start.
func (p *pass) stepFailure(i *Instance, problem string) string {
	s, before := p.r.Step, int32(0)
	if i.hasOldPod(s) {
		before = s.Restarts
	}
	delay := time.Duration(p.Cluster.Spec.MaxStartDelay) * time.Second
	switch {
	case i.Report != nil && i.Report.Provision.Busy():
	case problem == "" && i.Report != nil && i.Report.Server.State == protocol.ServerDown && i.Restarts <= before:
		// The manager reports an exit before it has read the server's error. The next report has it.
	case i.restarts() > before:
		cause := "see kubectl describe pod " + i.Name
		if i.Report != nil {
			cause = cmp.Or(i.Report.Server.LastError, i.Report.Server.LastExit, cause)
		}
		return cmp.Or(problem, i.Name+" crashed after its update: "+strings.TrimSuffix(cause, "."))
	case !i.hasOldPod(s) && !i.Running() && !i.Pod.Ready && p.elapsed(i.CreatedAt, delay) && p.elapsed(s.StartedAt.Time, delay):
		// The Pod's age compares two clocks; the step's includes the old Pod's shutdown.
		return cmp.Or(problem, fmt.Sprintf("%s did not start within maxStartDelay (%s)", i.Name, delay))
	}
	return ""
}

// halt stops the rollout and takes the target away from the failed instance. failed is nil if a check failed.
func (p *pass) halt(reason, problem string, failed *Instance) {
	if failed != nil && p.revertAll() {
		p.setHalted(reason, problem+"; all instances are returned to the previous spec")
		return
	}
	upgraded := p.verdict().Upgraded
	if failed != nil && p.keepsTarget(failed) {
		upgraded = append(upgraded, failed.Name)
	}
	p.r.Step, p.r.PodMissingSince = nil, nil
	p.withdraw(func(name string) bool {
		i := p.instance(name)
		return !slices.Contains(upgraded, name) && (i == failed || i.Pod != nil && i.Revision != p.target)
	})
	switch {
	case failed == nil || failed.Pod != nil && failed.Revision != p.target:
	case failed.Pod == nil && slices.Contains(upgraded, failed.Name):
		problem += fmt.Sprintf("; %s keeps the new image, because its data may have been upgraded", failed.Name)
	case slices.Contains(upgraded, failed.Name):
		problem += fmt.Sprintf("; %s keeps the new image, because its data were upgraded", failed.Name)
	case p.want(failed.Name) != p.target:
		problem += fmt.Sprintf("; %s is returned to the previous spec", failed.Name)
		p.r.Step = p.newStep(failed)
		p.restore()
	}
	p.setHalted(reason, problem)
}

func (p *pass) setHalted(reason, problem string) {
	p.set(api.RolloutHalted, reason, "the rollout is halted: %s; correct or revert the spec%s, or run kubectl cnmsql rollout retry %s",
		problem, p.suspects(), p.Cluster.Name)
	p.d.Events = append(p.d.Events, Event{Warning: true, Reason: api.EventRolloutHalted, Message: p.r.Message})
}

// restore returns the failed instance of a halted rollout to the stable revision. A primary is restarted in place: a
// switchover would promote a replica that runs the failed revision.
func (p *pass) restore() {
	if p.r.Step == nil {
		return
	}
	if p.r.Step.Method == api.UpdateByRecreate {
		p.restoreAll()
		return
	}
	i := p.instance(p.r.Step.Instance)
	switch stage := p.converge(i, p.want(i.Name)); {
	case stage == needsPod && p.isPrimary(i):
		p.recreate(api.UpdateByRestart)
	case stage == needsPod:
		p.recreate("")
	case stage == arrived && i.Running() && (i.Ready() || p.outOfService(i) || p.mayLag(i)):
		p.event(api.EventInstanceRestored, "%s runs the previous spec again", i.Name)
		p.r.Step = nil
	}
}

// restoreLeftBehind returns the next failing instance of a halted rollout to the stable revision. The halt keeps its
// message, because that instance may have another fault.
func (p *pass) restoreLeftBehind() {
	at := slices.IndexFunc(p.members, p.leftBehind)
	if at < 0 {
		return
	}
	i := p.members[at]
	p.withdraw(named(i.Name))
	p.r.Step = p.newStep(i)
	p.restore()
}

// leftBehind reports whether an instance fails on a revision that haltOnFailure does not take away from it. That is an
// earlier target, or the present one if the instance is unproven or a restart of all instances did not reach its Pod.
func (p *pass) leftBehind(i *Instance) bool {
	if !i.failing() || i.Pod == nil {
		return false
	}
	want, unproven := p.want(i.Name), slices.Contains(p.r.Unproven, i.Name)
	replaceable := !i.Stopping() && p.unfenced(i) && !p.onLostNode(i)
	if i.Revision != p.target {
		mayBeTheChange := p.downOnEarlierTarget(i) || unproven && replaceable && i.failsToStart()
		return mayBeTheChange && want != i.Revision && want != p.target
	}
	stable, ok := p.Cluster.WithInputs(p.r.Stable)
	canReturn := ok && stable.Revision() != p.target && !p.keepsTarget(i)
	// haltOnFailure gives any other instance time to start.
	overlooked := want != p.target || unproven
	return canReturn && replaceable && overlooked
}

// restoring reports whether the halt's step is still needed. A replica that has the previous spec does not hold up the
// next failed instance. It may become Ready only once that one is back and a failover has completed, or stay down.
func (p *pass) restoring() bool {
	if p.r.Step == nil {
		return false
	}
	i := p.instance(p.r.Step.Instance)
	staysDown := i.Pod != nil && !i.hasOldPod(p.r.Step) && p.down(i) && (i.failing() || i.KubeletSilent())
	settled := i.Running() || staysDown
	if p.isPrimary(i) {
		// It is not Ready before a replica is back.
		settled = i.RefusesClients()
	}
	return !settled || i.Stopping() || i.Revision != p.want(i.Name)
}
