package sim

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// mariadbMutants each remove one guard that only MariaDB needs.
var mariadbMutants = []Mutant{
	{Name: "MariaDB positions are compared on the timeline", change: compareByNumber, config: Config{MariaDB: true, AckTimeout: 1, Preferred: true}, scene: deadBranchReturns},
	{Name: "a lost relay log is reported", change: func(r *Rules) { r.HideRelayLogLoss = true }, config: Config{MariaDB: true}, scene: soleAckerLosesRelayLog},
	{Name: "crash recovery truncates only after a lossless promotion", change: alwaysTruncate, config: Config{MariaDB: true}, scene: crashedWithoutSuccessor},
	{Name: "no session is killed while commits wait", change: func(r *Rules) { r.KillWaiters = true }, config: Config{MariaDB: true}, scene: isolatedWhileCommitting},
}

// compareByNumber puts all history before the timeline, where only sequence numbers count.
func compareByNumber(r *Rules) {
	r.Timeline = func(s *api.ClusterStatus) gtid.Timeline {
		return gtid.NewTimeline(gtid.TimelineEntry{Generation: s.CurrentPrimaryGeneration, Handoff: unresolved("0-0-1000")})
	}
}

func alwaysTruncate(r *Rules) {
	r.Recovery = func(c role.Crash) role.Recovery {
		if c.Unclean && !c.Replica {
			return role.TruncateTail
		}
		return role.KeepTail
	}
}

// In soleAckerLosesRelayLog, only one replica has acknowledged the last commits. It loses them, unapplied, as the
// primary is lost.
var soleAckerLosesRelayLog = []Fault{
	{Kind: CutInstances, A: 0, B: 2, At: time.Second, For: 20 * time.Second},
	{Kind: SlowApplier, A: 1, At: time.Second, For: 30 * time.Second},
	{Kind: DamageRelayLog, A: 1, At: 6 * time.Second},
	{Kind: LoseMachine, A: 0, At: 6001 * time.Millisecond},
}

// In crashedWithoutSuccessor, the primary crashes and resumes, because the replicas with its last commits are down.
var crashedWithoutSuccessor = []Fault{
	{Kind: CrashMachine, A: 1, At: 6 * time.Second, For: 30 * time.Second},
	{Kind: CrashMachine, A: 2, At: 6 * time.Second, For: 30 * time.Second},
	{Kind: KillServer, A: 0, At: 6001 * time.Millisecond},
}

// In isolatedWhileCommitting, the primary fences itself while commits wait for unreachable replicas.
var isolatedWhileCommitting = []Fault{{Kind: Isolate, A: 0, At: 2 * time.Second, For: 40 * time.Second}}
