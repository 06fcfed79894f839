package core

import (
	"fmt"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/protocol"
)

// scaleDown takes replicas out of the Cluster, one at a time, in the order of removalRank. Each may be the only one that
// holds what was acknowledged last. So it leaves only while others can stand in for it: it is told to receive nothing more,
// which makes final what it holds, and goes when enough of the others hold that. Until then it belongs to the Cluster, like any
// other when the primary fails.
//
// Nobody takes over from a single instance, so for that nobody need hold anything. The others go together, lest one that lacks
// something be left to take over.
func (p *pass) scaleDown() {
	told := p.st.LeavingInstance
	p.st.LeavingInstance = ""
	if len(p.st.InstanceNames) <= int(p.c.Spec.Instances) || p.s.SpecProblem != "" || p.sourceTrouble() != "" {
		return
	}
	others := slices.DeleteFunc(slices.Clone(p.st.InstanceNames), func(name string) bool { return name == p.st.CurrentPrimary })
	slices.SortStableFunc(others, func(a, b string) int { return p.removalRank(a, told) - p.removalRank(b, told) })
	from := len(others) - 1
	if p.c.Spec.Instances == 1 {
		from = 0
	}
	leave, stay := others[from:], others[:from]
	if n := slices.IndexFunc(leave, p.fenced); n >= 0 {
		p.waits(fmt.Sprintf("%s is not removed while it is fenced, which keeps it as it is for somebody: end that first (kubectl cnmsql fence off %s %s)", leave[n], p.c.Name, leave[n]))
		return
	}
	name := leave[0]
	_, hadData := p.st.GTIDExecutedByInstance[name]
	switch need := p.standIns(stay); {
	case need == 0 || !hadData || told == name && p.replaced(name, stay, need):
		p.st.InstanceNames = slices.DeleteFunc(slices.Clone(p.st.InstanceNames), func(n string) bool { return slices.Contains(leave, n) })
	case told != name && p.s.instance(name).quiet():
		// It was told before, and takes part again or is about to. What it says now must not count as its answer to being told
		// once more.
		p.waits(name + " is not removed yet: it has still to take part again after its removal was put off")
		p.recheck(time.Second)
	case p.ready(name, stay, need, told == name):
		p.st.LeavingInstance = name
		p.recheck(time.Second)
		if p.s.instance(name).former() {
			p.waits(fmt.Sprintf("%s is not removed yet: its instance manager is of an earlier version, which does not know how to leave (kubectl cnmsql restart %s %s)", name, p.c.Name, name))
		}
	}
}

// removalRank is highest for the replica to remove first; among equals the newest goes. The one that is already leaving
// stays first: it has stopped replicating, which can hide the fault that it was chosen for.
func (p *pass) removalRank(name, leaving string) int {
	i := p.s.instance(name)
	_, problem := trouble(i)
	switch {
	case name == leaving:
		return 4
	case p.diverged(name):
		return 3
	case slices.Contains(p.st.ReplicationBrokenInstances, name):
		return 2
	case problem == api.ReasonServerDoesNotStart || p.cannotAcknowledge(i):
		return 1
	}
	return 0
}

// cannotAcknowledge reports whether a server lacks the semi-sync plugin that the spec needs. A restart loads it.
func (p *pass) cannotAcknowledge(i *Instance) bool {
	return p.c.SemiSyncEnabled() && i.running() && i.Report.MySQL.SemiSync.ReplicaMissing
}

// standIns is how many of those who stay must be able to stand in for an instance that leaves: as many as acknowledge a commit,
// and one where none need do that.
func (p *pass) standIns(stay []string) int { return min(max(p.acknowledgements(), 1), len(stay)) }

// ready tells that so many of those who stay could take over, close behind the primary, and says who could not. Once the
// instance was told to leave they need not be close: what they hold is compared then.
func (p *pass) ready(name string, stay []string, need int, told bool) bool {
	var cannot []string
	for _, other := range stay {
		switch {
		case p.fenced(other):
			cannot = append(cannot, fmt.Sprintf("%s is fenced (kubectl cnmsql fence off %s %s)", other, p.c.Name, other))
		case p.unfit(other) != "":
			cannot = append(cannot, fmt.Sprintf("%s could not take over (bring it back, or have it made anew: kubectl cnmsql reinit %s %s)", other, p.c.Name, other))
		case !told && !p.closeBehind(other):
			cannot = append(cannot, other+" has still to receive what the primary had a while ago")
		}
	}
	if len(stay)-len(cannot) >= need {
		return true
	}
	p.waits(fmt.Sprintf("%s is not removed yet, since it may be the only one that holds what was committed last: %s", name, strings.Join(cannot, ", ")))
	p.recheck(5 * time.Second)
	return false
}

// closeBehind tells that an instance holds what is recorded of the primary. Under load nobody holds what that has just reported.
func (p *pass) closeBehind(name string) bool {
	recorded, err := gtid.Parse(p.c.Status.GTIDExecutedByInstance[p.st.CurrentPrimary])
	return err == nil && p.s.instance(name).Report.MySQL.Held().Contains(recorded)
}

// replaced tells that so many of those who stay could take over and hold all that a leaving instance can have acknowledged.
func (p *pass) replaced(name string, stay []string, need int) bool {
	held, final := p.lastHeld(p.s.instance(name), stay)
	for _, other := range stay {
		if p.unfit(other) == "" && p.s.instance(other).Report.MySQL.Held().Contains(held) {
			need--
		}
	}
	return final && need <= 0
}

// lastHeld is all that a leaving instance can have acknowledged; final is false while that may still become more.
func (p *pass) lastHeld(i *Instance, stay []string) (held gtid.Set, final bool) {
	if !i.running() || !i.joined() {
		// Nobody can ask it. The primary has executed what it acknowledged, and it acknowledges nothing more when the primary
		// has no connections but those of the ones who stay. One that was lost a moment ago may be back before it hears that it is
		// leaving.
		primary := p.primary().Report.MySQL
		return primary.Executed, i.returning(witnessBound) == 0 && primary.SemiSync.Clients-len(primary.SemiSync.Outsiders) <= p.acknowledging(stay)
	}
	return i.Report.MySQL.Held().Minus(p.errant(i.Name)), i.quiet() || p.diverged(i.Name) && !i.receives()
}

// quiet tells that the instance has done what it is told when it leaves. One that only happens to receive nothing would go on:
// its server was restarted, for example, and it has not heard yet.
func (i *Instance) quiet() bool {
	return i.running() && i.joined() && !i.receives() && i.Report.Role.Name == protocol.RoleLeaving
}

// former tells that an instance's manager is of a version that knew neither of instances that leave nor told which change of
// primary it knows.
func (i *Instance) former() bool {
	return i != nil && i.Report != nil && i.Report.Role.Attempt == nil
}

// receives tells that the instance's server, which was read, has a connection to its source or looks for one.
func (i *Instance) receives() bool {
	r := i.Report.MySQL.Replication
	return r != nil && (r.IORunning || r.Connected)
}

// acknowledging is how many of these acknowledge commits.
func (p *pass) acknowledging(names []string) int {
	n := 0
	for _, name := range names {
		if i := p.s.instance(name); i.running() && i.Report.MySQL.SemiSync.ReplicaActive {
			n++
		}
	}
	return n
}
