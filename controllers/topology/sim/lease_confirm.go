package sim

import (
	"slices"
	"time"

	"cnmsql.co/operator/instance/role/lease"
)

// confirm asks every other instance to confirm the lease, in one round.
func (k *leaseHolder) confirm() {
	m := k.m
	if m.cluster == nil {
		return
	}
	k.asking = true
	started := m.now()
	q := lease.Question{Instance: m.me(), Holder: k.identity(), Generation: m.cluster.c.Status.CurrentPrimaryGeneration}
	k.ask(q, func(v lease.Verdict) {
		k.peers = v.Peers
		switch {
		case v.Newer:
			k.state = k.state.Displaced()
		case k.state.Accepts(m.now(), v):
			m.say("all peers confirm its lease")
			k.state = k.state.Agreed(k.asked(started))
		default:
			k.state = k.state.Doubted(started)
		}
		k.asking = false
		k.tick()
	})
}

// ask queries every instance that is known, including those that the answers name.
func (k *leaseHolder) ask(q lease.Question, done func(lease.Verdict)) {
	m, w := k.m, k.w()
	known, attached := m.cluster.c.Status.InstanceNames, m.attached()
	var asked []string
	var answers []lease.Answer
	skipped := k.skipped()
	if len(skipped) > 0 {
		k.state, k.skippedAt = k.state.Skipping(m.now()), m.now()
	}
	waiting := 0
	var tally func()
	tally = func() {
		v := lease.Tally(m.me(), known, attached, answers, skipped)
		for _, instance := range v.Ask {
			if slices.Contains(asked, instance) {
				continue
			}
			asked = append(asked, instance)
			waiting++
			var a lease.Answer
			n := ordinal(instance)
			peer := w.named(n).mgr
			w.call(m.p, m.n, n, peer.p, w.rules.Times.VouchCall, func() bool {
				a = peer.leaseHolder.answer(q)
				return true
			}, func(ok bool) {
				if ok {
					answers = append(answers, a)
				}
				waiting--
				tally()
			})
		}
		if waiting == 0 {
			done(v)
		}
	}
	tally()
}

func (k *leaseHolder) answer(q lease.Question) lease.Answer {
	v := lease.View{}
	if c := k.m.cluster; c != nil {
		s := &c.c.Status
		v = lease.View{Known: true, Generation: s.CurrentPrimaryGeneration, Primary: s.CurrentPrimary, Instances: s.InstanceNames, Fenced: s.FencedInstances}
		if t := s.PrimaryTransition; t != nil {
			v.Target, v.TargetGeneration = t.To, t.Generation
		}
	}
	var a lease.Answer
	k.state, a = k.state.Answer(k.m.now(), k.m.me(), q, v)
	k.reportPromiseEnd()
	if k.w().rules.ForgetPromises && a.Vouches {
		k.state, _ = k.state.Answer(-time.Hour, k.m.me(), q, v)
	}
	return a
}

// reportPromiseEnd schedules a report for the time when this instance's confirmation no longer lets any holder write.
func (k *leaseHolder) reportPromiseEnd() {
	k.w().later(k.m.p, k.w().rules.Times.Word+time.Millisecond, func() { k.m.publish(k.m.decision) })
}

// attached returns the instances to which this manager's server sends its binary log.
func (m *manager) attached() []string {
	var all []string
	for _, i := range m.w.all {
		if i.srv.sendsFrom(m.srv()) {
			all = append(all, i.mgr.me())
		}
	}
	return all
}
