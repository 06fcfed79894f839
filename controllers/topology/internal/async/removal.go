package async

import (
	"fmt"
	"strings"
	"time"

	"cnmsql.co/operator/controllers/topology/internal/election"
	"cnmsql.co/operator/controllers/topology/internal/health"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/gtid"
)

// standIns is how many of those who stay must be able to stand in for an instance that leaves: as many as acknowledge a commit,
// and one where none need do that.
func standIns(p *plan.Plan, stay []string) int {
	return min(max(health.AckCount(p.View), 1), len(stay))
}

// othersReady tells that so many of those who stay could take over, close behind the primary, and says who could not. Once the
// instance was told to leave they need not be close: what they hold is compared then.
func othersReady(p *plan.Plan, name string, stay []string, need int, told bool) bool {
	var cannot []string
	for _, other := range stay {
		switch {
		case p.Fenced(other):
			cannot = append(cannot, fmt.Sprintf("%s is fenced (kubectl cnmsql fence off %s %s)", other, p.Cluster.Name, other))
		case election.SwitchoverBlocker(p.View, other) != "":
			cannot = append(cannot, fmt.Sprintf("%s could not take over (bring it back, or have it made anew: kubectl cnmsql reinit %s %s)", other, p.Cluster.Name, other))
		case !told && !health.HasRecorded(p.View, other):
			cannot = append(cannot, other+" has still to receive what the primary had a while ago")
		}
	}
	if len(stay)-len(cannot) >= need {
		return true
	}
	p.AddWait(fmt.Sprintf("%s is not removed yet, since it may be the only one that holds what was committed last: %s", name, strings.Join(cannot, ", ")))
	p.Recheck(5 * time.Second)
	return false
}

// replaced tells that so many of those who stay could take over and hold all that a leaving instance can have acknowledged.
func replaced(p *plan.Plan, name string, stay []string, need int) bool {
	held, final := lastHeld(p, p.Instance(name), stay)
	for _, other := range stay {
		if election.SwitchoverBlocker(p.View, other) == "" && p.Instance(other).Report.MySQL.Held().Contains(held) {
			need--
		}
	}
	return final && need <= 0
}

// lastHeld is all that a leaving instance can have acknowledged; final is false while that may still become more.
func lastHeld(p *plan.Plan, i *snapshot.Instance, stay []string) (held gtid.Set, final bool) {
	if !i.Running() || !i.Joined() {
		// Nobody can ask it. The primary has executed what it acknowledged, and it acknowledges nothing more when the primary
		// has no connections but those of the ones who stay. One that was lost a moment ago may be back before it hears that it is
		// leaving.
		primary := p.Primary().Report.MySQL
		return primary.Executed, i.ExpectedBack(snapshot.ReturnTimeout) == 0 && primary.SemiSync.Clients-len(primary.SemiSync.Outsiders) <= acknowledging(p, stay)
	}
	return i.Report.MySQL.Held().Minus(p.Errant(i.Name)), i.ReceiverStopped() || p.Diverged(i.Name) && !i.ReceiverRunning()
}

// acknowledging is how many of these acknowledge commits.
func acknowledging(p *plan.Plan, names []string) int {
	n := 0
	for _, name := range names {
		if i := p.Instance(name); i.Running() && i.Report.MySQL.SemiSync.ReplicaActive {
			n++
		}
	}
	return n
}

// removal takes a replica through the steps of leaving; told is set once it was told to stop receiving.
func removal(p *plan.Plan, name string, stay []string, told bool) plan.Removal {
	_, hadData := p.Status.GTIDExecutedByInstance[name]
	switch need := standIns(p, stay); {
	case need == 0 || !hadData || told && replaced(p, name, stay, need):
		return plan.Remove
	case !told && p.Instance(name).ReceiverStopped():
		// It was told before, and takes part again or is about to. What it says now must not count as its answer to being told
		// once more.
		p.AddWait(name + " is not removed yet: it has still to take part again after its removal was put off")
		p.Recheck(time.Second)
	case othersReady(p, name, stay, need, told):
		p.Recheck(time.Second)
		if p.Instance(name).OldManager() {
			p.AddWait(fmt.Sprintf("%s is not removed yet: its instance manager is of an earlier version, which does not know how to leave (kubectl cnmsql restart %s %s)", name, p.Cluster.Name, name))
		}
		return plan.Leave
	}
	return plan.Keep
}
