package sim

import (
	"time"

	"cnmsql.co/operator/controllers/semisync"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/role"
)

var twoByDefault = Config{Instances: 2, Implied: true}

var aloneMutants = []Mutant{
	{Name: "a primary goes on alone when its last replica is lost", change: neverLower, config: twoByDefault, scene: lastReplicaLost},
	{Name: "a primary goes on alone only once that is stored", change: aloneUnrecorded, config: twoByDefault, scene: isolatedWithClients},
	{Name: "no replica replaces a primary that is alone", change: electPastAlone, config: twoByDefault, scene: lostWhileAlone},
	{Name: "a primary is alone until a replica holds its commits", change: rejoinAtOnce, config: twoByDefault, scene: replicaBackSlowly},
	{Name: "a replica that has caught up is announced to a primary that is alone", change: neverRejoin, config: twoByDefault, scene: replicaBack},
}

var (
	lastReplicaLost     = []Fault{{Kind: LoseMachine, A: 1, At: 3 * time.Second}}
	isolatedWithClients = []Fault{{Kind: Isolate, At: 3 * time.Second, For: 40 * time.Second}}
	replicaBack         = []Fault{{Kind: CrashMachine, A: 1, At: 2 * time.Second, For: 10 * time.Second}}
	replicaBackSlowly   = []Fault{lostWhileAlone[0], {Kind: SlowReceiver, A: 1, At: 2 * time.Second, For: 40 * time.Second}, {Kind: LoseMachine, At: 18 * time.Second}}
	lostWhileAlone      = []Fault{{Kind: Isolate, A: 1, At: 2 * time.Second, For: 14 * time.Second}, {Kind: LoseMachine, At: 15 * time.Second}}
)

// aloneUnrecorded lets the primary stop waiting by itself when commits wait.
func aloneUnrecorded(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		if f.MySQL.Writable() && (f.MySQL.SemiSync.Waiting > 0 || !f.MySQL.SemiSync.SourceEnabled) {
			return role.Decision{Role: role.Primary, Step: role.Step{Kind: aloneStep(f)}}
		}
		return role.Decide(f, i)
	}
}

func aloneStep(f role.Facts) role.StepKind {
	if f.MySQL.SemiSync.SourceEnabled {
		return role.EndWait
	}
	return role.Rest
}

// electPastAlone elects as if every commit had waited for a replica.
func electPastAlone(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		c, was := *s.Cluster, s.Cluster.Status.SemiSync
		semiSync := *was
		semiSync.Effective, semiSync.Lapse, c.Status.SemiSync, s.Cluster = 1, nil, &semiSync, &c
		d := decide.Run(s)
		d.Status.SemiSync = was
		return d
	}
}

// rejoinAtOnce publishes the count when it should only announce it.
func rejoinAtOnce(r *Rules) {
	r.Acks = func(f semisync.Facts) semisync.Decision {
		d := semisync.Decide(f)
		if d.Status.Raise != nil {
			d.Status.Effective, d.Status.Raise = 1, nil
		}
		return d
	}
}

// neverRejoin leaves the count at 0.
func neverRejoin(r *Rules) {
	r.Acks = func(f semisync.Facts) semisync.Decision {
		d := semisync.Decide(f)
		d.Status.Raise = nil
		return d
	}
}
