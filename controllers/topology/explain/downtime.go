package explain

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Downtime is how long a failover would stop writes from now on, apart from the election and the promotion themselves.
// The successor applies its backlog while the operator waits, so the longer of the wait and Apply counts.
type Downtime struct {
	// Successor is the instance that would be promoted.
	Successor string `json:"successor"`
	// Wait is the time until the election if mysqld crashes, or has failed already. NodeLossWait is that time if the node is
	// lost; it is absent if the primary has failed already. A group decides by itself, and has neither.
	Wait         *metav1.Duration `json:"wait,omitempty"`
	NodeLossWait *metav1.Duration `json:"nodeLossWait,omitempty"`
	// Backlog counts the transactions that the successor has received and not applied.
	Backlog uint64 `json:"backlog"`
	// Apply is how long it needs for them. If that is unknown, Apply is absent and Unknown is why.
	Apply   *metav1.Duration `json:"apply,omitempty"`
	Unknown string           `json:"unknown,omitempty"`
	// Extrapolated is true if Apply assumes that the rest of the backlog is applied as fast as the part that was measured.
	Extrapolated bool `json:"extrapolated,omitempty"`
	// ResumeOnRequestUntil is set while the primary, which has recently taken the role back, does so again only on request.
	ResumeOnRequestUntil *metav1.Time `json:"resumeOnRequestUntil,omitempty"`
}

// downtimeOf returns the downtime of the last step, or nil if that promotes no running instance.
func downtimeOf(p *plan.Plan, v health.Verdict, steps []Step, by mode) *Downtime {
	i := p.Instance(steps[len(steps)-1].Outcome.Winner)
	if !i.Running() {
		return nil
	}
	d := &Downtime{Successor: i.Name, Backlog: i.Report.MySQL.Unapplied().Count()}
	if by.waits != nil {
		d.Wait, d.NodeLossWait = by.waits(p, v)
	}
	recalled := p.Pending() != nil && p.Pending().Recalled
	if !recalled && !election.MayResume(p.View) {
		d.ResumeOnRequestUntil = new(metav1.NewTime(failover.CeilSecond(p.Status.PrimaryResumedAt.Add(election.ResumeCooldown))))
	}
	switch c := p.Status.CatchUp; {
	case d.Backlog == 0:
		d.Apply = &metav1.Duration{}
	case c.Awaits("", i.Name) && c.SecondsLeft != nil:
		d.Apply, d.Extrapolated = &metav1.Duration{Duration: time.Duration(*c.SecondsLeft) * time.Second}, true
	default:
		d.Unknown = "its apply rate was not measured"
	}
	return d
}

// waits returns Downtime.Wait and Downtime.NodeLossWait.
func waits(p *plan.Plan, v health.Verdict) (crash, nodeLoss *metav1.Duration) {
	if t := p.Pending(); t != nil && t.Kind == api.TransitionFailover && t.To != "" {
		return &metav1.Duration{}, nil
	}
	delay, cooldown := time.Duration(p.Cluster.Spec.FailoverDelay)*time.Second, failover.CooldownOf(p).Left
	revokes := p.MayRevoke() && !failover.Fallback(p.View).Applies()
	if v.State != health.Failed {
		detection := api.PrimaryLeaseTTL
		if revokes {
			detection = p.Cluster.Spec.FailureTimeout()
		}
		return &metav1.Duration{Duration: max(delay, cooldown)}, &metav1.Duration{Duration: max(detection+delay, cooldown)}
	}
	var left time.Duration
	if lease := p.Snapshot.Lease; !lease.Free() && !revokes {
		left = lease.Remaining()
	}
	if since := p.Status.PrimaryFailingSince; since != nil {
		delay -= max(p.Snapshot.Now.Sub(since.Time), 0)
	}
	if p.RequestedPrimary() == "" {
		left = max(left, delay)
		if !p.Fenced(p.Status.CurrentPrimary) {
			left = max(left, cooldown)
		}
	}
	return &metav1.Duration{Duration: left}, nil
}

// Measured returns the downtime with the apply time that later reports of the successor show, oldest first. s is the
// snapshot that was explained. Nothing is extrapolated for an applier that finished no transaction in the second half of
// the measurement: it is in one whose length is unknown.
func (d Downtime) Measured(s *snapshot.Snapshot, later []*protocol.Report) Downtime {
	first := s.Instance(d.Successor).Report
	backlog, left := first.MySQL.Unapplied(), d.Backlog
	var window, progressAt time.Duration
	for _, r := range later {
		if r.MySQL == nil || !r.ReadAt.After(first.ReadAt) {
			continue
		}
		window = r.ReadAt.Sub(first.ReadAt)
		if now := unappliedPart(backlog, r, s.Timeline); now < left {
			left, progressAt = now, window
		}
		if left == 0 {
			break
		}
	}
	if window == 0 {
		return d
	}
	d.Apply, d.Unknown, d.Extrapolated = nil, "", false
	switch r := first.MySQL.Replication; {
	case left == 0:
		d.Apply = &metav1.Duration{Duration: window}
	case r != nil && r.DelaySeconds > 0:
		d.Unknown = "its replication delay hides its apply rate"
	case progressAt < window/2:
		d.Unknown = "it finished none in the last " + (window - progressAt).Round(time.Second).String()
	default:
		d.Apply = &metav1.Duration{Duration: time.Duration(float64(window) * float64(d.Backlog) / float64(d.Backlog-left))}
		d.Extrapolated = true
	}
	return d
}

// unappliedPart counts the transactions of a backlog that a report does not show as executed.
func unappliedPart(backlog gtid.Set, r *protocol.Report, timeline gtid.Timeline) uint64 {
	return backlog.Minus(r.MySQL.Resolved(timeline).Executed).Count()
}
