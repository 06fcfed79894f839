package snapshot

import (
	"slices"

	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/protocol"
)

// dropUnsupportedWithoutData makes transactions without data errant while an older manager runs. That one would refuse
// its promotion for lacking them, and would not commit their GTIDs as the primary.
func (s *Snapshot) dropUnsupportedWithoutData() {
	older := func(i Instance) bool { return i.Report != nil && !i.Report.Can(protocol.CapabilityWithoutData) }
	for n := range s.Instances {
		i := &s.Instances[n]
		if i.Report == nil || i.Report.MySQL == nil || i.Report.MySQL.WithoutData.IsEmpty() || !slices.ContainsFunc(s.Instances, older) {
			continue
		}
		report, m := *i.Report, *i.Report.MySQL
		m.WithoutData, report.MySQL = gtid.Set{}, &m
		i.Report = &report
	}
}
