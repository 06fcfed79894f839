package facts

import (
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/protocol"
)

// resolvedLease is the lease with its handoff resolved on the timeline.
func (f *Facts) resolvedLease() snapshot.Lease {
	l := f.Lease
	if l.Handoff != nil {
		l.Handoff = new(f.Timeline.Resolve(*l.Handoff))
	}
	return l
}

// resolvedReport is a report with its GTID sets resolved on the timeline. It copies what it changes, because the
// observer shares its reports.
func (f *Facts) resolvedReport(r *protocol.Report) *protocol.Report {
	if r == nil || r.MySQL == nil {
		return r
	}
	report := *r
	report.MySQL = r.MySQL.Resolved(f.Timeline)
	return &report
}
