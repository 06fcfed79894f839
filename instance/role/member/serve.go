package member

import (
	"slices"

	"k8s.io/apimachinery/pkg/util/version"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// knownProtocol is the newest communication protocol that every supported server speaks.
const knownProtocol = "8.0.27"

// stay decides for a member that has no reason to leave.
func (p *pass) stay() {
	if !p.m.runs(Leave) && !p.m.server.stalled.on && !p.m.server.fullSecondary.on {
		delete(p.m.outcomes, Leave)
	}
	switch {
	case p.m.runs(Leave):
		p.d.Why = p.m.running[membershipLane].Why
	case !p.g.HasMajority():
		p.d.Why = "this server cannot reach a majority of the group"
	case p.m.server.fullSecondary.reached(pace.HangBound, p.f.Now):
		// It would serve stale reads, and the group could elect it.
		p.leave("a volume takes no writes")
	case p.g.State == api.MemberRecovering:
		p.catchUp()
	case p.handOver():
	case p.m.server.writableSecondary.reached(writableBound, p.f.Now) && p.i.Switchover == nil && p.f.allOnline():
		// Only while no election is near: a new primary must stay writable.
		p.do(Step{Kind: MakeReadOnly, Why: "setting super_read_only because the server is a secondary"})
	case p.f.StaleLogin:
		p.do(Step{Kind: Login, Why: "giving the recovery channel the new password"})
	case p.m.server.readOnlyPrimary.reached(readOnlyBound, p.f.Now):
		p.reassert()
	case p.protocolDue():
		p.do(Step{Kind: RaiseProtocol, Version: p.i.ProtocolTarget, Why: "raising the communication protocol to " + p.i.ProtocolTarget})
	case p.f.primary() && p.f.MySQL.Writable():
		p.d.Why = "serving as the group's primary"
	case p.f.primary():
		p.d.Why = "the group's primary, but read-only"
	default:
		p.d.Why = "serving as a secondary of the group"
	}
}

// protocolDue reports whether the primary should raise the protocol. A protocol is named after the release that
// introduced it, so one below the target is normal. It is raised when the target changes or it is known to be old.
func (p *pass) protocolDue() bool {
	target, m := p.i.ProtocolTarget, p.m.protocol
	if m.raised || !p.f.primary() || !p.f.allOnline() || p.i.Switchover != nil || !older(p.g.Protocol, target) {
		return false
	}
	behind := slices.ContainsFunc(p.g.Members, func(m protocol.GroupMember) bool { return older(m.Version, target) })
	return !behind && (m.changed || older(p.g.Protocol, knownProtocol))
}

// older reports whether a and b are versions and a is the lower one.
func older(a, b string) bool {
	x, errX := version.ParseGeneric(a)
	y, errY := version.ParseGeneric(b)
	return errX == nil && errY == nil && x.LessThan(y)
}

// manageClients admits clients only to a server that serves. A former primary refuses them while -rw may still route
// to it, because a pooled connection would stay on the read-only server for good.
func (p *pass) manageClients() {
	p.trackMinMembers()
	if p.unlockApplier() {
		return
	}
	var why string
	switch {
	case p.m.runs(Leave):
		why = "the server is leaving the group"
	case !p.g.Serves():
		why = "the server is not ONLINE with a majority"
	case p.f.primary() && len(p.g.Members) < p.m.server.minMembers:
		why = "the group has shrunk below a majority of its instances"
	case !p.f.primary() && p.f.Now < p.m.routedUntil:
		why = "the server is no longer the primary"
	}
	switch {
	case why != "" && p.m.server.sessions:
		p.start(Step{Kind: RefuseClients, Why: "disconnecting clients: " + why})
	case why == "" && p.f.MySQL.Offline && !p.f.Stopping && !p.i.Fenced:
		p.start(Step{Kind: AdmitClients, Why: "admitting clients"})
	case p.f.RefusedWriters && p.f.MayBeMisrouted():
		p.start(Step{Kind: DisconnectWriters, Why: "disconnecting stale client sessions that write here instead of to " + p.g.Primary()})
	}
}

// trackMinMembers follows Intent.MinMembers. While the server serves, a raise applies only as far as members have come
// ONLINE: an instance is admitted before it joins, and adding one must not stop writes.
func (p *pass) trackMinMembers() {
	s, want := &p.m.server, max(p.i.MinMembers, 1)
	switch {
	case !p.i.Known || !p.g.Serves():
		s.minMembers = 0
	case s.minMembers == 0:
		s.minMembers = want
	default:
		online := 0
		for _, m := range p.g.Members {
			if m.State == api.MemberOnline {
				online++
			}
		}
		s.minMembers = min(want, max(s.minMembers, online))
	}
}

// unlockApplier disconnects the clients of a future primary whose applier waits for a lock, and reports whether that is
// due. The server holds their statements, UNLOCK TABLES included, until the applier is done, so it would wait forever.
func (p *pass) unlockApplier() bool {
	target := p.i.Switchover != nil && p.i.Switchover.To == p.f.Instance
	p.m.server.promoted.track(p.g.Serves() && (p.f.primary() || target) && !p.f.MySQL.Writable(), p.f.Now)
	if !p.f.ApplierLocked || !p.m.WatchesApplier(p.f.Now) {
		return false
	}
	p.start(Step{Kind: RefuseClients, Why: "disconnecting clients: a lock keeps this server from becoming the primary"})
	return true
}

// Ready returns why the instance of a report is not Ready, or "" if it is.
func Ready(r protocol.Report) string {
	switch g := r.Group(); {
	case r.Server.State != protocol.ServerRunning:
		return "mysqld is " + string(r.Server.State)
	case g == nil:
		return "mysqld does not respond"
	case g.State != api.MemberOnline:
		return "the server is " + string(g.State) + ", not an ONLINE member of the group"
	case !g.HasMajority():
		return "the server cannot reach a majority of the group"
	}
	return ""
}
