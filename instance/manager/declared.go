package manager

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/declared"
	"cnmsql.co/operator/instance/role"
)

// newApplier creates the part that applies declared schemas and accounts.
func (m *manager) newApplier() *declared.Applier {
	return declared.New(declared.Options{
		Server: m.server, ControlUser: api.AccountControl, Kill: func() { m.supervisor.Kill() }, Log: m.log.WithName("declared"),
		Primary: func() (int64, bool) {
			r := m.reporter.Report()
			return r.Role.Generation, r.Role.Name == role.Primary && r.MySQL.Writable()
		},
	})
}
