package failover

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// Cooldown is the effect of the failover cooldown on an automatic change of primary.
type Cooldown struct {
	// Left is the remaining cooldown; 0 when there is none.
	Left time.Duration
	// until is when the cooldown ends.
	until time.Time
	// problem is why the last failover is unknown, which blocks every automatic change; empty when it is known.
	problem string
}

// Active reports whether an automatic failover is blocked.
func (c Cooldown) Active() bool { return c.Left > 0 || c.problem != "" }

// CooldownOf computes the cooldown from when the last completed failover settled. A failover whose primary was
// never seen healthy settles at the promotion, so that this primary can be replaced too.
func CooldownOf(p *plan.Plan) Cooldown {
	least, window := cooldownSettings(p)
	switch {
	case least == 0:
		return Cooldown{}
	case p.HistoryProblem != "":
		return Cooldown{problem: p.HistoryProblem}
	case p.LastFailover == nil:
		return Cooldown{}
	}
	from := p.LastFailover.At
	if now := p.Snapshot.Now; from.After(now) {
		// The record is in the future: the full cooldown remains, but no more.
		return Cooldown{Left: least, until: from.Add(least)}
	}
	if window > 0 {
		from = settledAt(p, window)
	}
	until := from.Add(least)
	return Cooldown{Left: max(until.Sub(p.Snapshot.Now), 0), until: until}
}

// DescribeCooldown returns until when and why the cooldown would block an automatic failover, or "".
func DescribeCooldown(c *api.Cluster, now time.Time) string {
	p := plan.New(&snapshot.Snapshot{Now: now, Cluster: c})
	LoadHistory(p)
	if h := CooldownOf(p); h.Active() {
		return h.String()
	}
	return ""
}

// cooldownSettings are minTimeBetweenFailovers and primaryStabilityWindow.
func cooldownSettings(p *plan.Plan) (least, window time.Duration) {
	f := p.Cluster.Spec.FailoverPolicy
	if f == nil || f.MinTimeBetweenFailovers == nil {
		return 0, 0
	}
	if f.PrimaryStabilityWindow != nil {
		window = f.PrimaryStabilityWindow.Duration
	}
	return max(f.MinTimeBetweenFailovers.Duration, 0), max(window, 0)
}

// settledAt is when the last failover settled, or will settle if the primary stays healthy.
func settledAt(p *plan.Plan, window time.Duration) time.Time {
	if s := p.Status.LastFailoverSettled; s != nil && !s.Time.Before(p.LastFailover.At) {
		return s.Time
	}
	if h := p.Status.PrimaryHealthySince; h != nil && !h.Time.Before(p.LastFailover.At) {
		return h.Add(window)
	}
	return p.LastFailover.At
}

// TrackHealthyPeriod records since when the primary has been healthy. Only an observed failure ends the period; a gap
// in the operator's observations does not.
func TrackHealthyPeriod(p *plan.Plan) {
	if p.Pending() != nil || Evidence(p, p.Primary()).State != health.Healthy || stall(p.View) != "" {
		return
	}
	if since := p.Status.PrimaryFailingSince; since != nil {
		EndHealthyPeriod(p, since.Time)
		p.Status.PrimaryFailingSince = nil
	}
	if p.Status.PrimaryHealthySince == nil {
		now := p.Now()
		p.Status.PrimaryHealthySince = &now
	}
}

// EndHealthyPeriod ends a healthy period. One that was long enough settles the last failover permanently.
func EndHealthyPeriod(p *plan.Plan, at time.Time) {
	since := p.Status.PrimaryHealthySince
	p.Status.PrimaryHealthySince = nil
	least, window := cooldownSettings(p)
	if since == nil || least == 0 || window == 0 || p.LastFailover == nil || p.Status.LastFailoverSettled != nil || since.Time.Before(p.LastFailover.At) || at.Sub(since.Time) < window {
		return
	}
	settled := metav1.NewTime(since.Add(window).Truncate(time.Second))
	p.Status.LastFailoverSettled = &settled
}

// StartsCooldown reports whether a promotion starts the cooldown: only the automatic replacement of a failed primary does.
func StartsCooldown(t *api.PrimaryTransition) bool {
	automatic := t.Cause == api.CauseFailed || t.Cause == api.CauseUnreachable || t.Cause == "" && t.Kind == api.TransitionFailover
	resumed := t.Kind == api.TransitionFailover && t.From != "" && t.To == t.From
	return automatic && !resumed
}

// blockedByCooldown blocks an automatic failover during the cooldown. It returns false if the failover may proceed.
func blockedByCooldown(p *plan.Plan, why string) bool {
	h := CooldownOf(p)
	if !h.Active() {
		return false
	}
	if h.problem != "" {
		if !p.HadReason(api.ReasonHistoryUnreadable) {
			p.Warn(api.EventFailoverBlocked, "the primary %s has failed (%s), and the last failover is unknown: %s", p.Status.CurrentPrimary, why, h.problem)
		}
		p.Block(api.ReasonHistoryUnreadable, "the primary %s has failed (%s), and minTimeBetweenFailovers cannot be enforced because the last failover is unknown: %s; correct the record, or remove status.lastFailoverTimestamp, status.lastFailoverTarget and status.lastFailoverGeneration or the annotations %s, %s and %s",
			p.Status.CurrentPrimary, why, h.problem, api.AnnotationLastFailover, api.AnnotationLastFailoverTarget, api.AnnotationLastFailoverGeneration)
		return true
	}
	least, _ := cooldownSettings(p)
	if !p.HadReason(api.ReasonFailoverBraked) {
		p.Warn(api.EventFailoverBlocked, "the primary %s has failed (%s); the last failover was at %s, and minTimeBetweenFailovers (%s) blocks another", p.Status.CurrentPrimary, why, p.LastFailover.At.Format(time.RFC3339), least)
		p.Decision.Logs = append(p.Decision.Logs, plan.Log{Message: api.LogFailoverBraked, Fields: []any{"lastFailover", p.LastFailover.At.Format(time.RFC3339), "cooldown", least.String()}})
	}
	p.Block(api.ReasonFailoverBraked, "the primary %s has failed (%s); a failover is %s", p.Status.CurrentPrimary, why, h)
	p.Recheck(h.Left)
	return true
}

// String gives the end time rather than the time left, so that the text is stable.
func (c Cooldown) String() string {
	if c.problem != "" {
		return "blocked because the last failover is unknown: " + c.problem
	}
	return fmt.Sprintf("blocked until %s by failoverPolicy.minTimeBetweenFailovers", CeilSecond(c.until).UTC().Format(time.RFC3339))
}

// CeilSecond rounds up to a whole second.
func CeilSecond(t time.Time) time.Time {
	if down := t.Truncate(time.Second); down.Before(t) {
		return down.Add(time.Second)
	}
	return t
}
