package sim

import (
	"slices"
	"time"

	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// slowMutants each remove one guard of a planned pause.
var slowMutants = []Mutant{
	{Name: "a switchover target applies a recent GTID set first", change: trustCounts, scene: slowThenSwitchover(3 * time.Second)},
	{Name: "a slow switchover is interrupted", change: neverInterrupt, scene: slowThenSwitchover(-300 * time.Millisecond)},
	{Name: "a switchover waits for a long write", change: skipPreflight, scene: obstructedSwitchover(longWrite)},
	{Name: "a failed check for long writes delays a switchover", change: skipPreflight, scene: obstructedSwitchover(failedCheck)},
}

func slowThenSwitchover(after time.Duration) []Fault {
	const at = 3 * time.Second
	return []Fault{{Kind: slowTransaction, At: at, For: ForGood}, {Kind: AskSwitchover, A: 1, At: at + after}}
}

func obstructedSwitchover(kind FaultKind) []Fault {
	return []Fault{{Kind: kind, At: time.Second, For: ForGood}, {Kind: AskSwitchover, A: 1, At: 5 * time.Second}}
}

func skipPreflight(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		return decide.Run(withReports(s, func(r *protocol.Report) { r.Preflight = &protocol.Preflight{} }))
	}
}

// trustCounts takes a backlog of a few transactions for none, until the switchover has started.
func trustCounts(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		s.Instances = slices.Clone(s.Instances)
		for n, i := range s.Instances {
			if s.Cluster.Status.PrimaryTransition == nil && i.Running() && i.Report.MySQL.Unapplied().Count() <= 10 {
				report, m := *i.Report, *i.Report.MySQL
				m.Executed, report.MySQL, s.Instances[n].Report = m.Held(), &m, &report
			}
		}
		return decide.Run(s)
	}
}

func neverInterrupt(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		d := decide.Run(s)
		if t := d.Status.PrimaryTransition; t != nil {
			t.WaitingSince = nil
		}
		return d
	}
}
