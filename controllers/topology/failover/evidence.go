package failover

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// Evidence assesses the primary. One whose storage has failed for too long counts as failed, since its commits hang and
// it cannot hand over. That applies only if a replica could take over, because it still serves reads. An expansion of
// its full volume gets a limited time to finish first.
func Evidence(p *plan.Plan, i *snapshot.Instance) health.Verdict {
	_, v := health.Primary(p.View, i)
	if v.State != health.StorageFailed || v.Again > 0 || onlyOne(p) {
		return v
	}
	if h := CooldownOf(p); h.Active() {
		return health.Verdict{State: health.StorageFailed, Why: v.Why + ", and a failover is " + h.String(), Again: max(h.Left, time.Second)}
	}
	// A trial election. The real one is held on a fresh snapshot.
	if e := election.Elect(p.Stored()); e.Winner == "" {
		return health.Verdict{State: health.StorageFailed, Why: v.Why + ", and no replica can take over: " + e.Verdict}
	}
	if why, left := expansionWait(p, i); left > 0 {
		return health.Verdict{State: health.StorageFailed, Why: v.Why + ", and " + why, Again: left}
	}
	return health.Verdict{State: health.Failed, Why: v.Why}
}

// PrimaryStorageFailed reports the storage failure and starts the failure timer.
func PrimaryStorageFailed(p *plan.Plan) bool {
	v := Evidence(p, p.Primary())
	if v.State != health.StorageFailed {
		return false
	}
	if MarkFailing(p) {
		p.Warn(api.EventVolumeNotWritable, "the primary %s cannot write: %s", p.Status.CurrentPrimary, v.Why)
	}
	p.SetOutcome(api.PhaseDegraded, api.ReasonVolumeNotWritable, "the primary %s cannot write: %s; if the volume is full, free disk space or expand it; if it is read-only, failing or hung, check the disk", p.Status.CurrentPrimary, v.Why)
	if v.Again > 0 {
		p.Recheck(v.Again)
	}
	return true
}

// TrackServerStarts records when the server of a non-serving primary restarted. Each start gets its own time to become
// writable. Otherwise a primary that took long to come back would be stopped for being late, again and again.
func TrackServerStarts(p *plan.Plan) {
	i := p.Primary()
	next := api.PrimaryOpening{Busy: health.Busy(p.View)}
	switch {
	case p.Status.CurrentPrimary == "" || i.Leads(p.Status) && i.StorageProblem() == "":
		p.Status.PrimaryOpening = nil
		return
	case p.Status.PrimaryFailingSince == nil:
		return
	case i == nil || i.Pod == nil || i.Pod.Ended != "":
	case i.Report == nil:
		// An unreachable manager reveals nothing about the server.
		return
	case i.Report.Server.State == protocol.ServerRunning:
		next.Server = i.Pod.UID + " " + i.Report.Boot + " " + i.Report.Server.Since.UTC().Format(time.RFC3339Nano)
		next.Expansion = expansionStage(p.Status.PrimaryOpening, next.Server, i)
	}
	switch o := p.Status.PrimaryOpening; {
	case o == nil:
		next.Since = *p.Status.PrimaryFailingSince
	case o.Server != next.Server || o.Expansion != next.Expansion || o.Busy != next.Busy:
		next.Since = p.Now()
	default:
		return
	}
	p.Status.PrimaryOpening = &next
}

// MarkFailing starts the failure timer, unless it is already running.
func MarkFailing(p *plan.Plan) (first bool) {
	if p.Status.PrimaryFailingSince != nil {
		return false
	}
	now := p.Now()
	p.Status.PrimaryFailingSince = &now
	TrackServerStarts(p)
	return true
}

// PrimaryFenced waits until the server of a fenced primary has stopped. No handoff is requested: fencing itself makes
// the primary step down.
func PrimaryFenced(p *plan.Plan) bool {
	v := Evidence(p, p.Primary())
	if p.Pending() != nil || v.State != health.Fencing {
		return false
	}
	StopFormerTarget(p)
	MarkFailing(p)
	p.SetOutcome(api.PhaseFailingOver, api.ReasonFenced, "the primary %s: %s", p.Status.CurrentPrimary, v.Why)
	p.Recheck(v.Again)
	return true
}
