package rollout

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/volumes/claims"
	"cnmsql.co/operator/internal/protocol"
)

// reloadTimeout is how long a manager may take to apply a change or to ask for a restart. Then its Pod is recreated.
const reloadTimeout = 2 * time.Minute

// primaryDownAfter is how long a failed primary must stay the primary before it is updated out of turn. Until then a
// failover is expected, and the primary must not meet a change that no replica has run.
const primaryDownAfter = time.Minute

// startNext starts the next step, or records what it waits for.
func (p *pass) startNext(pending []*Instance) {
	if p.Cluster.Status.PendingTransition() != nil {
		if p.r.State == api.RolloutWaiting {
			p.recheck(poll)
			return
		}
		p.wait(api.ReasonRollingOut, "waiting for the change of primary to finish")
		return
	}
	if at := slices.IndexFunc(pending, p.tooNew); at >= 0 {
		name := pending[at].Name
		p.block(api.ReasonUnsupportedUpgrade, fmt.Sprintf("the data of %s were upgraded, and %s cannot open them: "+
			"kubectl cnmsql reinit %s %s discards them and re-clones it", name, p.Cluster.WantedImage(), p.Cluster.Name, name))
		return
	}
	if !slices.ContainsFunc(pending, p.unfenced) {
		p.pauseForFence(pending[0].Name)
		return
	}
	i := p.nextInstance(pending)
	if p.onLostNode(i) {
		p.wait(api.ReasonInstancesNotReady, "%s is down, and is updated once its node is back or deleted", i.Name)
		return
	}
	if p.needsNewPod(i) && p.waitsForWindow(i) {
		return
	}
	if p.turn(i) > turnDown && !i.failing() {
		if why := p.whyNotNow(i); why != "" {
			p.wait(api.ReasonInstancesNotReady, "%s is next; waiting: %s", i.Name, why)
			return
		}
	}
	if p.needsNewPod(i) && p.waitsForTurn(i) {
		return
	}
	p.list(i)
	p.r.Step, p.d.StartsStep = p.newStep(i), true
	if p.advance() {
		p.wait(api.ReasonRollingOut, "%s is updated", i.Name)
		p.recheck(poll)
	}
}

func (p *pass) pauseForFence(name string) {
	p.set(api.RolloutPaused, api.ReasonFenced, "the rollout is paused because %s is fenced, which keeps its Pod: run kubectl cnmsql fence off %s %s", name, p.Cluster.Name, name)
}

// list gives an instance the target.
func (p *pass) list(i *Instance) {
	unproven := p.outOfService(i) || p.down(i) && !p.failedOnEarlierTarget(i)
	p.unlist(named(i.Name))
	p.dropSuperseded(named(i.Name))
	p.r.Instances = append(p.r.Instances, i.Name)
	if unproven {
		p.r.Unproven = append(p.r.Unproven, i.Name)
	}
}

func (p *pass) newStep(i *Instance) *api.RolloutStep {
	s := &api.RolloutStep{Instance: i.Name, StartedAt: p.now(), Restarts: i.restarts()}
	if i.Pod != nil {
		s.PodUID = i.Pod.UID
	}
	return s
}

// The order of updates. Instances that serve no clients come first: updating them costs nothing, and the change may be
// their repair.
const (
	turnDownPrimary = iota
	turnFailed
	turnDown
	turnReplica
	turnPrimary
	turnLost
	turnFenced
)

// inTurn returns instances in the order of their updates.
func (p *pass) inTurn(instances []*Instance) []*Instance {
	return slices.SortedStableFunc(slices.Values(instances), func(a, b *Instance) int { return p.turn(a) - p.turn(b) })
}

