package member

import (
	"slices"

	"cnmsql.co/operator/internal/protocol"
)

// reachMemory is which peers answer a server outside the group, and since when that and the view have not changed.
type reachMemory struct {
	protocol.Reach
	unchanged stopwatch
}

// reportReach reports which peers answer a server that stays outside the group. From that the operator finds a member
// that keeps a majority from joining.
func (p *pass) reportReach() {
	m := &p.m.reach
	if p.g == nil || p.g.Joined() || p.m.peers == nil || p.i.Bootstrap != nil {
		*m = reachMemory{}
		return
	}
	now := protocol.Reach{View: p.i.View}
	for _, r := range p.m.peers.reports {
		now.Peers = append(now.Peers, r.Instance)
	}
	slices.Sort(now.Peers)
	if now.View != m.View || !slices.Equal(now.Peers, m.Peers) {
		*m = reachMemory{Reach: now}
	}
	if m.unchanged.track(true, p.f.Now); m.unchanged.reached(reachSettled, p.f.Now) {
		p.d.Membership.Reach = &now
	}
}

// isolated reports whether this instance and the peers that answered are no majority of the instances.
func (p *pass) isolated(reports []protocol.Report) bool { return 1+len(reports) < p.i.MinMembers }
