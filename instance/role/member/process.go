package member

import (
	"time"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// manageProcess decides for a server that is stopped, starting or stuck. It returns true if the server can be managed
// with SQL instead.
func (p *pass) manageProcess() bool {
	f, i := p.f, p.i
	up := f.Server == protocol.ServerRunning && !f.Held && !p.m.server.killed
	switch {
	case f.Stopping && !up:
		p.d.Exit, p.d.Why = true, "the Pod is being stopped"
	case f.Server == protocol.ServerProvisioning:
		// Provisioning checks for fencing itself.
		p.d.Why = "the data directory is not complete yet"
	case p.m.running[processLane].Kind != "":
		p.d.Why = p.m.running[processLane].Why
	case f.Held && i.Fenced:
		p.d.Why = "fenced: mysqld stays stopped"
	case f.Held && (i.FenceAsked || !i.Known):
		p.d.Why = "fencing is requested; mysqld stays stopped"
	case f.Held:
		p.do(Step{Kind: StartServer, Why: "no longer fenced; starting mysqld"})
	case !up && i.Fenced:
		p.do(Step{Kind: StopServer, Why: "fenced: stopping mysqld"})
	case !up:
		p.d.Why = "mysqld is not running"
	default:
		return p.checkResponsive()
	}
	return false
}

// checkResponsive kills a server that is stuck, and reports whether the server could be read. Killing loses no
// acknowledged write: commits are durable, and a majority has received each.
func (p *pass) checkResponsive() bool {
	switch why := p.stuck(); {
	case why != "" && (p.f.Stopping || p.i.Fenced):
		p.do(Step{Kind: KillServer, Why: "killing mysqld because " + why})
	case why != "":
		p.do(Step{Kind: RestartServer, Why: "restarting mysqld because " + why})
	case p.g == nil:
		p.d.Why = "waiting for mysqld to respond"
	default:
		return true
	}
	return false
}

// stuck returns why only a kill gets the server any further, or "".
func (p *pass) stuck() string {
	m, now := p.m, p.f.Now
	stops := p.f.Stopping || p.i.Fenced
	silence, bound := silenceBound, p.statementBound()
	if stops || p.i.Bootstrap != nil {
		silence = pace.HangBound
	}
	switch {
	case m.server.silent.reached(silence, now), stops && m.server.unreadable.reached(silence, now):
		return "it does not respond"
	case p.g != nil && m.server.blocked.reached(blockedBound, now):
		return "its group waits for the vote of an instance whose join broke off"
	case m.runs(Leave) && p.elapsed(membershipLane) >= bound, m.outcomes[Leave].failingFor >= bound:
		return "Group Replication does not stop"
	case m.startsOrStops() && p.elapsed(membershipLane) >= bound:
		return "START GROUP_REPLICATION does not return"
	case m.runs(HandOver) && p.f.NoRoom && p.elapsed(actionLane) >= pace.HangBound:
		return "it cannot hand over while its volume takes no writes"
	}
	return ""
}

// statementBound is how long starting or stopping Group Replication may take. It is short only if something waits,
// because a kill costs a crash recovery.
func (p *pass) statementBound() time.Duration {
	m := p.m
	stops := p.f.Stopping || p.i.Fenced
	// Without a majority, STOP waits up to 90 s for members that will not answer.
	isolated := m.runs(Leave) && !m.running[membershipLane].majority
	groupExists := m.peers != nil && len(p.onlinePeers(m.peers.reports)) > 0
	switch {
	case (stops || p.f.NoRoom) && m.runs(Leave) && !isolated, !stops && m.runs(Bootstrap):
		return orderlyBound
	case isolated && p.i.Bootstrap != nil:
		return outageBound
	case stops, p.i.Bootstrap != nil, isolated && groupExists:
		return urgentBound
	}
	return patientBound
}

// elapsed is how long the step in a lane has been running on the present mysqld.
func (p *pass) elapsed(l lane) time.Duration {
	return p.f.Now - max(p.m.running[l].since, p.m.server.since)
}
