package switchover

import (
	"fmt"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/lifecycle"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/topology/switchover/catchup"
	"cnmsql.co/operator/controllers/topology/transition"
)

// MayTakeOver selects the successors of a primary that is restarted. In a rollout the successor must be updated, or a
// second switchover would follow. It must also have loaded its buffer pool.
func MayTakeOver(p *plan.Plan) func(*snapshot.Instance) bool {
	return func(i *snapshot.Instance) bool { return readyToSucceed(p, i) && !i.Report.WarmingUp() }
}

// PrimaryRestarts switches over when the primary is the last instance left to restart, or to move to other volumes.
func PrimaryRestarts(p *plan.Plan) bool {
	cause := lifecycle.HandoverCause(p)
	if cause == "" {
		return false
	}
	to, _ := successor(p, MayTakeOver(p))
	if to == "" || !MayStart(p, api.CauseRestart, to) {
		return false
	}
	transition.StartSwitchover(p, api.CauseRestart, to, cause)
	p.Event(api.EventSwitchoverStarted, "switching over from %s to %s because %s", p.Status.CurrentPrimary, to, cause)
	return true
}

// Handover returns what a primary that needs a restart waits for before a replica takes over, or "".
func Handover(p *plan.Plan) string {
	if why := WarmUpWait(p, election.SwitchoverBlocker); why != "" {
		return why
	}
	_, why := successor(p, MayTakeOver(p))
	if why != "" && !lifecycle.UpdatesPrimary(p) && !lifecycle.MovesPrimary(p) && election.BestReplica(p.View, MayTakeOver(p)) == "" {
		// Its replicas may be beyond repair until it is restarted, as after a change of the MySQL series.
		why += " (repair a replica, or set spec.enableSwitchoverOnDrain to false to restart the primary in place, with downtime)"
	}
	return why
}

// PrimaryStopping switches over when the primary's Pod is being stopped.
func PrimaryStopping(p *plan.Plan) bool {
	i := p.Primary()
	if i == nil || !i.Stopping() || !p.SwitchoverOnDrain() || p.Pending() != nil || !i.Leads(p.Status) {
		return false
	}
	p.SetOutcome(api.PhaseDegraded, api.ReasonInstancesNotReady, "%s is being stopped, and no replica can take over", i.Name)
	p.Recheck(time.Second)
	if to := election.BestReplica(p.View, election.WithAllTables(p.View, nil)); to != "" && !catchup.DelaysEviction(p, p.Instance(to)) {
		transition.StartSwitchover(p, api.CauseStopping, to, "the primary's Pod is being stopped")
		p.Event(api.EventSwitchoverStarted, "switching over from %s to %s because the primary's Pod is being stopped", i.Name, to)
	}
	return true
}

// CordonCause returns why a primary whose Pod counts as cordoned must move.
func CordonCause(p *plan.Plan) string {
	if p.Primary().Pod.DeletionRequested {
		return "the primary's Pod is about to be deleted"
	}
	return "the primary's node is cordoned"
}

// PrimaryCordoned switches over from a healthy primary whose node is about to be drained, or whose Pod to be deleted.
func PrimaryCordoned(p *plan.Plan) bool {
	i := p.Primary()
	if i == nil || i.Pod == nil || !i.Pod.Cordoned || !p.SwitchoverOnDrain() || p.Pending() != nil {
		return false
	}
	elsewhere := func(i *snapshot.Instance) bool { return !i.Pod.Cordoned && i.Pod.Ready }
	if election.BestReplica(p.View, elsewhere) == "" {
		p.Note = CordonCause(p) + ", and no replica on another node can take over"
		return false
	}
	to, why := successor(p, elsewhere)
	if to == "" || !MayStart(p, api.CauseCordoned, to) {
		p.Note = plan.Join(CordonCause(p), why)
		return false
	}
	transition.StartSwitchover(p, api.CauseCordoned, to, CordonCause(p))
	p.Event(api.EventSwitchoverStarted, "switching over from %s to %s because %s", i.Name, to, CordonCause(p))
	return true
}

// successor returns the switchover target for a primary that is still serving, and why it cannot take over yet. It
// is the best caught-up replica, or else the one to wait for. It is empty if there is none, or switchovers are paused.
func successor(p *plan.Plan, may func(*snapshot.Instance) bool) (to, why string) {
	may = election.WithAllTables(p.View, may)
	eligible := func(i *snapshot.Instance) bool {
		return i.Name != p.Status.CurrentPrimary && election.SwitchoverBlocker(p.View, i.Name) == "" && may(i)
	}
	ready := func(i *snapshot.Instance) bool { return eligible(i) && catchup.Ready(p.View, i) }
	to = catchup.Keep(p.View, p.Names(ready), election.BestCaughtUp(p.View, ready))
	if to == "" {
		late := p.Names(eligible)
		if len(late) == 0 {
			return "", "no replica can take over"
		}
		to = catchup.Keep(p.View, late, election.BestReplica(p.View, may))
		why = fmt.Sprintf("the switchover starts once %s has caught up", strings.Join(late, " or "))
	}
	pausedFor := to
	if f, all := p.Status.Failback, p.Names(ready); f != nil && slices.Contains(all, f.Instance) {
		// The replicas take turns, so that one which always refuses does not block the others. A pause follows each round.
		next := (slices.Index(all, f.Instance) + 1) % len(all)
		if to, pausedFor = all[next], all[next]; next == 0 {
			pausedFor = f.Instance
		}
	}
	if until, left := FailbackPaused(p, pausedFor); until != "" {
		p.Recheck(left)
		return "", fmt.Sprintf("the switchover to %s starts at %s", to, until)
	}
	return to, why
}