func (p *pass) turn(i *Instance) int {
	if !p.unfenced(i) {
		return turnFenced
	}
	if p.isPrimary(i) {
		since := p.Cluster.Status.PrimaryFailingSince
		down := !i.Running() && (i.failing() || i.Pod == nil)
		if down && (len(p.members) == 1 || since != nil && p.elapsed(since.Time, primaryDownAfter) && !p.verdict().SeriesChange) {
			return turnDownPrimary
		}
		if p.failsAfterRestartOfAll(i) {
			return turnDownPrimary
		}
		return turnPrimary
	}
	if p.onLostNode(i) {
		return turnLost
	}
	if p.failedOnEarlierTarget(i) {
		return turnFailed
	}
	if i.DataGone() && p.verdict().SeriesChange && p.primary().Revision != p.target {
		// It can be cloned only with the primary's series.
		return turnReplica
	}
	if i.Pod == nil || i.failing() || p.outOfService(i) || i.outsideGroup() {
		return turnDown
	}
	return turnReplica
}

// whyNotNow is what keeps a serving instance from being updated.
func (p *pass) whyNotNow(next *Instance) string {
	for _, i := range p.members {
		if why := p.whyNotServing(i); why != "" && !p.outOfService(i) && !p.writtenOff(i) {
			return why
		}
	}
	if len(p.members) == 1 && p.Cluster.Spec.Instances > 1 && next.Ready() && p.needsNewPod(next) && !p.verdict().SeriesChange {
		return "a replica is being added, so that a switchover can replace the restart"
	}
	return ""
}

// yieldStep abandons a step that fencing, a change of primary or an earlier failure has overtaken, so that the order is decided again.
func (p *pass) yieldStep() {
	s := p.r.Step
	if s == nil {
		return
	}
	i, pending := p.instance(s.Instance), p.pending()
	untouched := i.hasOldPod(s) && !i.Stopping() && i.lacks(p.target)
	promoted := p.turn(i) == turnPrimary && untouched && slices.ContainsFunc(pending, func(other *Instance) bool { return other != i && p.turn(other) < turnLost })
	stranded := !p.isPrimary(i) && slices.Contains(pending, p.primary()) && p.turn(p.primary()) == turnDownPrimary
	lost := p.stuckOnLostNode(i)
	overtaken := untouched && i.Running() && s.Method != api.UpdateByRecreate && p.turn(i) != turnFailed &&
		slices.ContainsFunc(pending, p.failedOnEarlierTarget)
	if !promoted && !stranded && !lost && !overtaken && p.unfenced(i) {
		return
	}
	p.r.Step = nil
	if (untouched || lost) && !slices.Contains(p.verdict().Upgraded, i.Name) {
		p.withdraw(named(i.Name))
	}
}

// advance reports whether the step is done. If not, it has set the state.
func (p *pass) advance() bool {
	s := p.r.Step
	i := p.instance(s.Instance)
	if r := i.reload(p.target); r != nil && r.Outcome == protocol.ReloadFailed && i.hasOldPod(s) {
		p.halt(api.ReasonConfigurationRefused, configRejected(i.Name, r.Error), i)
		return false
	}
	if i.hasOldPod(s) && !i.Stopping() && i.Revision != p.target && p.SpecProblem == "" && p.haltOnRejection() {
		return false
	}
	switch p.converge(i, p.target) {
	case applying:
		p.wait(api.ReasonRollingOut, "updating %s: waiting for its manager to apply the change", i.Name)
		return false
	case resizingPod:
		p.wait(api.ReasonRollingOut, "resizing %s in place: waiting for the kubelet (%s)", i.Name, cmp.Or(i.Size.Unfinished, "requested"))
		return false
	case resizingServer:
		p.wait(api.ReasonRollingOut, "resizing %s in place: waiting for its manager to size the server", i.Name)
		return false
	case notResized:
		resizer{p}.checkAgain(i)
		return false
	case needsPod:
		p.requestPod(i)
		return false
	case replacing:
		p.wait(api.ReasonRollingOut, "updating %s: recreating its Pod", i.Name)
		return false
	case arrived:
	}
	if !slices.Contains(p.r.Unproven, i.Name) && !p.proven(i) {
		return false
	}
	p.event(api.EventInstanceUpdated, "%s runs revision %s", i.Name, p.target)
	p.r.Step = nil
	return true
}

