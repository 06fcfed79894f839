package sim

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// Limiting returns a seed's plan with one or both loss limits, in which the primary fails ahead of its replicas.
func Limiting(seed uint64, rules *Rules) Plan {
	p := Random(seed, rules)
	r := rand.New(rand.NewPCG(seed, 22)) // #nosec G404 -- runs must be repeatable
	c := &p.Config
	if seed%3 != 0 {
		c.LosesUnder = 1 + r.IntN(8)
	}
	if seed%3 != 1 {
		c.MaxLag = 1 + r.IntN(10)
	}
	c.Preferred = c.Preferred && c.LosesUnder != 1 // a limit of zero accepts no loss
	if r.IntN(2) == 0 {
		c.SemiSync, c.Preferred, c.Rewind, c.Revoking = 0, false, false, false
	}
	ahead := time.Duration(r.Int64N(int64(12 * time.Second)))
	down := max(p.Faults[0].For, time.Second)
	if down == ForGood {
		down = time.Minute // only LoseMachine is never repaired
	}
	return p.with(Fault{Kind: cutPeers, At: time.Second, For: ahead + time.Second},
		Fault{Kind: []FaultKind{KillServer, CrashMachine, LoseMachine}[r.IntN(3)], At: time.Second + ahead, For: down})
}

func withLimits(c *api.Cluster, cfg Config) {
	if cfg.Preferred && cfg.LosesUnder == 0 {
		cfg.LosesUnder = maxTxns
	}
	if cfg.LosesUnder > 0 {
		c.Spec.FailoverPolicy = cmp.Or(c.Spec.FailoverPolicy, &api.FailoverPolicy{})
		c.Spec.FailoverPolicy.MaxTransactionsBehind = new(int64(cfg.LosesUnder - 1))
	}
	if cfg.MaxLag > 0 {
		c.Spec.FailoverPolicy = cmp.Or(c.Spec.FailoverPolicy, &api.FailoverPolicy{})
		c.Spec.FailoverPolicy.MaxReplicationLag = &metav1.Duration{Duration: time.Duration(cfg.MaxLag) * time.Second}
	}
}

// heartbeatLag is the age of the newest transaction that a replica has applied. Clients write about as often as the
// heartbeat, so their writes stand in for it. Clock skew between instances is not modelled.
func (s *server) heartbeatLag() time.Duration {
	for _, e := range slices.Backward(s.log) {
		if s.w.led.strays[e.id] == 0 {
			return s.w.t - s.w.writtenAt[e.id]
		}
	}
	return s.w.t
}

// checkLimits checks the winner of a failover against the primary's transactions that the stored status shows.
//
// B1: it lacks no more of them than maxTransactionsBehind.
// B2: those that it lacks were written within maxReplicationLag.
func (w *World) checkLimits(before *api.ClusterStatus, t *api.PrimaryTransition) {
	if w.cfg.LosesUnder+w.cfg.MaxLag == 0 || t.Kind != api.TransitionFailover || t.To == "" {
		return
	}
	log, held := w.inst[ordinal(before.CurrentPrimary)].srv.log, w.inst[ordinal(t.To)].srv.contents()
	shown := w.api.cluster.timeline.Resolve(unresolved(before.GTIDExecutedByInstance[before.CurrentPrimary])).Count()
	lost := slices.DeleteFunc(slices.Clone(log[:min(shown, uint64(len(log)))]), func(e entry) bool { return held.has(e.id) })
	if len(lost) == 0 {
		return
	}
	if w.cfg.LosesUnder > 0 && len(lost) >= w.cfg.LosesUnder {
		w.violate("B1", "%s is elected without %d transactions", t.To, len(lost))
	}
	// The status has its times in whole seconds.
	last, limit := w.writtenAt[lost[len(lost)-1].id], time.Duration(w.cfg.MaxLag+1)*time.Second
	operator := &w.nodes[w.net.operator]
	gained := operator.local(w.t) - operator.local(last) - (w.t - last)
	w.clockEndedBlock = w.cfg.MaxLag > 0 && gained > time.Second
	switch span := last - w.writtenAt[lost[0].id]; {
	case w.cfg.MaxLag == 0 || span <= limit:
	case span <= limit+gained:
		w.excuse(clockHidesLag)
	default:
		w.violate("B2", "%s is elected without the transactions of %s", t.To, span)
	}
}

// beyondLimits reports whether a loss limit may forbid the promotion of an instance. Any loss may exceed
// maxReplicationLag, because the lag includes the time until the operator notices the failure.
func (w *World) beyondLimits(n int) bool {
	held := w.inst[n].srv.contents()
	lost := w.led.lineage.minus(&held)
	return n != w.primaryNow() && (w.cfg.LosesUnder > 0 && lost.count() >= w.cfg.LosesUnder || w.cfg.MaxLag > 0 && !lost.empty())
}

var limitMutants = []Mutant{
	{Name: "maxTransactionsBehind limits the loss", change: ignoreLimits, config: Config{AckTimeout: 1, Preferred: true, LosesUnder: 2}, scene: lostFarAhead},
	{Name: "maxReplicationLag limits the loss", change: ignoreLimits, config: Config{AckTimeout: 1, Preferred: true, MaxLag: 2}, scene: lostFarAhead},
}

var lostFarAhead = []Fault{{Kind: cutPeers, At: time.Second, For: 41 * time.Second}, {Kind: LoseMachine, At: 40 * time.Second}}

func ignoreLimits(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		s.Cluster = s.Cluster.DeepCopy()
		s.Cluster.Spec.FailoverPolicy.MaxTransactionsBehind, s.Cluster.Spec.FailoverPolicy.MaxReplicationLag = nil, nil
		return decide.Run(s)
	}
}
