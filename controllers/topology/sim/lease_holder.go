package sim

import (
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol/pace"
)

// leaseHolder runs the shipped lease rules for one manager.
type leaseHolder struct {
	m     *manager
	state lease.State
	seen  *leaseObject
	timer int

	// gate allows one write request at a time.
	gate
	asking bool
	// peers are the instances that last confirmed the lease.
	peers []string
	// skippedAt is the start of the last round that skipped a peer; 0 for none.
	skippedAt time.Duration
	// fence counts the fences, so that a later one cancels the retries of an earlier one.
	fence int
	// tokens are those that the replicas have returned.
	tokens lease.Tokens
}

func (k *leaseHolder) w() *World { return k.m.w }

// saw records a version of the Lease, unless a newer one is known.
func (k *leaseHolder) saw(l *leaseObject) {
	if k.seen != nil && l.version <= k.seen.version {
		return
	}
	silent := k.seen != nil && k.seen.holder == l.holder && k.seen.handoffAttempt == l.handoffAttempt
	k.seen = l
	k.state = k.state.Observe(k.m.now(), record(l))
	k.tick()
	if !silent {
		k.m.wake()
	}
}

func record(l *leaseObject) lease.Record {
	return lease.Record{Version: strconv.Itoa(l.version), Holder: l.holder, TTL: api.PrimaryLeaseTTL, Kept: l.kept}
}

func (k *leaseHolder) facts() role.LeaseFacts {
	if k.seen == nil {
		return role.LeaseFacts{}
	}
	now := k.m.now()
	holder := k.seen.holder
	_, fenced := k.state.Fenced(now)
	return role.LeaseFacts{
		Known: true, Holder: holder, Version: strconv.Itoa(k.seen.version), Mine: k.state.Mine(), InForce: k.state.InForce(now), Left: k.state.Remaining(now),
		Expired:    holder != "" && k.w().rules.expired(k, now),
		Unwatched:  k.m.pod.unwatched() && !k.state.Alone(),
		SelfFenced: fenced && !k.w().rules.readmitFenced,
		Handoff:    k.seen.handoff, HandoffAttempt: k.seen.handoffAttempt,
	}
}

// tick does what is due now, and schedules itself for the next deadline.
func (k *leaseHolder) tick() {
	now := k.m.now()
	k.state = k.state.WithAlone(k.alone()).WithTerms(k.terms())
	d := k.state.Due(now)
	k.killIfDue(now)
	if d.Fence && !k.w().rules.NoFence {
		k.begin(d.Why)
		k.killIfDue(now) // after a pause, both deadlines have passed
	}
	if d.Renew && !k.busy {
		k.renew()
	}
	if d.Vouch && !k.asking && k.w().rules.Vouch {
		k.confirm()
	}
	k.arm()
	k.timer++
	timer := k.timer
	next := k.state.Due(now).Next
	if next == lease.Never {
		return
	}
	k.await(timer, next)
}

// await ticks at a time, unless grants have postponed what was due then.
func (k *leaseHolder) await(timer int, at time.Duration) {
	k.w().quietly(k.m.p, min(max(at-k.m.now(), time.Millisecond), 30*time.Second), func() {
		switch d := k.state.Due(k.m.now()); {
		case k.timer != timer:
		case d == lease.Due{Next: d.Next} && d.Next != lease.Never:
			k.await(timer, d.Next)
		default:
			k.w().after(k.m.p, 0, k.tick)
		}
	})
}

func (k *leaseHolder) killIfDue(now time.Duration) {
	if k.state.Due(now).Kill {
		k.m.say("kills mysqld: it was not seen to be read-only in time")
		k.m.killServer()
		k.state = k.state.Harmless()
	}
}

// arm gives the watchdog the deadline until which the server may run.
func (k *leaseHolder) arm() {
	by, due := k.state.KillBy()
	k.m.pod.arm(by, due && by != lease.Never)
	k.m.pod.pauseFrom(k.state.PauseAt())
}

// alone reports whether the manager knows that it can have no successor.
func (k *leaseHolder) alone() bool {
	return k.m.cluster != nil && len(k.peers) == 0 && lease.OnlyInstance(&k.m.cluster.c.Status, k.m.me())
}

// notePeers suspends or restores the deadlines after a change of the Cluster.
func (k *leaseHolder) notePeers() {
	if k.state.Holding() && (k.state.Alone() != k.alone() || k.state.WithTerms(k.terms()) != k.state) {
		k.tick()
	}
}

// write changes the last seen Lease with one conditional update. After a conflict, seen is the current version.
func (k *leaseHolder) write(change func(*leaseObject), done func(stored *leaseObject, conflict, answered bool)) {
	w, m := k.w(), k.m
	next := *k.seen
	read := k.seen.version
	change(&next)
	next.renewTime = w.date(m.p)
	started := m.now()
	next.grant = k.offer(next.holder)
	var stored, present *leaseObject
	conflict := false
	w.call(m.p, m.n, w.net.api, nil, w.rules.Times.Call, func() bool {
		stored, present, conflict = nil, nil, false
		if l, ok := w.api.putLease(next, read); ok {
			stored = l
		} else {
			conflict, present = true, w.api.lease
		}
		return true
	}, func(ok bool) {
		switch {
		case !ok:
			// Without a response, the manager does not know what was stored.
			stored = nil
		case conflict:
			k.saw(present)
		case stored.version >= k.seen.version || stored.holder == k.seen.holder:
			k.state = k.state.Wrote(k.asked(started), stored.grant)
		}
		done(stored, ok && conflict, ok)
	})
}

