package snapshot

import "cnmsql.co/operator/internal/mysql/gtid"

// Resolve sets the timeline, and resolves the GTID sets of the lease and the reports on it. It copies the reports that
// it changes, because the observer shares them.
func (s *Snapshot) Resolve(t gtid.Timeline) {
	if s.Timeline = t; t.IsZero() {
		return
	}
	if s.Lease.Handoff != nil {
		s.Lease.Handoff = new(t.Resolve(*s.Lease.Handoff))
	}
	for n := range s.Instances {
		if i := &s.Instances[n]; i.Report != nil && i.Report.MySQL != nil {
			report := *i.Report
			report.MySQL = report.MySQL.Resolved(t)
			i.Report = &report
		}
	}
}
