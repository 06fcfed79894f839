package accounts

import (
	"cmp"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/accounts/declared"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// newApplier creates the part that applies declared schemas and accounts.
func (s *Subsystem) newApplier() *declared.Applier {
	return declared.New(declared.Options{
		Server: s.Server.SQL, ControlUser: api.AccountControl, Kill: func() { s.Server.Supervisor.Kill() }, Log: s.Log.WithName("declared"),
		WantsPartialRevokes: s.wantsPartialRevokes, InitDB: s.initDB,
		Primary: func() (int64, bool) {
			r := s.Reports.Report()
			return r.Role.Generation, report.WritablePrimary(r) && !subsystem.PrimaryChanging(s.Cluster())
		},
	})
}

func (s *Subsystem) wantsPartialRevokes() bool {
	c := s.Cluster()
	return c != nil && mycnf.Enabled(c.Spec.MySQL.Parameters, c.Spec.MySQL.AdditionalConfigFiles, "partial_revokes")
}

// initDB returns declared.Options.InitDB.
func (s *Subsystem) initDB() declared.InitDB {
	c := s.Cluster()
	if c == nil || c.Spec.Bootstrap == nil || c.Spec.Bootstrap.InitDB == nil || c.Status.RecoveredExplicitly() {
		return declared.InitDB{}
	}
	i := c.Spec.Bootstrap.InitDB
	user, _, _ := s.Credentials.Account(api.BuiltinApp) // empty if the Secret has none
	return declared.InitDB{Owner: cmp.Or(i.Owner, user, i.Database), Database: i.Database}
}