// recordReassert records on the Lease that the manager makes its server writable again after something else made it
// read-only.
func (k *leaseHolder) recordReassert(done func(bool)) {
	k.enter(func() {
		k.write(func(l *leaseObject) { l.reasserted = k.w().date(k.m.p) }, func(stored *leaseObject, _, _ bool) {
			if stored != nil {
				k.took(stored, func(s lease.State) lease.State { return s })
			}
			k.leave()
			done(stored != nil)
		})
	})
}

func (k *leaseHolder) leave() {
	if !k.gate.leave() {
		k.tick()
	}
}

// took handles the response to the manager's own update.
func (k *leaseHolder) took(l *leaseObject, change func(lease.State) lease.State) {
	if l.version < k.seen.version && l.holder != k.seen.holder {
		return
	}
	if l.version > k.seen.version {
		k.seen = l
		k.state = k.state.Observe(k.m.now(), record(l))
	}
	k.state = change(k.state)
	k.arm()
}

func (k *leaseHolder) acquire(version string, done func(bool)) {
	k.enter(func() {
		now := k.m.now()
		free := k.seen != nil && (k.state.MayAcquire(now) || k.w().rules.expired(k, now))
		if !free && !k.state.MayTakeOver(now, version) {
			k.leave()
			done(false)
			return
		}
		started := now
		k.write(func(l *leaseObject) {
			l.holder, l.kept, l.boot = k.identity(), k.keeps(), k.m.bootID()
			l.transitions++
			l.takenOver = !free
		}, func(stored *leaseObject, _, _ bool) {
			if stored != nil {
				k.took(stored, func(s lease.State) lease.State { return s.Acquired(started, k.m.now()) })
			}
			k.leave()
			done(stored != nil && k.state.Holding())
		})
	})
}

// keeps reports whether the lease is held without renewals.
func (k *leaseHolder) keeps() bool {
	c := k.m.cluster
	return c != nil && !c.c.LeaseEnabled() && len(c.c.Status.InstanceNames) == 1
}

func (k *leaseHolder) identity() string { return k.m.pod.holder() }

// holder returns the identity under which a Pod holds the lease.
func (i *instance) holder() string {
	if i.w.rules.HoldByName {
		return api.LeaseHolder(name(i.n), "")
	}
	return api.LeaseHolder(name(i.n), i.uid)
}

func (k *leaseHolder) release(executed *gtid.Set, attempt string, done func(bool)) {
	k.enter(func() {
		k.state = k.state.Releasing()
		k.arm()
		k.tryRelease(executed, attempt, func(ok bool) {
			k.leave()
			done(ok)
		})
	})
}

func (k *leaseHolder) tryRelease(executed *gtid.Set, attempt string, done func(bool)) {
	if !k.state.Mine() {
		done(true)
		return
	}
	k.write(func(l *leaseObject) {
		l.holder, l.kept, l.takenOver = "", false, false
		if executed != nil {
			l.handoff, l.handoffAttempt = new(unresolved(executed.String())), attempt
		}
	}, func(stored *leaseObject, conflict, _ bool) {
		switch {
		case stored != nil:
			k.took(stored, lease.State.Released)
			done(true)
		case conflict:
			k.tryRelease(executed, attempt, done)
		default:
			done(false)
		}
	})
}

// renew renews the lease, and retries once immediately after a conflict.
func (k *leaseHolder) renew() {
	k.enter(func() { k.tryRenew(0) })
}

func (k *leaseHolder) tryRenew(try int) {
	started := k.m.now()
	if !k.state.Holding() || try == 2 {
		k.state = k.state.NotRenewed(started)
		k.leave()
		return
	}
	if k.keeps() && k.state.Kept() {
		k.state = k.state.Renewed(started)
		k.leave()
		return
	}
	k.write(func(l *leaseObject) {
		l.renewals++
		l.kept = k.keeps()
	}, func(stored *leaseObject, conflict, _ bool) {
		switch {
		case stored != nil:
			k.took(stored, func(s lease.State) lease.State { return s.Renewed(k.asked(started)) })
			k.leave()
		case conflict:
			k.tryRenew(try + 1)
		default:
			k.m.say("cannot renew the lease")
			k.state = k.state.NotRenewed(started)
			k.leave()
		}
	})
}

// asked returns the time from which a confirmation counts.
func (k *leaseHolder) asked(started time.Duration) time.Duration {
	if k.w().rules.CountFromAnswer {
		return k.m.now()
	}
	return started
}

// begin starts a fence, which retries until the server is read-only, has exited or is killed.
func (k *leaseHolder) begin(why string) {
	k.m.say("fences its server: %s", why)
	k.state = k.state.FenceBegun(k.m.now())
	k.fence++
	k.tryFence(k.fence)
	k.m.wake()
	k.m.pod.probeLife()
}

func (k *leaseHolder) tryFence(fence int) {
	if k.fence != fence {
		return
	}
	if !k.m.srv().p.alive {
		k.state = k.state.Harmless()
		k.tick()
		return
	}
	demote := func(done func(bool)) {
		k.m.demote(pace.FenceDrain, 5*time.Second, role.FenceKillsBlocked(k.m.cluster.cluster()), false, done)
	}
	k.m.withdraw(demote, func(ok bool) {
		switch {
		case k.fence != fence:
		case ok:
			k.m.srv().offline = !k.w().rules.readmitFenced
			k.state = k.state.Harmless()
			k.tick()
			k.m.wake()
		default:
			k.w().later(k.m.p, pace.FenceRetry, func() { k.tryFence(fence) })
		}
	})
}