// proven reports whether an updated instance has been healthy for minReadySeconds.
func (p *pass) proven(i *Instance) bool {
	s := p.r.Step
	if i.Running() && i.Ready() {
		// From now on a failure of this instance does not count as part of its restart.
		s.Recreate, s.Method = false, ""
	}
	if p.outOfService(i) && !slices.Contains(p.Cluster.Status.ReplicationBrokenInstances, i.Name) {
		// It is being removed, or has diverged meanwhile.
		p.r.Unproven = append(p.r.Unproven, i.Name)
		return true
	}
	if p.yieldsToFailing(i) {
		return true
	}
	if why := cmp.Or(p.whyNotHealthy(i), p.whyOthersNotHealthy()); why != "" {
		s.ReadySince = nil
		p.wait(api.ReasonRollingOut, "updating %s: %s", i.Name, why)
		p.recheck(poll)
		return false
	}
	if s.ReadySince == nil || s.ReadySince.After(p.Now) {
		s.ReadySince = new(p.now())
	}
	if !p.tablesOpen(i) {
		return false
	}
	p.wait(api.ReasonRollingOut, "%s is updated, and must stay healthy for %s (minReadySeconds)", i.Name, p.Cluster.MinReady())
	return p.elapsed(s.ReadySince.Time, p.Cluster.MinReady())
}

// yieldsToFailing reports whether the rollout continues with instances that fail, although this one does not serve yet. It
// may be unable to until the change has repaired them too. Or its node or disk may keep it from starting at all.
func (p *pass) yieldsToFailing(i *Instance) bool {
	serves := p.whyNotServing(i) == "" && !p.primary().RefusesClients()
	if serves || !slices.ContainsFunc(p.pending(), (*Instance).failing) {
		return false
	}
	return i.Running() || !i.failing() && p.elapsed(p.r.Step.StartedAt.Time, podTimeout)
}

// stage is how far the step's instance is from a revision.
type stage int

const (
	applying       stage = iota // its manager may still apply the revision to the running server
	resizingPod                 // the kubelet is changing its CPU or memory
	resizingServer              // its manager is sizing the server for them
	notResized                  // that has just failed
	needsPod                    // its Pod must be deleted
	replacing                   // its Pod is terminating or gone
	arrived                     // it has the revision
)

// converge brings the step's instance to a revision without a restart where it can, and returns how far it is.
func (p *pass) converge(i *Instance, revision string) stage {
	s := p.r.Step
	switch {
	case i.Pod == nil || i.Stopping():
		return replacing
	case !i.hasOldPod(s) && i.Revision == revision:
		return arrived
	case !i.hasOldPod(s):
		// The Pod was created before the step was recorded.
		*s = *p.newStep(i)
	}
	if !s.Recreate && !api.SamePod(i.Revision, revision) {
		if r, to := (resizer{p}), p.decided().ForInstance(i.Name); r.mayResize(i, to) {
			return r.resize(i, to)
		}
	}
	return p.reconfigure(i, revision)
}

// reconfigure waits for the manager to apply a revision, if the present Pod can run it.
func (p *pass) reconfigure(i *Instance, revision string) stage {
	s, r := p.r.Step, i.reload(revision)
	switch {
	case i.reloaded(revision):
		s.Recreate, s.Method = false, ""
		if i.Revision == revision {
			return arrived
		}
		// The step continues once the annotation has been read back.
		p.annotate(i, revision)
		return applying
	case i.Revision == revision && (s.ReadySince != nil || !i.failing() && i.Report == nil):
		return arrived
	case s.Recreate, !api.SamePod(i.Revision, revision), i.failing(), r != nil && r.Outcome == protocol.ReloadNeedsRestart,
		p.elapsed(s.StartedAt.Time, resizer{p}.reloadTime(r)):
		return needsPod
	}
	return applying
}

