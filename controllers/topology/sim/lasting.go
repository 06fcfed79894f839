package sim

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

// ForGood is the duration of a fault that is never repaired.
const ForGood = time.Duration(math.MaxInt64)

// nodeTimeout is how long a node must be unreachable before its Pods are marked not Ready.
const nodeTimeout = 40 * time.Second

// propagation is how much longer it takes until every process has seen that.
const propagation = 10 * time.Second

// lastingCuts are the partitions of which one may be permanent while clients are still served: between an instance and
// the operator or the API server.
var lastingCuts = []FaultKind{CutAPI, CutFromAPI, CutOperator, CutFromOperator, IsolatePod, HidePod}

// lasting are all faults of which one may be permanent. An instance that refuses promotion, or is on a cordoned node,
// is otherwise healthy.
var lasting = append(slices.Clone(lastingCuts), LoseWatchdog, LosePlugins, CordonNode)

// Lasting returns a seed's plan with one fault that is never repaired, but still allows clients to be served.
func Lasting(seed uint64, rules *Rules) Plan {
	p := Random(seed, rules)
	r := rand.New(rand.NewPCG(seed, 3)) // #nosec G404 -- runs must be repeatable
	cut := Fault{Kind: lasting[r.IntN(len(lasting))], A: r.IntN(p.Config.Instances), At: p.Faults[0].At, For: ForGood}
	if r.IntN(2) == 0 {
		cut.A = 0
	}
	cut.At += time.Duration(r.Int64N(int64(10 * time.Second)))
	p.Faults = append(p.Faults, cut.written())
	return p
}

// lasts returns how long a fault delays the final repair.
func (f Fault) lasts() time.Duration {
	switch {
	case f.For != ForGood:
		return min(f.For, 25*time.Second)
	case slices.Contains(lastingCuts, f.Kind):
		return nodeTimeout + propagation
	}
	return 0
}

// cutFromAPI reports whether an instance is partitioned from the API server.
func (w *World) cutFromAPI(n int) bool { return !w.net.both(n, w.net.api) }

// cutOff reports whether an instance is partitioned from the operator or the API server, and so cannot be promoted.
func (w *World) cutOff(n int) bool { return w.cutFromAPI(n) || !w.net.both(n, w.net.operator) }

// unreadable reports whether the operator cannot read an instance's server. Either the instance is partitioned from the
// operator, or it is partitioned from the API server and its cached Cluster keeps the server stopped.
func (w *World) unreadable(n int) bool {
	s := w.inst[n].srv
	return !w.net.both(n, w.net.operator) || w.cutFromAPI(n) && (!s.p.alive || !s.ready)
}

// keptBack returns the primaries' transactions that are held by instances that cannot be promoted: those that are
// partitioned, refuse promotion or have diverged. They still answer their peers, so no instance that lacks one of these
// transactions is promoted. Their errant transactions count too, unless the operator has read and marked them.
func (w *World) keptBack() content {
	var all content
	for n, i := range w.inst {
		held := i.srv.contents()
		errant := held.minus(&w.led.lineage)
		if w.nodes[n].lost || !w.member(n) || w.disregarded(n) || !w.cutOff(n) && !w.refuses(n) && !w.listed(n) && errant.empty() {
			continue
		}
		unmarked := w.cutOff(n) && !slices.Contains(w.api.cluster.c.Status.DivergedInstances, name(n))
		for _, id := range held.list() {
			if unmarked || w.led.lineage.has(id) {
				all.add(id)
			}
		}
	}
	return all
}
