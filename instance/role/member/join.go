package member

import (
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// rejoin decides for a server outside the group. It first stops the server's own auto-rejoin, which pauses for five
// minutes between tries and would join a recovered group without the checks below.
func (p *pass) rejoin() {
	if p.m.join.err != "" {
		p.problem(protocol.JoinFailed, p.m.join.err)
	}
	if !p.leave("the server is not in the group") {
		return
	}
	switch {
	case p.i.Excluded:
		p.d.Why = "the group was recovered without this instance; waiting for the operator to check its transactions"
		return
	case !p.i.Admitted:
		p.d.Why = "waiting for the operator to admit this instance to the group"
		return
	case p.f.NoRoom:
		p.d.Why = "not joining the group while a volume takes no writes"
		return
	}
	// Reports that are newer than the stop include everything that this server received from the group.
	reports, _ := p.answersSince(p.m.server.stopped.since)
	members := p.onlinePeers(reports)
	switch history := p.historyOf(members); {
	case len(members) == 0:
		p.d.Why = "waiting for a group that has a majority"
	case slices.ContainsFunc(members, func(r protocol.Report) bool { return r.Group().Member(p.f.Instance) != nil }):
		// The group would refuse the join, and its majority may depend on this instance's former process.
		p.d.Why = "waiting for the group to expel this instance before it rejoins"
	case p.sharesHistory(history) && p.contained(members) && p.hasDonor(members) && p.recorded(history):
		p.join(members, p.isolated(reports))
	}
}

func (p *pass) problem(problem protocol.JoinProblem, details string) {
	p.d.Membership.JoinProblem, p.d.Membership.JoinError = problem, details
}

// onlinePeers returns the ONLINE members of the group that the Cluster names. Another incarnation may have reused GTIDs
// that this server holds, which no comparison would show.
func (p *pass) onlinePeers(reports []protocol.Report) []protocol.Report {
	return slices.DeleteFunc(slices.Clone(reports), func(r protocol.Report) bool {
		g := r.Group()
		return !g.Serves() || g.Name != p.i.GroupName || p.i.View == "" || g.View.Incarnation() != p.i.View.Incarnation()
	})
}

// contained reports whether the group has all of this server's transactions. Only the primary's report proves that one
// is errant.
func (p *pass) contained(members []protocol.Report) bool {
	extra := p.f.MySQL.Held()
	var errant gtid.Set
	for _, r := range members {
		if r.Group().Primary() == r.Instance {
			errant = p.f.MySQL.Held().Minus(r.MySQL.Held()).Minus(p.f.MySQL.WithoutData).WithoutSource(p.i.GroupName)
		}
		extra = extra.Minus(r.MySQL.Held())
	}
	switch {
	case !errant.IsEmpty():
		p.d.Errant = errant
		p.d.Why = "this server has errant transactions; re-clone it with kubectl cnmsql reinit"
		p.problem(protocol.JoinErrant, p.d.Why)
	case !extra.IsEmpty():
		p.d.Why = "waiting for the group to report all transactions that this server has"
	default:
		return true
	}
	return false
}

// hasDonor reports whether a member still has the binary logs that this server needs.
func (p *pass) hasDonor(members []protocol.Report) bool {
	held := p.f.MySQL.Held()
	if slices.ContainsFunc(members, func(r protocol.Report) bool { return held.Contains(r.MySQL.Purged) }) {
		return true
	}
	if name := unanswered(members); name != "" {
		p.d.Why = "waiting for " + name + ", because the other members have purged binary logs that this server needs"
		return false
	}
	p.d.Why = "all members have purged binary logs that this server needs; re-clone it with kubectl cnmsql reinit"
	p.problem(protocol.JoinPurged, p.d.Why)
	return false
}

// unanswered names an ONLINE member that is missing from the members' reports; empty for none.
func unanswered(members []protocol.Report) string {
	for _, m := range members[0].Group().Members {
		if m.State == api.MemberOnline && !slices.ContainsFunc(members, func(r protocol.Report) bool { return r.Instance == m.Instance }) {
			return m.Instance
		}
	}
	return ""
}

// join starts a join when that is due. A member whose manager does not answer may still be reachable for the group, so an
// instance tries once anyway, unless it is isolated.
func (p *pass) join(members []protocol.Report, isolated bool) {
	n := p.m.join.count
	if name := unanswered(members); name != "" && (n > 0 || isolated) {
		// After each join the group would expel one of the two, which may be its primary.
		p.d.Why = "not rejoining the group while its member " + name + " is unreachable from this instance"
		p.problem(protocol.JoinFailed, p.d.Why)
		return
	}
	if n > 0 {
		if pause := doubled(firstRejoin, lastRejoin, n); !p.m.server.stopped.reached(pause, p.f.Now) {
			p.d.Why = fmt.Sprintf("rejoining the group after a pause of %s", pause)
			return
		}
	}
	if o := p.m.outcomes[Join]; o.failures >= joinTries && o.firstAt >= p.m.server.since {
		// The cause may be in this process. The server is outside the group, so no client or vote depends on it.
		p.do(Step{Kind: RestartServer, Why: "restarting mysqld because it keeps failing to join the group"})
		return
	}
	s := Step{Kind: Join, Why: "joining the group"}
	for _, r := range members {
		s.Instances = append(s.Instances, r.Instance)
	}
	p.do(s)
}

// catchUp waits for distributed recovery, and starts over if that is stuck.
func (p *pass) catchUp() {
	bound := doubled(recoveryStalled, 32*recoveryStalled, p.m.join.count)
	if p.g.RecoveryErrno != 0 {
		bound = doubled(recoveryFailing, 16*recoveryFailing, p.m.join.count)
		p.problem(protocol.JoinFailed, p.g.RecoveryError)
	}
	if p.m.server.stalled.reached(bound, p.f.Now) {
		p.leave("catching up makes no progress")
		return
	}
	p.d.Why = "catching up with the group"
}
