package decide

import (
	"fmt"
	"strings"
	"time"

	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
)

// standIns is how many remaining replicas must be able to replace one that leaves: the number that acknowledge a
// commit, and at least one.
func standIns(p *plan.Plan, stay []string) int {
	return min(max(durability.CopiesNeeded(p.View), 1), len(stay))
}

// othersReady reports whether need of the remaining replicas are promotable and caught up. If not, it records which are
// not. Once the instance is leaving they need not be caught up, because their GTID sets are compared instead.
func othersReady(p *plan.Plan, name string, stay []string, need int, told bool) bool {
	var cannot []string
	for _, other := range stay {
		switch {
		case p.Cluster.Spec.NeverPromotes(other):
			cannot = append(cannot, other+" is listed in failoverPolicy.neverPromote")
		case p.Fenced(other):
			cannot = append(cannot, fmt.Sprintf("%s is fenced (kubectl cnmsql fence off %s %s)", other, p.Cluster.Name, other))
		case election.SwitchoverBlocker(p.View, other) != "":
			cannot = append(cannot, fmt.Sprintf("%s cannot take over (repair it, or re-clone it: kubectl cnmsql reinit %s %s)", other, p.Cluster.Name, other))
		case !told && !health.HasRecorded(p.View, other):
			cannot = append(cannot, other+" has not caught up with the primary yet")
		}
	}
	if len(stay)-len(cannot) >= need {
		return true
	}
	p.AddWait(fmt.Sprintf("%s is not removed yet, because it may be the only replica with the latest commits: %s", name, strings.Join(cannot, ", ")))
	p.Recheck(5 * time.Second)
	return false
}

// replaced reports whether need of the remaining replicas are promotable and have everything that the leaving instance
// may have acknowledged. They must also have the commits of earlier primaries, which may have reached no replica yet.
func replaced(p *plan.Plan, name string, stay []string, need int) bool {
	held, final := durability.MayHaveAcknowledged(p, p.Instance(name), stay)
	held = held.Union(p.ParseOrEmpty(p.Status.PromotionGTIDExecuted))
	for _, other := range stay {
		if election.SwitchoverBlocker(p.View, other) == "" && p.Instance(other).Report.MySQL.Held().Contains(held) {
			need--
		}
	}
	return final && need <= 0
}

// removal returns the next step of removing a replica. told is set once it was instructed to stop receiving.
func removal(p *plan.Plan, name string, stay []string, told bool) plan.Removal {
	_, hadData := p.Status.GTIDExecutedByInstance[name]
	switch need := standIns(p, stay); {
	case need == 0 || !hadData || told && replaced(p, name, stay, need):
		return plan.Remove
	case !told && p.Instance(name).ReceiverStopped():
		// An earlier removal was canceled, and it is about to resume. Its current report must not count as the response
		// to a new instruction.
		p.AddWait(name + " is not removed yet: its removal was postponed, and it must resume replication first")
		p.Recheck(time.Second)
	case !told && p.Instance(name).Settling(p.Snapshot.Now) && !p.Instance(name).Running():
		// The report that is on its way may be the response to an earlier instruction.
		p.AddWait(name + " is not removed yet: its state has not been read")
		p.Recheck(time.Second)
	case othersReady(p, name, stay, need, told):
		p.Recheck(time.Second)
		return plan.Leave
	}
	return plan.Keep
}
