package watch

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

// evidenceLasts is how long the last state of a broken stream still rules out an older primary. By then that has fenced
// itself.
const evidenceLasts = 2 * api.PrimaryLeaseTTL

// view is all that the route depends on. Its methods do no I/O.
type view struct {
	cluster, namespace string
	peers              map[string]*peer
	// search explains why discovery has found no instance.
	search problem
}

// peer is what is known of one instance.
type peer struct {
	name      string
	connected bool
	// state and address are those of the last stream.
	state   rolestream.State
	address netip.Addr
	drain   rolestream.RouteDrain
	// claimedAt is when it began to claim the primary role, and lostAt when its stream broke.
	claimedAt, lostAt time.Time
	// problem is why it is not connected.
	problem problem
}

func (p *peer) claims() bool {
	return p.state.Phase == rolestream.Serving || p.state.Phase == rolestream.Draining && p.connected
}

// overrules reports whether p knows of a later primary than the claimant. A handover in a group keeps the epoch.
func (p *peer) overrules(claimant *peer) bool {
	if p.state.Primary == "" || p.state.Primary == claimant.name {
		return false
	}
	if order := p.state.Epoch.Compare(claimant.state.Epoch); order != 0 {
		return order > 0
	}
	return p.connected && (!claimant.connected || p.claims() && p.claimedAt.After(claimant.claimedAt))
}

func (v *view) sorted() []*peer {
	var all []*peer
	for _, name := range slices.Sorted(maps.Keys(v.peers)) {
		all = append(all, v.peers[name])
	}
	return all
}

func (v *view) overruled(claimant *peer) bool {
	return slices.ContainsFunc(v.sorted(), func(p *peer) bool { return p.overrules(claimant) })
}

// forget drops what broken streams no longer prove. A break alone ends no claim, because mysqld keeps serving while its
// manager is upgraded.
func (v *view) forget(now time.Time) {
	for _, p := range v.peers {
		switch {
		case p.connected:
		case p.claims():
			if p.problem == noPod || v.overruled(p) {
				p.state.Phase = rolestream.Standby
			}
		case now.Sub(p.lostAt) > evidenceLasts:
			p.state = rolestream.State{}
		}
	}
}

func (v *view) route() rolestream.Route {
	for _, p := range v.sorted() {
		if !p.claims() || v.overruled(p) {
			continue
		}
		server := rolestream.RouteServer{Host: api.InstanceHost(v.namespace, p.name), Address: netip.AddrPortFrom(p.address, api.PortMySQL).String()}
		if p.state.Phase == rolestream.Draining {
			return rolestream.Route{Phase: rolestream.RouteDraining, Server: server, Pod: p.state.Pod, Drain: p.drain}
		}
		return rolestream.Route{Phase: rolestream.RouteServing, Server: server, Pod: p.state.Pod}
	}
	return rolestream.Route{Phase: rolestream.RouteNoPrimary, Cause: v.describe(v.diagnose())}
}

// listed returns the instances that the connected managers name, with the addresses that they have seen.
func (v *view) listed() map[string][]netip.Addr {
	all := map[string][]netip.Addr{}
	for _, p := range v.peers {
		if p.connected {
			for _, i := range p.state.Instances {
				all[i.Name] = append(all[i.Name], i.Address)
			}
		}
	}
	return all
}
