package switchover

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"cnmsql.co/operator/api/schedule"
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/lifecycle"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/topology/switchover/catchup"
	"cnmsql.co/operator/controllers/topology/transition"
)

// FirstFailbackPause is the pause after an aborted switchover, since each attempt causes write downtime.
const FirstFailbackPause = 10 * time.Minute

// LongestFailbackPause bounds that pause, which doubles with each aborted attempt.
const LongestFailbackPause = 24 * time.Hour

// FailBack switches over from a healthy primary to a more preferred instance.
func FailBack(p *plan.Plan) bool {
	if p.Pending() != nil || p.Status.CurrentPrimary == "" {
		return false
	}
	to := preferredEligible(p)
	if to == "" {
		return false
	}
	if why, left := FailbackWaits(p, to); why != "" {
		p.Note = fmt.Sprintf("failback to the preferred instance %s is pending; waiting for %s", to, why)
		if left > 0 {
			p.Recheck(left)
		}
		return false
	}
	transition.StartSwitchover(p, api.CausePreferred, to, "it is preferred")
	p.Event(api.EventSwitchoverStarted, "switching over from %s to %s, which is preferred", p.Status.CurrentPrimary, to)
	return true
}

// preferredEligible returns the most preferred instance that could be promoted now, or "" if that is the primary or
// there is none. Every eligible replica is preferred to a primary that failoverPolicy.neverPromote lists.
func preferredEligible(p *plan.Plan) string {
	for _, name := range election.Preferred(p.View) {
		if name == p.Status.CurrentPrimary {
			return ""
		}
		if election.SwitchoverBlocker(p.View, name) == "" && MayStay(p, p.Instance(name)) {
			return name
		}
	}
	if p.Cluster.Spec.NeverPromotes(p.Status.CurrentPrimary) {
		// Lag does not count, so that a wait for the backlog keeps its target.
		eligible := p.Names(func(i *snapshot.Instance) bool {
			return i.Name != p.Status.CurrentPrimary && election.SwitchoverBlocker(p.View, i.Name) == "" && MayStay(p, i)
		})
		if len(eligible) > 0 {
			longest := slices.MinFunc(eligible, func(a, b string) int { return election.CompareHistory(p.Instance(a), p.Instance(b)) })
			return catchup.Keep(p.View, eligible, longest)
		}
	}
	return ""
}

// MayStay reports whether an instance, which has a Pod, is Ready and not about to lose the primary role again.
func MayStay(p *plan.Plan, i *snapshot.Instance) bool {
	return i.Pod.Ready && !i.Pod.SidecarUnstable && (!i.Pod.Cordoned || !p.SwitchoverOnDrain()) && !lifecycle.RestartPending(p, i)
}

// FailbackWaits returns what a failback waits for, and for how long if that is known.
func FailbackWaits(p *plan.Plan, to string) (why string, left time.Duration) {
	if h := failover.CooldownOf(p); h.Active() {
		return "the failover cooldown: " + h.String(), h.Left
	}
	if m := schedule.MaintenanceAt(p.Cluster.Spec.MaintenanceWindows, p.Snapshot.Now); !m.Open {
		return fmt.Sprintf("%s (kubectl cnmsql promote %s %s skips the wait)", m.Awaited(), p.Cluster.Name, to), max(0, m.Start.Sub(p.Snapshot.Now))
	}
	if p.Status.Rollout.Underway() {
		return "the end of the rollout", 0
	}
	if lifecycle.HasOldVolume(p, to) {
		return "its new volumes", 0
	}
	if len(p.Status.InstanceNames) < int(p.Cluster.Spec.Instances) {
		return "all instances to be created", 0
	}
	for _, i := range p.Snapshot.Instances {
		if p.IsMember(i.Name) && i.Report != nil && i.Report.Provision != nil {
			return i.Name + " to be provisioned", 0
		}
	}
	if election.LacksTables(p.View, to) != "" {
		return "it to have all of the primary's tables", 0
	}
	if p.Instance(to).Report.WarmingUp() {
		return "it to load its buffer pool", 0
	}
	if why, left := FailbackPaused(p, to); why != "" {
		return why, left
	}
	if !MayStart(p, api.CausePreferred, to) {
		return "it to catch up", 0
	}
	return "", 0
}

// FailbackPaused returns until when switchovers to an instance are paused because the last one was aborted.
func FailbackPaused(p *plan.Plan, to string) (why string, left time.Duration) {
	f := p.Status.Failback
	if f == nil || f.Instance != to && f.Instance != p.Status.CurrentPrimary {
		return "", 0
	}
	again := f.EndedAt.Add(FailbackPause(f.Attempts))
	if left = again.Sub(p.Snapshot.Now); left <= 0 {
		return "", 0
	}
	return fmt.Sprintf("%s, because the last attempt was aborted: %s", again.UTC().Format(time.RFC3339), f.Reason), left
}

// FailbackPause is the pause after the given number of aborted attempts.
func FailbackPause(attempts int32) time.Duration {
	pause := FirstFailbackPause
	for n := int32(1); n < attempts && pause < LongestFailbackPause; n++ {
		pause *= 2
	}
	return min(pause, LongestFailbackPause)
}

// RememberFailback records an aborted automatic switchover and the instance at fault, so that it is not retried at
// once. The pause covers switchovers to that instance or, if it is the primary, away from it.
func RememberFailback(p *plan.Plan, t *api.PrimaryTransition, fault, why string) {
	if t.Cause != api.CausePreferred && t.Cause != api.CauseCordoned && t.Cause != api.CauseRestart {
		return
	}
	attempts := int32(1)
	if f, names := p.Status.Failback, p.Status.InstanceNames; f != nil {
		attempts = min(f.Attempts, 1000)
		if slices.Index(names, fault) <= slices.Index(names, f.Instance) {
			attempts++ // attempts with the following replicas belong to the same round
		}
	}
	p.Status.Failback = &api.FailbackStatus{Instance: fault, Reason: why, Attempts: attempts, EndedAt: metav1.NewTime(p.Snapshot.Now)}
}
