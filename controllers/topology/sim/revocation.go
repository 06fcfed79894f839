package sim

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// Revocations counts what fencing by acknowledgements did.
type Revocations struct {
	// Started counts the revocations, TakenOver the leases that were taken before they expired, and Overlapped those among
	// them whose holder was still writable. Abandoned counts the revocations that ended without a promotion.
	Started, TakenOver, Overlapped, Abandoned int
	// Pauses counts how often a watchdog paused a server that had no grant.
	Pauses int
	// Fallbacks counts, by cause, the schedules in which a failover waited for the lease.
	Fallbacks map[plan.FallbackCause]int
}

func (r *Revocations) add(more Revocations) {
	r.Started += more.Started
	r.TakenOver += more.TakenOver
	r.Overlapped += more.Overlapped
	r.Abandoned += more.Abandoned
	r.Pauses += more.Pauses
	for cause, n := range more.Fallbacks {
		r.countFallback(cause, r.Fallbacks[cause]+n)
	}
}

func (r *Revocations) countFallback(cause plan.FallbackCause, n int) {
	if cause == "" {
		return
	}
	if r.Fallbacks == nil {
		r.Fallbacks = map[plan.FallbackCause]int{}
	}
	r.Fallbacks[cause] = n
}

// written counts the revocation that a write of the status starts or abandons.
func (r *Revocations) written(a, b *api.ClusterStatus) {
	was, is := a.PendingRevocation() != nil, b.PendingRevocation() != nil
	r.Started += oneIf(is && !was)
	r.Abandoned += oneIf(was && !is && a.CurrentPrimaryGeneration == b.CurrentPrimaryGeneration)
}

// fencingAckTimeout is the shortest Config.AckTimeout that admission accepts with fencing by acknowledgements.
const fencingAckTimeout = int(api.MinFencingSemiSyncTimeout / time.Second)

// drawFencing gives half of the semi-sync Clusters fencing by acknowledgements. It has its own random source, so that it
// changes nothing else in a seed's plan.
func (p Plan) drawFencing() Plan {
	r := rand.New(rand.NewPCG(p.Seed, 40)) // #nosec G404 -- runs must be repeatable
	p.Config.Revoking = p.Config.SemiSync > 0 && r.IntN(2) == 0
	if p.Config.Revoking && p.Config.AckTimeout == 0 && r.IntN(6) == 0 {
		p.Config.AckTimeout = fencingAckTimeout
	}
	return p
}

// withFencing writes the method of a configuration that does not leave it to the product.
func withFencing(c *api.Cluster, cfg Config) {
	if cfg.SemiSync == 0 || cfg.leftToProduct() {
		return
	}
	c.Spec.FailoverPolicy = cmp.Or(c.Spec.FailoverPolicy, &api.FailoverPolicy{})
	if c.Spec.FailoverPolicy.Fencing = api.FencingLease; cfg.Revoking {
		c.Spec.FailoverPolicy.Fencing = api.FencingAcknowledgements
	}
}

// withLease undoes drawFencing.
func (p Plan) withLease() Plan {
	if p.Config.Revoking = false; p.Config.AckTimeout == fencingAckTimeout {
		p.Config.AckTimeout = 0
	}
	return p
}

// Revoking is the plan of a seed in which the primary goes silent for a few seconds, and often returns unaware that it
// was revoked. Few plans of Random get there.
func Revoking(seed uint64, rules *Rules) Plan {
	p := Random(seed, rules)
	r := rand.New(rand.NewPCG(seed, 41)) // #nosec G404 -- runs must be repeatable
	within := func(d time.Duration) time.Duration { return time.Duration(r.Int64N(int64(d))) }
	add := func(f Fault) { p.Faults = append(p.Faults, f.written()) }
	p.Config.SemiSync, p.Config.Revoking = max(p.Config.SemiSync, 1), true
	// The other faults meet the revocation, which starts 2 s after the silence.
	at := max(p.Faults[0].At-within(4*time.Second), 500*time.Millisecond)
	silence := Fault{Kind: []FaultKind{Isolate, IsolatePod, PauseMachine}[r.IntN(3)], At: at, For: 1500*time.Millisecond + within(8*time.Second)}
	switch r.IntN(4) {
	case 0:
		add(Fault{Kind: CutAPI, At: at, For: within(30 * time.Second)})
	case 1:
		add(Fault{Kind: StaleInstance, At: at, For: within(30 * time.Second)})
	case 2: // It renews its lease throughout.
		for n := 1; n < p.Config.Instances; n++ {
			add(Fault{Kind: CutInstances, B: n, At: at, For: silence.For})
		}
		add(Fault{Kind: StaleInstance, At: at, For: within(10 * time.Second)})
		silence.Kind = CutOperator
	}
	add(silence)
	if r.IntN(4) == 0 {
		add(Fault{Kind: delayPause, At: at, For: within(20 * time.Second)})
	}
	slices.SortStableFunc(p.Faults, func(a, b Fault) int { return int(a.At - b.At) })
	return p
}

// deposal is the takeover of a Pod's lease before it expired. The zero value is none.
type deposal struct {
	at time.Duration
	// first is the first transaction that a client can have sent after it.
	first int
}

// leaseMoved records a takeover. It ends when that Pod holds the lease again.
func (w *World) leaseMoved(before, after *leaseObject) {
	for _, i := range w.all {
		switch i.holder() {
		case after.holder:
			i.deposed = deposal{}
		case before.holder:
			if after.takenOver {
				w.checkTakeOver(i)
				i.deposed = deposal{at: w.t, first: w.txns}
				w.revocations.TakenOver++
				w.revocations.Overlapped += oneIf(i.srv.accepting())
			}
		}
	}
}

// revoked reports whether a Pod's lease was taken over. If its watchdog is late, its server may then accept writes until
// that lease would have expired.
//
// I1, with fencing by acknowledgements: two instances never acknowledge writes at the same time; see answered.
func (i *instance) revoked() bool {
	return i.deposed.at > 0 && i.w.t-i.deposed.at < api.PrimaryLeaseTTL
}

// answered checks a commit that returns success.
//
// I1: a server confirms no transaction that began after its lease was taken over. On MariaDB, a cancel can make it
// do so while its watchdog is late.
func (w *World) answered(s *server, id txn) {
	w.outdateReaders(s)
	cancelled := w.cancels.through.has(id) && s.pod.watchdogLate()
	if d := s.pod.deposed; d.at > 0 && int(id) >= d.first && !cancelled {
		w.violate("I1", "%s confirms transaction %d, which began after its lease was taken over", name(s.n), id)
	}
}

// firstRead returns the Cluster that a new manager reads first.
func (m *manager) firstRead() *stored {
	if a := &m.w.api; m.w.rules.StaleFirstRead && m.cluster == nil && a.beforeRevocation != nil {
		return a.beforeRevocation
	}
	return m.w.api.cluster
}

// keptRevocation checks a decision during a revocation.
//
// C5: the revocation stays for as long as the failover is pending.
func (w *World) keptRevocation(a, b *api.ClusterStatus) {
	was, is := a.PendingRevocation(), b.PendingRevocation()
	if was != nil && b.PendingTransition() != nil && (is == nil || is.ID != was.ID) {
		w.breach("C5", "the revocation %s is missing from the transition %s", was.ID, transitionText(b))
	}
}
