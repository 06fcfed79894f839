package sim

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/role/hang"
)

var hangMutants = []Mutant{
	{Name: "a hung last acker is restarted", change: neverKill, config: Config{NeverPromote: 3}, scene: forGood(PauseServer, 1)},
	{Name: "a primary whose commits hang is killed", change: neverKill, scene: forGood(hangCommits, 0)},
	{Name: "a primary that no acker reaches is replaced", change: ignorePartitions, scene: forGood(cutPeers, 0)},
	{Name: "a stalled primary keeps its lease until it is killed", change: trustStall, scene: []Fault{{Kind: stallDisk, At: 2 * time.Second, For: 20 * time.Second}}},
}

func forGood(kind FaultKind, instance int) []Fault {
	return []Fault{{Kind: kind, A: instance, At: 2 * time.Second, For: ForGood}}
}

func neverKill(r *Rules) {
	r.killDue = func(hang.Verdict, *api.Cluster, string, int) bool { return false }
}

func ignorePartitions(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		s.Instances = slices.Clone(s.Instances)
		for n := range s.Instances {
			if i := &s.Instances[n]; i.Report != nil {
				i.Report = new(*i.Report)
				i.Report.Partition = nil
			}
		}
		return decide.Run(s)
	}
}

// trustStall treats a server on a stalled disk as fenced, although the disk may return.
func trustStall(r *Rules) {
	neverKill(r)
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		if f.NoRoom && f.Lease.Mine && i.Transition != nil {
			f.MySQL, f.ServerKilled = nil, true
		}
		return role.Decide(f, i)
	}
}
