package sim

import (
	"math/rand/v2"
	"time"

	"cnmsql.co/operator/controllers/topology/snapshot"
)

const (
	deleteNode FaultKind = "the machine is lost for good and its Node is deleted"
	// loseAfterReplica must follow the faults of one replica by excludedWithin, and no others.
	loseAfterReplica FaultKind = "the primary's machine is lost long after a replica failed"
)

const (
	// downAfter is when the exclusion of a dead replica begins, and excludedWithin when it must have ended.
	downAfter      = time.Minute
	excludedWithin = 100 * time.Second
	// leaseFailover and revokedFailover bound the time from the loss of a machine to the next commit.
	leaseFailover   = 35 * time.Second
	revokedFailover = 10 * time.Second
)

func (w *World) deleteNode(f Fault) func() {
	w.strikeNode(Fault{Kind: LoseMachine, A: f.A})
	w.deletedNodes = append(w.deletedNodes, name(f.A))
	return nil
}

// showNodes names each Pod's node after its instance, in a world where that matters.
func (w *World) showNodes(s *snapshot.Snapshot) {
	s.DeletedNodes = w.deletedNodes
	for _, i := range s.Instances {
		if i.Pod != nil && len(w.deletedNodes) > 0 {
			i.Pod.Node = i.Name
		}
	}
}

// loseAfterReplica loses the primary's machine.
//
// L4: a replica that has long been dead or diverged does not delay the failover. MariaDB cannot wait for two
// acknowledgements, so it needs the Node of a lost replica to be deleted.
func (w *World) loseAfterReplica(Fault) func() {
	why := noExcuse
	for n := range w.inst {
		if w.cfg.MariaDB && w.nodes[n].lost && len(w.deletedNodes) == 0 {
			why = nodeNotDeleted
		}
	}
	w.strikeNode(Fault{Kind: LoseMachine, A: w.primaryNow()})
	lostAt, bound := w.t, leaseFailover
	if w.cfg.Revoking {
		bound = revokedFailover
	}
	w.after(nil, bound, func() {
		if w.led.lastAck <= lostAt && !w.excuse(why) {
			w.violate("L4", "no commit has succeeded for %s; status: %s", bound, w.api.cluster.c.Status.PhaseReason)
		}
	})
	return nil
}

// replicaFaults returns the ways in which an instance fails for good: its Node is deleted, its machine is only
// unreachable, its server stays stopped, or it diverges and loses its relay log.
func replicaFaults(n int) [][]Fault {
	return [][]Fault{
		{{Kind: deleteNode, A: n, At: time.Second, For: ForGood}},
		{{Kind: LoseMachine, A: n, At: time.Second}},
		{{Kind: DamageFiles, A: n, At: time.Second}},
		{{Kind: FlushTables, A: n, At: time.Second}, {Kind: CrashMachine, A: n, At: 2 * time.Second, For: time.Second}},
	}
}

func thenThePrimary(faults []Fault) []Fault {
	return append(faults, Fault{Kind: loseAfterReplica, At: excludedWithin, For: ForGood})
}

// afterOneReplica replaces a plan with one that L4 applies to.
func afterOneReplica(p *Plan, r *rand.Rand) {
	c := p.Config
	p.Config = Config{Instances: max(c.Instances, 4), SemiSync: 1, Preferred: c.Preferred, Revoking: c.Revoking, Background: true, Drift: c.Drift, Rules: c.Rules}
	all := replicaFaults(1 + r.IntN(p.Config.Instances-1))
	p.Faults = thenThePrimary(all[r.IntN(len(all))])
}

// duringExclusion moves a plan's other faults to the time when a dead instance is excluded or outnumbered. In half of the
// plans another one is away for as long, and returns among those faults.
func duringExclusion(p *Plan, r *rand.Rand) {
	p.Config.Instances = max(p.Config.Instances, 4+r.IntN(2))
	last := len(p.Faults) - 1
	dead, delay := p.Faults[last], downAfter+time.Duration(r.IntN(15))*time.Second
	for n := range last {
		p.Faults[n].At += delay
	}
	if r.IntN(2) == 0 {
		kinds := []FaultKind{Isolate, CrashMachine, PauseMachine, FenceInstance}
		p.Faults = append(p.Faults, Fault{Kind: kinds[r.IntN(len(kinds))], A: r.IntN(p.Config.Instances), At: dead.At, For: delay + time.Duration(r.IntN(15))*time.Second})
	}
}