// requestPod has the topology recreate the step's Pod.
func (p *pass) requestPod(i *Instance) {
	s := p.r.Step
	if p.waitsForWindow(i) || !p.isPrimary(i) && p.waitsForTurn(i) {
		return
	}
	if why := claims.Deleted(claims.KeptByPod(&i.Instance)); why != "" {
		s.Recreate, s.Method = false, ""
		p.block(api.ReasonVolumeDeleted, why+", and recreating the Pod would complete it; see the condition "+api.ConditionVolumesReady)
		return
	}
	if p.requestAll(i) {
		return
	}
	if !p.isPrimary(i) {
		p.recreate(s.Method)
		p.wait(api.ReasonRollingOut, "updating %s: recreating its Pod", i.Name)
		return
	}
	p.requestPrimaryPod(i)
}

// requestPrimaryPod may have to wait for the user or for a replica.
func (p *pass) requestPrimaryPod(i *Instance) {
	s, name := p.r.Step, p.Cluster.Name
	method := api.UpdateBySwitchover
	// A group does not keep the role for a primary that restarts.
	inPlace := p.Cluster.Spec.PrimaryUpdateMethod == api.UpdateByRestart && !p.verdict().SeriesChange && !p.Cluster.UsesGroup()
	if len(p.members) == 1 || i.failing() || inPlace {
		method = api.UpdateByRestart
	}
	switch {
	case p.Cluster.UpdateStrategy() == api.UpdateSupervised && !i.failing():
		s.Recreate, s.Method = false, ""
		remedy := fmt.Sprintf("kubectl cnmsql restart %s %s", name, i.Name)
		if len(p.members) > 1 {
			remedy = fmt.Sprintf("kubectl cnmsql promote %s INSTANCE, or %s", name, remedy)
		}
		p.set(api.RolloutWaitingForUser, api.ReasonWaitingForUser, "only the primary %s is left, and it needs a restart: run %s", i.Name, remedy)
		p.announce(api.EventWaitingForUser, false)
	case method == api.UpdateBySwitchover && p.Cluster.Status.PendingTransition() == nil && !slices.ContainsFunc(p.members, p.canTakeOver):
		s.Recreate, s.Method = false, ""
		remedy := "repair or add a replica"
		if !p.Cluster.UsesGroup() {
			remedy += ", or set spec.primaryUpdateMethod to restart, which stops writes until the primary is back"
		}
		p.wait(api.ReasonNoSwitchoverTarget, "the primary %s needs a restart, and no updated replica can take over: %s", i.Name, remedy)
	case p.waitsForTurn(i):
	case method == api.UpdateByRestart:
		p.recreate(method)
		p.wait(api.ReasonRollingOut, "updating the primary %s: recreating its Pod; writes stop until it is back", i.Name)
	case p.Cluster.Status.PendingTransition() == nil && !slices.ContainsFunc(p.members, p.canTakeOverNow):
		p.recreate(method)
		p.wait(api.ReasonRollingOut, "updating the primary %s: waiting up to %.0f minutes for an updated replica to load its buffer pool",
			i.Name, protocol.MaxWarmUp.Minutes())
	default:
		p.recreate(method)
		p.wait(api.ReasonRollingOut, "updating the primary %s: switching over to an updated replica%s", i.Name, p.abortedSwitchover())
	}
}

// abortedSwitchover returns a clause with the cause of the step's last aborted switchover; empty if there was none.
func (p *pass) abortedSwitchover() string {
	f := p.Cluster.Status.Failback
	if f == nil || f.EndedAt.Before(&p.r.Step.StartedAt) {
		return ""
	}
	return fmt.Sprintf("; an attempt was aborted because of %s (%s), and is repeated after a pause", f.Instance, f.Reason)
}

func (p *pass) recreate(method api.PrimaryUpdateMethod) {
	s := p.r.Step
	if !s.Recreate {
		s.StartedAt = p.now()
	}
	s.Recreate, s.Method, s.ReadySince = true, method, nil
}
