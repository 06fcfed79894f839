package member

import (
	"slices"
	"time"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

// Decide returns the steps that are due and what to report. It updates m, which counts the steps as running.
func Decide(m *Memory, f Facts, i Intent) Decision {
	m.observeServer(f)
	m.observeIntent(f, i)
	p := pass{m: m, f: f, i: i, g: f.group()}
	if p.manageProcess() {
		p.watchPeers()
		p.manageMembership()
		p.manageClients()
		p.maintainHistory()
		p.d.Membership.MinMembers = m.server.minMembers
	}
	p.reportReach()
	if t := i.Switchover; t != nil && m.handover.refusal != "" {
		p.d.Membership.FailedHandover, p.d.Membership.HandoverError = t.Attempt, m.handover.refusal
	}
	if p.givingUpRole() {
		p.d.Hold = rolestream.Withdraw
	}
	p.d.Role, p.d.Again, p.d.Membership.History = p.role(), p.pause(), f.History
	return p.d
}

// pass is one decision in the making.
type pass struct {
	m *Memory
	f Facts
	i Intent
	g *protocol.Group
	d Decision
}

// manageMembership lists the situations of a readable server by priority.
func (p *pass) manageMembership() {
	f, i := p.f, p.i
	switch {
	case f.Stopping:
		p.d.Exit = p.depart("the Pod is being stopped")
	case i.Fenced:
		if p.depart("fenced") {
			p.do(Step{Kind: StopServer, Why: "fenced: stopping mysqld"})
		}
	case !p.g.Joined() && !f.MySQL.Closed():
		p.do(Step{Kind: MakeReadOnly, Why: "setting super_read_only because the server is not in the group"})
	case !i.Known:
		p.d.Why = "the Cluster has not been read yet"
	case i.Excluded && p.g.Joined():
		p.leave("the group was recovered without this instance")
	case i.Bootstrap != nil:
		p.answerBootstrap(i.Bootstrap)
	case i.Diverged:
		if p.leave("this instance has diverged") {
			p.d.Why = "diverged: re-clone this instance with kubectl cnmsql reinit"
		}
	case i.Leaving && (!f.primary() || f.hasSuccessor()):
		if p.depart("scaling down") {
			p.d.Why = "left the group for a scale-down"
		}
	case p.g.Joined():
		p.stay()
	default:
		p.rejoin()
	}
}

// start adds a step unless its lane is busy or its retry is not due.
func (p *pass) start(s Step) {
	if p.m.running[s.Kind.lane()].Kind == "" && p.f.Now >= p.m.outcomes[s.Kind].notBefore {
		p.m.begin(s, p.f)
		p.d.Steps = append(p.d.Steps, s)
	}
}

// do starts a step if it can, and reports it, or the step that it waits for, as what the instance is doing.
func (p *pass) do(s Step) {
	p.start(s)
	if run := p.m.running[s.Kind.lane()]; run.Kind != "" {
		s = run.Step
	}
	p.d.Why = s.Why
	if err := p.m.outcomes[s.Kind].err; err != "" {
		p.d.Why += "; the last attempt failed: " + err
	}
}

// watchPeers queries the peers while this server has no majority, and reports one that has.
func (p *pass) watchPeers() {
	if p.g.HasMajority() || !p.i.Known || p.f.Stopping || p.i.Fenced {
		p.m.peers = nil
		return
	}
	if p.m.peers == nil || p.f.Now-p.m.peers.askedAt >= askPause {
		p.ask()
	}
	reports, _ := p.answersSince(0)
	if n := slices.IndexFunc(reports, func(r protocol.Report) bool { return r.Group().HasMajority() }); n >= 0 {
		p.d.Membership.MajorityAt = reports[n].Instance
	}
}

func (p *pass) ask() {
	p.start(Step{Kind: AskPeers, Why: "looking for the group", Instances: p.i.Peers})
}

// answersSince returns recent reports of the peers that were requested at t or later. If there are none, it asks.
func (p *pass) answersSince(t time.Duration) (reports []protocol.Report, ok bool) {
	if a := p.m.peers; a != nil && a.askedAt >= t && p.f.Now <= a.expiresAt {
		return a.reports, true
	}
	p.ask()
	return nil, false
}

func (p *pass) role() string {
	switch {
	case p.f.primary():
		return Primary
	case p.g == nil || p.i.Fenced:
		return protocol.RoleNone
	case p.i.Leaving && p.m.server.stopped.on:
		return protocol.RoleLeaving
	}
	return Replica
}

// pause is short while clients wait for one of this package's timers.
func (p *pass) pause() time.Duration {
	moving := p.g.HasMajority() && (p.i.Switchover != nil || p.m.departing.on)
	p.m.moving.track(moving, p.f.Now)
	switch {
	case moving && !p.m.moving.reached(handoverBound, p.f.Now), p.d.Hold == rolestream.Drain:
		return closePause
	case p.g.Serves() && !p.f.MySQL.Offline && !p.m.server.promoted.on, p.f.Held:
		return restPause
	}
	return busyPause
}
