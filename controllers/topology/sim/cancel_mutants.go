package sim

import (
	"slices"
	"time"

	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/role"
)

// cancelMutants each remove one guard against cancelled commits on MariaDB.
var cancelMutants = []Mutant{
	{Name: "logins are limited while no replica answers", change: func(r *Rules) { r.noLoginLimit = true }, config: mariadbProfile, scene: cancelledInAPartition(cancelAsUser)},
	{Name: "a cancelled commit is reported", change: func(r *Rules) { r.hideLapse = true }, config: mariadbProfile, scene: cancelledAndLost},
	{Name: "crash recovery keeps a cancelled commit", change: truncateDespiteLapse, config: mariadbProfile, scene: cancelledInAPartition(cancelAsRoot)},
	{Name: "an instance with a cancelled commit is not re-cloned", change: ignoreReportedLapses, config: Config{MariaDB: true, ReinitAfter: 1}, scene: cancelledInAPartition(cancelAsRoot)},
}

var mariadbProfile = Config{MariaDB: true, Profile: true}

// cancelledInAPartition returns a scene in which the primary is replaced while its application cancels statements.
func cancelledInAPartition(how FaultKind) []Fault {
	return []Fault{{Kind: how, For: 40 * time.Second}, {Kind: Isolate, At: 8 * time.Second, For: 30 * time.Second}}
}

// In cancelledAndLost, the operator reaches a primary whose commits are cancelled. The replicas are down, so it cannot
// replace that primary before it is lost.
var cancelledAndLost = []Fault{
	{Kind: cancelAsRoot, For: 40 * time.Second},
	{Kind: PauseMachine, A: 1, At: 2 * time.Second, For: 22 * time.Second},
	{Kind: PauseMachine, A: 2, At: 2 * time.Second, For: 22 * time.Second},
	{Kind: LoseMachine, At: 22 * time.Second},
}

func truncateDespiteLapse(r *Rules) {
	r.Recovery = func(c role.Crash) role.Recovery {
		c.Lapsed = false
		return role.DecideRecovery(c)
	}
}

func ignoreReportedLapses(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		s.Instances = slices.Clone(s.Instances)
		for n := range s.Instances {
			if i := &s.Instances[n]; i.Report != nil {
				i.Report = new(*i.Report)
				i.Report.Lapse = nil
			}
		}
		return decide.Run(s)
	}
}
