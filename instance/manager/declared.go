package manager

import (
	"cmp"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/accounts/declared"
	"cnmsql.co/operator/instance/internal/control/report"
	"cnmsql.co/operator/instance/mycnf"
)

// newApplier creates the part that applies declared schemas and accounts.
func (m *manager) newApplier() *declared.Applier {
	return declared.New(declared.Options{
		Server: m.server, ControlUser: api.AccountControl, Kill: func() { m.supervisor.Kill() }, Log: m.log.WithName("declared"),
		WantsPartialRevokes: m.wantsPartialRevokes, InitDB: m.initDB,
		Primary: func() (int64, bool) {
			r := m.reporter.Report()
			return r.Role.Generation, report.WritablePrimary(r) && !primaryChanging(m.watcher.Cluster())
		},
	})
}

func (m *manager) wantsPartialRevokes() bool {
	c := m.watcher.Cluster()
	return c != nil && mycnf.Enabled(c.Spec.MySQL.Parameters, c.Spec.MySQL.AdditionalConfigFiles, "partial_revokes")
}

// initDB returns declared.Options.InitDB.
func (m *manager) initDB() declared.InitDB {
	c := m.watcher.Cluster()
	if c == nil || c.Spec.Bootstrap == nil || c.Spec.Bootstrap.InitDB == nil || c.Status.Recovery != nil {
		return declared.InitDB{}
	}
	i := c.Spec.Bootstrap.InitDB
	user, _, _ := m.data.account(api.BuiltinApp) // empty if the Secret has none
	return declared.InitDB{Owner: cmp.Or(i.Owner, user, i.Database), Database: i.Database}
}

// primaryChanging reports whether a switchover or failover has begun and not promoted yet. No account or schema
// statement starts meanwhile: the step-down would wait for it, and so would the target, which has to apply it.
func primaryChanging(c *api.Cluster) bool {
	return c != nil && c.Status.PendingTransition() != nil
}
