package sim

import (
	"slices"
	"time"

	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/role"
)

var (
	background          = Config{Background: true}
	backgroundPreferred = Config{Background: true, Preferred: true}
)

// flushMutants each remove one guard of relayLogFlush: background.
var flushMutants = []Mutant{
	{Name: "a restarted node's replica counts as an acker", change: ignoreDebts(func(*snapshot.Snapshot) bool { return true }), config: background, scene: outageWithoutPrimary},
	{Name: "a restarted node's MariaDB replica counts as an acker", change: ignoreDebts(func(*snapshot.Snapshot) bool { return true }), config: Config{Background: true, MariaDB: true}, scene: outageWithoutPrimary},
	{Name: "another boot ID is a possible loss", change: func(r *Rules) { r.IgnoreBootID = true }, config: backgroundPreferred, scene: outageWithBacklog},
	{Name: "the record is stored before the server stops flushing", change: func(r *Rules) { r.MarkLate = true }, scene: changedBeforeOutage(4 * time.Second)},
	{Name: "the record is removed after the last flush", change: func(r *Rules) { r.UnmarkEarly = true }, config: Config{Instances: 2, Background: true}, scene: changedBeforeOutage(5 * time.Second)},
	{Name: "a possible loss is reported after another restart", change: func(r *Rules) { r.ForgetDebt = true }, config: background, scene: restartedAfterOutage},
	{Name: "a possible loss is reported until the replica has caught up", change: func(r *Rules) { r.ClearDebtEarly = true }, config: background, scene: lostWhileCatchingUp},
	{Name: "the primary is awaited after a replica lost its relay log", change: skipAckerWait, config: backgroundPreferred, scene: outageWithBacklog},
	{Name: "an elected replica still holds what it was elected with", change: forgetElected, config: background, scene: crashedWhenElected},
	{Name: "a replica that lost its relay log is removed when others have caught up", config: background, scene: crashedWhenLeaving, change: ignoreDebts(func(s *snapshot.Snapshot) bool {
		return s.Cluster.Status.LeavingInstance != "" && s.Cluster.Status.PrimaryFailingSince == nil
	})},
}

// ignoreDebts hides RelayLogLost from the operator in the snapshots that match.
func ignoreDebts(when func(*snapshot.Snapshot) bool) func(*Rules) {
	return func(r *Rules) {
		r.Core = func(s snapshot.Snapshot) plan.Decision {
			s.Instances = slices.Clone(s.Instances)
			for n := range s.Instances {
				if i := &s.Instances[n]; i.Running() && when(&s) {
					report, facts := *i.Report, *i.Report.MySQL
					facts.RelayLogLost, report.MySQL, i.Report = false, &facts, &report
				}
			}
			return decide.Run(s)
		}
	}
}

func forgetElected(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		if i.Transition != nil {
			t := *i.Transition
			t.Elected, i.Transition = "", &t
		}
		return role.Decide(f, i)
	}
}

// withBacklog adds slow appliers to a scene, so that the last acknowledged commits are only in relay logs.
func withBacklog(faults ...Fault) []Fault {
	return append([]Fault{{Kind: SlowApplier, A: 1, For: 30 * time.Second}, {Kind: SlowApplier, A: 2, For: 30 * time.Second}}, faults...)
}

var (
	// powerLoss crashes all nodes. The primary's boots last.
	powerLoss   = Fault{Kind: LosePower, At: 6 * time.Second, For: 5 * time.Second}
	primaryGone = Fault{Kind: LoseMachine, At: 6001 * time.Millisecond}
	// onlyThird leaves c1-3 as the only replica that acknowledges.
	onlyThird = Fault{Kind: CutInstances, A: 0, B: 1, At: time.Second, For: 25 * time.Second}

	outageWithBacklog    = withBacklog(powerLoss)
	outageWithoutPrimary = withBacklog(powerLoss, primaryGone)
	restartedAfterOutage = withBacklog(powerLoss, primaryGone,
		Fault{Kind: KillContainer, A: 1, At: 35 * time.Second}, Fault{Kind: KillContainer, A: 2, At: 35 * time.Second})
	lostWhileCatchingUp = withBacklog(onlyThird, Fault{Kind: CrashMachine, A: 2, At: 6 * time.Second, For: time.Second},
		Fault{Kind: SlowReceiver, A: 2, At: 6 * time.Second, For: 20 * time.Second}, Fault{Kind: LoseMachine, At: 14 * time.Second})
	// In crashedWhenElected, the operator is paused so that it does not see the target's crash.
	crashedWhenElected = withBacklog(onlyThird, Fault{Kind: KillServer, At: 6 * time.Second}, Fault{Kind: LoseMachine, At: 6300 * time.Millisecond},
		Fault{Kind: PauseOperator, At: 6400 * time.Millisecond, For: 25 * time.Second}, Fault{Kind: CrashMachine, A: 2, At: 6500 * time.Millisecond, For: time.Second})
	// In crashedWhenLeaving, c1-2 is connected but has not received what c1-3 acknowledged last.
	crashedWhenLeaving = withBacklog(Fault{Kind: SlowReceiver, A: 1, For: 30 * time.Second},
		Fault{Kind: ScaleDown, At: 5 * time.Second, For: ForGood}, Fault{Kind: CutInstances, A: 0, B: 1, At: 4 * time.Second, For: 25 * time.Second},
		Fault{Kind: CrashMachine, A: 2, At: 5200 * time.Millisecond, For: 100 * time.Millisecond})
)

// changedBeforeOutage changes the field shortly before all nodes lose power and the primary is lost.
func changedBeforeOutage(at time.Duration) []Fault {
	return withBacklog(Fault{Kind: ChangeFlush, At: at, For: ForGood}, powerLoss, primaryGone)
}
