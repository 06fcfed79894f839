package catchup

import (
	"fmt"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/topology/transition"
)

// Poll is how often a waiting switchover checks its target. A shrinking backlog triggers no event.
const Poll = 500 * time.Millisecond

// Await makes a switchover wait for an eligible target that is not Ready. After maxSwitchoverDelay it aborts the wait
// and returns why. Only the first switchover of a pass is recorded.
func Await(p *plan.Plan, cause api.TransitionCause, i *snapshot.Instance) (aborted string) {
	return await(p, cause, i, "")
}

// await is Await with an obstacle that the record does not show, or "".
func await(p *plan.Plan, cause api.TransitionCause, i *snapshot.Instance, obstacle string) (aborted string) {
	p.Recheck(Poll)
	if p.CatchUpTracked {
		return ""
	}
	last := p.Status.CatchUp
	track(p, cause, i)
	c := p.Status.CatchUp
	if left := backoffLeft(p.View, c); left > 0 {
		obstacle = "the last attempt stopped writes for too long, so the next starts no earlier than " + p.Snapshot.Now.Add(left).UTC().Format(time.RFC3339)
	}
	if p.Snapshot.Now.Sub(c.Since.Time) >= p.MaxSwitchoverDelay() {
		why := fmt.Sprintf("the target did not catch up within maxSwitchoverDelay (%d s): %s", p.Cluster.Spec.MaxSwitchoverDelay, plan.Join(obstacle, Describe(c)))
		Abort(p, why)
		return why
	}
	// A wait that ends before the first refresh is not worth an event.
	if c != last && last.Awaits(cause, i.Name) && last.UpdatedAt.Equal(&last.Since) {
		p.Event(api.EventSwitchoverWaiting, "the switchover to %s is waiting while writes continue: %s", i.Name, plan.Join(obstacle, Describe(c)))
	}
	p.AddWait(obstacle)
	return ""
}

// Abort ends the recorded wait, and withdraws the request that it served.
func Abort(p *plan.Plan, why string) {
	c := p.Status.CatchUp
	if c.Awaits(api.CauseAsked, p.Status.TargetPrimary) {
		transition.DropRequest(p)
	}
	p.Status.CatchUp, p.CatchUpTracked = nil, false
	warnAborted(p, c, why)
}

func warnAborted(p *plan.Plan, c *api.CatchUpStatus, why string) {
	when := "before it stopped writes"
	if c.Interruptions > 0 {
		when = "while it waited for another attempt"
	}
	p.Warn(api.EventSwitchoverAborted, "the switchover from %s to %s was aborted %s: %s", p.Status.CurrentPrimary, c.Instance, when, why)
}

// Requested reports whether the switchover that the user requests has been waiting for its target.
func Requested(view *plan.View) bool {
	return view.Status.CatchUp.Awaits(api.CauseAsked, view.Status.TargetPrimary)
}

// Keep returns the candidate that is already awaited, or else best. Changing the target would restart the wait.
func Keep(view *plan.View, candidates []string, best string) string {
	if c := view.Status.CatchUp; c != nil && slices.Contains(candidates, c.Instance) {
		return c.Instance
	}
	return best
}

// Finish runs after the primary rules. It ends a wait that no longer applies, tracks an instance that is being promoted,
// and adds the progress to the phase reason.
func Finish(p *plan.Plan) {
	if c := p.Cluster.Status.CatchUp; c != nil && c.Cause == api.CauseAsked && p.Cluster.Status.TargetPrimary != c.Instance {
		warnAborted(p, c, "it was cancelled")
	} else if t, c := p.Pending(), p.Status.CatchUp; t != nil && c != nil && c.Cause == api.CauseAsked && t.To != c.Instance {
		Abort(p, plan.WithCause("another change of primary cannot wait", t.Reason))
	}
	if !p.CatchUpTracked {
		trackPromotion(p)
	}
	switch c := p.Status.CatchUp; {
	case c == nil:
	case p.CatchUpTracked:
		p.AddWait(Describe(c))
		if r := p.Instance(c.Instance).Report.MySQL.Replication; c.Cause != "" && r != nil && r.DelaySeconds > 0 {
			p.AddWait(fmt.Sprintf("it cannot catch up until you remove its replication delay of %d s", r.DelaySeconds))
		}
	case !paused(p.View, c):
		p.Status.CatchUp = nil
	}
}

// paused reports whether a wait that no rule has continued still stands, as after an operator restart. Its deadline must
// not start again.
func paused(view *plan.View, c *api.CatchUpStatus) bool {
	switch t := view.Pending(); {
	case t != nil:
		return c.Awaits("", t.To)
	case c.Cause == "" || c.Instance == view.Status.CurrentPrimary:
		return false
	case c.Cause == api.CauseAsked:
		return Requested(view)
	case JustInterrupted(view):
		return true
	}
	return len(view.Names(func(i *snapshot.Instance) bool { return i.Settling(view.Snapshot.Now) })) > 0
}

// trackPromotion records the backlog that keeps a new primary from becoming writable. A status write delays the one by
// which it records its promotion. So the record starts with a failover's own write, or else after FirstUpdate.
func trackPromotion(p *plan.Plan) {
	t, i := p.Pending(), p.Primary()
	if t != nil {
		i = p.Instance(t.To)
	}
	if !i.Running() || i.Report.MySQL.Writable() || t == nil && i.Report.MySQL.Group == nil {
		return
	}
	if c := p.Status.CatchUp; c.Awaits("", i.Name) {
		if unapplied(i) == 0 && untilUpdate(p.View, c) <= 0 {
			p.Status.CatchUp = nil
			return
		}
		track(p, "", i)
		return
	}
	switch left := unapplied(i); {
	case left == 0:
	case t == nil, t.Kind == api.TransitionFailover && t.Attempt == p.Snapshot.NewAttempt:
		if left > smallBacklog {
			track(p, "", i)
		}
	case p.Snapshot.Now.Sub(t.StartedAt.Time) >= FirstUpdate:
		track(p, "", i)
	default:
		p.Recheck(FirstUpdate - p.Snapshot.Now.Sub(t.StartedAt.Time))
	}
}
