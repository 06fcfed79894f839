package sim

import (
	"math/rand/v2"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// restartBound is the longest gap between two commits if the primary restarts while its replicas are busy. A Pod of the
// model and its server are back within 7 s, and a client may be idle for 1.5 s before and after.
const restartBound = 14 * time.Second

// restartKinds are the faults from which a primary is back within seconds.
var restartKinds = []FaultKind{KillServer, KillContainer, DeletePod}

// Resuming returns a seed's plan in which the primary fails, up to three times, after heavy work. In half of the plans
// the faults of Random come on top.
func Resuming(seed uint64, rules *Rules) Plan {
	r := rand.New(rand.NewPCG(seed, 90)) // #nosec G404 -- runs must be repeatable
	p := Random(seed, rules)
	within := func(d time.Duration) time.Duration { return time.Duration(r.Int64N(int64(d))) }
	add := func(f Fault) { p.Faults = append(p.Faults, f.written()) }
	calm, kinds := r.IntN(2) == 0, restartKinds
	if calm {
		p.Faults = nil
	} else {
		kinds = slices.Concat(kinds, rewoundAfter, []FaultKind{ForceDelete, StopContainer})
	}
	// A short backlog ends at about the time of the primary's return.
	at, length := time.Second+within(3*time.Second), heavyWorkLasts
	if r.IntN(3) == 0 {
		length = 2*time.Second + within(10*time.Second)
	}
	add(Fault{Kind: heavyKinds[r.IntN(len(heavyKinds))], At: at, For: length})
	at += 500*time.Millisecond + within(2*time.Second)
	if r.IntN(2) == 0 { // The crash then leaves commits that no replica has.
		for n := 1; n < p.Config.Instances; n++ {
			add(Fault{Kind: SlowReceiver, A: n, At: at - 400*time.Millisecond, For: time.Second})
		}
	}
	for range 1 + r.IntN(2)*(1+r.IntN(2)) {
		add(Fault{Kind: kinds[r.IntN(len(kinds))], At: at, For: within(15 * time.Second)})
		at += within(15 * time.Second)
	}
	if !calm && r.IntN(3) == 0 {
		add(Fault{Kind: CancelAsked, At: within(at)})
	}
	return p.sorted()
}

// restartsAfterHeavyWork returns how often a plan restarts the first primary, if it has heavy work and no other fault
// apart from slow receivers. Otherwise it returns 0.
func (p Plan) restartsAfterHeavyWork() int {
	heavy, restarts := 0, 0
	for _, f := range p.Faults {
		switch {
		case slices.Contains(heavyKinds, f.Kind):
			heavy++
		case slices.Contains(restartKinds, f.Kind) && f.A == 0:
			restarts++
		case f.Kind != SlowReceiver || f.For > time.Second:
			return 0
		}
	}
	if c := p.Config; heavy == 0 || c.Source != NoSource || c.Choice > 0 || c.Moves || c.Rollouts {
		return 0
	}
	return restarts
}

// watchRestart checks, until the final repair, a plan whose only failures are restarts of the primary after heavy work.
//
// L5: after one restart, writes resume within restartBound, whatever the replicas' backlog.
// L6: however often it crashes, the primary takes the role back from a replica at most once.
func (w *World) watchRestart(restarts int) {
	if restarts == 0 || w.healedAt > 0 {
		return
	}
	bound := restartBound + time.Duration(w.cfg.FailoverDelay)*time.Second
	if pause := w.t - max(w.led.lastAck, 0); restarts == 1 && pause > bound && !w.lostTheRace() {
		w.violate("L5", "no commit for %s after one restart of the primary; status: %s", pause.Round(time.Second), w.api.cluster.c.Status.PhaseReason)
	}
	if w.takenBack > 1 {
		w.violate("L6", "%s has taken the role back %d times", name(w.primaryNow()), w.takenBack)
	}
	w.after(nil, 500*time.Millisecond, func() { w.watchRestart(restarts) })
}

// countTakeBack counts a write of the status that withdraws a promotion in favor of a primary that had failed.
func (w *World) countTakeBack(a, b *api.ClusterStatus) {
	was, is := a.PendingTransition(), b.PendingTransition()
	w.takenBack += oneIf(was != nil && is != nil && was.Kind == api.TransitionFailover && was.To != was.From && is.To == is.From)
}

// checkTakeOver checks a lease that changes hands before it has expired.
//
// C7: only a revoked primary loses its lease that way. A target whose promotion is withdrawn releases it.
func (w *World) checkTakeOver(from *instance) {
	if from.n != w.primaryNow() {
		w.breach("C7", "the lease is taken from %s, which has not confirmed that it gives up its promotion", name(from.n))
	}
}

// lostTheRace reports whether the former primary has diverged, and is needed as an acker. Its crash recovery has committed
// unreplicated transactions while its successor was promoted. MySQL rewinds those first, unless a semi-sync timeout may have
// let a client see them succeed.
func (w *World) lostTheRace() bool {
	keepsTail := w.cfg.MariaDB || !w.cfg.Rewind || w.cfg.AckTimeout > 0
	primary := w.primaryNow()
	return keepsTail && primary != 0 && !w.intact(0) && w.clean(primary) < w.cfg.SemiSync && w.excuse(needsReclone)
}
