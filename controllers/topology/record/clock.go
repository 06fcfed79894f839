package record

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/transition"
)

// CorrectTimes resets timestamps in the future to now. An operator on a node whose clock was ahead may have written
// them, and timers based on them would stall until this clock catches up.
func CorrectTimes(p *plan.Plan) {
	correctRecords(p)
	now := p.Now()
	if f := p.Status.PrimaryFailingSince; f != nil && f.After(p.Snapshot.Now) {
		p.Status.PrimaryFailingSince = &now
	}
	if u := p.Status.PrimaryUnroutedSince; u != nil && u.After(p.Snapshot.Now) {
		p.Status.PrimaryUnroutedSince = &now
	}
	if o := p.Status.PrimaryOpening; o != nil && o.Since.After(p.Snapshot.Now) {
		o.Since = now
	}
	if e := p.Status.LastElection; e != nil && e.At.After(p.Snapshot.Now) {
		e.At = metav1.NewTime(p.Snapshot.Now)
	}
	if e := p.Status.LastElection; e != nil && e.WaitingSince != nil && e.WaitingSince.After(p.Snapshot.Now) {
		e.WaitingSince = &now
	}
	if c := p.Status.CatchUp; c != nil && c.UpdatedAt.After(p.Snapshot.Now) {
		c.Since, c.UpdatedAt = metav1.NewMicroTime(c.Since.Add(p.Snapshot.Now.Sub(c.UpdatedAt.Time))), now
	}
	if r := p.Status.Replica; r != nil && r.Since != nil && r.Since.After(p.Snapshot.Now) {
		r.Since = &now
	}
	transition.CorrectTimes(p)
}

// correctRecords does the same for the timestamps of periodic records, which would not be refreshed until then.
func correctRecords(p *plan.Plan) {
	if h := p.Status.PrimaryHealthySince; h != nil && h.After(p.Snapshot.Now) {
		p.Status.PrimaryHealthySince = new(p.Now())
	}
	records := []*metav1.Time{p.Status.GTIDExecutedUpdatedAt, p.Status.ReplicationLagUpdatedAt, p.Status.LastFailoverSettled}
	if f := p.Status.Failback; f != nil {
		records = append(records, &f.EndedAt)
	}
	for _, at := range records {
		if at != nil && at.After(p.Snapshot.Now) {
			*at = metav1.NewTime(p.Snapshot.Now)
		}
	}
}
