package sim

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// live reads the Cluster and the Lease from the API server; nil when that fails.
func (m *manager) live(then func(*stored)) {
	var c *stored
	var l *leaseObject
	m.w.call(m.p, m.n, m.w.net.api, nil, m.w.rules.Times.Call, func() bool {
		c, l = m.w.api.cluster, m.w.api.lease
		return true
	}, func(ok bool) {
		if !ok {
			then(nil)
			return
		}
		m.leaseHolder.saw(l)
		m.sawCluster(c)
		then(c)
	})
}

// askPeers queries the instances that the decision concerns.
func (m *manager) askPeers(mo *moment, then func()) {
	m.asked = m.now()
	peers := m.peersToAsk(mo)
	var answers []role.Peer
	var silent []string
	left := len(peers)
	finish := func() {
		m.peers = &role.Peers{Answers: answers, Silent: silent}
		mo.facts.Peers = m.answers()
		mo.facts.Lease = m.leaseFacts()
		then()
	}
	if left == 0 {
		finish()
		return
	}
	for _, n := range peers {
		var answer *protocol.Report
		peer := m.w.named(n)
		m.w.call(m.p, m.n, n, peer.mgr.p, pace.AskTimeout, func() bool {
			answer = peer.mgr.fresh()
			return true
		}, func(ok bool) {
			if ok && answer.MySQL != nil {
				t, resolved := mo.intent.Timeline, *answer
				resolved.MySQL = answer.MySQL.Resolved(t)
				p, _ := role.PeerOf(&resolved, t.Resolve(marked(&mo.cluster.c.Status, answer.Instance)))
				p.Excluded = mo.cluster.c.Status.Excluded(p.Instance)
				answers = append(answers, p)
			} else {
				silent = append(silent, name(n))
			}
			if left--; left == 0 {
				finish()
			}
		})
	}
}

// marked returns an instance's errant transactions, as the operator has recorded them.
func marked(st *api.ClusterStatus, instance string) gtid.Set {
	for _, d := range st.Divergence {
		if d.Instance == instance {
			return unresolved(d.GTIDSet)
		}
	}
	return gtid.Set{}
}

// peersToAsk returns all other instances for a primary or the target of a transition, and for a replica the primary
// and role.BacklogKeepers.
func (m *manager) peersToAsk(mo *moment) []int {
	i := mo.intent
	t := i.Transition
	if i.CurrentPrimary == m.me() || t != nil && t.To == m.me() {
		var all []int
		for _, instance := range i.WithoutRevoked(mo.cluster.c.Status.InstanceNames) {
			if instance != m.me() && !mo.cluster.c.Status.Dispensable(instance) && role.WorthAsking(mo.facts, i, instance) {
				all = append(all, ordinal(instance))
			}
		}
		return all
	}
	peers := []int{ordinal(i.CurrentPrimary)}
	for _, instance := range role.BacklogKeepers(mo.facts, i, &mo.cluster.c.Status) {
		peers = append(peers, ordinal(instance))
	}
	return peers
}
