package sim

import (
	"time"

	"cnmsql.co/operator/controllers/semisync"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// faultyReplicaMutants each remove one part of failing over without a dead or diverged replica.
var faultyReplicaMutants = []Mutant{
	{Name: "a replica on a deleted node is excluded", change: excludeNone, config: Config{Instances: 4, MariaDB: true}, scene: thenThePrimary(replicaFaults(3)[0])},
	{Name: "acknowledgements outnumber unreachable replicas", change: neverOutnumber, config: Config{Instances: 4}, scene: thenThePrimary(replicaFaults(3)[1])},
	{Name: "a diverged replica is excluded", change: excludeNone, config: Config{Instances: 4, Background: true}, scene: thenThePrimary(replicaFaults(3)[3])},
	{Name: "a replica that is only unreachable is not excluded", change: assumeNodesDeleted, scene: []Fault{
		{Kind: CutAPI, A: 2, At: time.Second, For: ForGood}, {Kind: CutOperator, A: 2, At: time.Second, For: ForGood}, {Kind: CancelAsked, At: excludedWithin},
	}},
	{Name: "a diverged replica counts until others hold what it acknowledged", change: excludeAtOnce, scene: []Fault{
		{Kind: CutInstances, A: 0, B: 2, At: time.Second, For: 20 * time.Second}, {Kind: FlushTables, A: 1, At: 2 * time.Second},
	}},
}

func excludeNone(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		d := decide.Run(s)
		d.Status.NeverPromote = nil
		return d
	}
}

func neverOutnumber(r *Rules) {
	r.Acks = func(f semisync.Facts) semisync.Decision {
		c := *f.Cluster
		c.Status.DownInstances, f.Cluster = nil, &c
		return semisync.Decide(f)
	}
}

func assumeNodesDeleted(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		for _, i := range s.Instances {
			if i.Pod != nil {
				i.Pod.Node, s.DeletedNodes = i.Name, append(s.DeletedNodes, i.Name)
			}
		}
		return decide.Run(s)
	}
}
