package manager

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/declared"
	"cnmsql.co/operator/instance/internal/report"
)

// newApplier creates the part that applies declared schemas and accounts.
func (m *manager) newApplier() *declared.Applier {
	return declared.New(declared.Options{
		Server: m.server, ControlUser: api.AccountControl, Kill: func() { m.supervisor.Kill() }, Log: m.log.WithName("declared"),
		Primary: func() (int64, bool) {
			r := m.reporter.Report()
			return r.Role.Generation, report.WritablePrimary(r) && !primaryChanging(m.watcher.Cluster())
		},
	})
}

// primaryChanging reports whether a switchover or failover has begun and not promoted yet. No account or schema
// statement starts meanwhile: the step-down would wait for it, and so would the target, which has to apply it.
func primaryChanging(c *api.Cluster) bool {
	return c != nil && c.Status.PendingTransition() != nil
}
