package member

import "cnmsql.co/operator/internal/proxy/rolestream"

// drain precedes a planned end of the primary role. It reports whether proxies are still moving their sessions off the
// server.
func (p *pass) drain() bool {
	f := p.f
	if f.Proxies.Left() == 0 || !f.primary() || !f.MySQL.Writable() || f.MySQL.Offline || f.NoRoom || p.givingUpRole() {
		p.d.Hold = rolestream.Withdraw
		return false
	}
	p.d.Hold, p.d.Why = rolestream.Drain, "waiting for proxies to move their sessions"
	return true
}

// givingUpRole reports whether a running step ends this server's writes. The target of a switchover may run HandOver too.
func (p *pass) givingUpRole() bool {
	return p.m.runs(Leave) || p.m.runs(HandOver) && p.m.running[actionLane].Target.Instance != p.f.Instance
}
