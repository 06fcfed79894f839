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

// lastingFault is a kind of fault that Lasting leaves unrepaired.
type lastingFault struct {
	kind FaultKind
	// strike injects it and returns its repair, if any. It is nil for a kind that World.strike knows.
	strike func(*World, Fault) (repair func())
	// adapt, if set, changes a drawn plan so that the fault matters. The fault is the plan's last.
	adapt func(*Plan, *rand.Rand)
}

// lastingFaults are drawn with equal probability.
var lastingFaults = []lastingFault{
	{kind: CutAPI}, {kind: CutFromAPI}, {kind: CutOperator}, {kind: CutFromOperator}, {kind: IsolatePod}, {kind: HidePod},
	{kind: Isolate}, {kind: CutInstances}, {kind: CutOneWay},
	{kind: cutPeers, strike: (*World).cutPeers},
	{kind: cutToPeers, strike: (*World).cutPeers},
	{kind: cutFromPeers, strike: (*World).cutPeers},
	{kind: cutSomeLinks, strike: (*World).cutSomeLinks},
	{kind: splitPeers, strike: (*World).splitPeers},
	{kind: slowTransaction, strike: (*World).commitSlowly, adapt: aroundASwitchover},
	{kind: flushStatus, strike: (*World).flushStatus, adapt: nearAnotherFault},
	{kind: deleteNode, strike: (*World).deleteNode, adapt: duringExclusion},
	{kind: loseAfterReplica, strike: (*World).loseAfterReplica, adapt: afterOneReplica},
	{kind: LoseWatchdog}, {kind: LosePlugins}, {kind: CordonNode}, {kind: PauseMachine},
	{kind: PauseServer, adapt: sometimesSingle},
	{kind: muteServer, strike: (*World).muteServer, adapt: sometimesSingle},
	{kind: hangCommits, strike: (*World).hangCommits, adapt: sometimesSingle},
	{kind: freezePod, strike: (*World).freezePod, adapt: sometimesSingle},
	{kind: stallDisk, strike: (*World).stallDisk},
	{kind: stallDisk, strike: (*World).stallDisk, adapt: endsDuringFailover},
	{kind: longWrite, strike: (*World).obstruct, adapt: aroundASwitchover},
	{kind: failedCheck, strike: (*World).obstruct, adapt: aroundASwitchover},
}

// lastingOf returns the entry of a kind in lastingFaults.
func lastingOf(kind FaultKind) (lastingFault, bool) {
	n := slices.IndexFunc(lastingFaults, func(l lastingFault) bool { return l.kind == kind })
	if n < 0 {
		return lastingFault{}, false
	}
	return lastingFaults[n], true
}

// Lasting returns a seed's plan with one fault that is never repaired. In a quarter of the plans it is the only fault.
func Lasting(seed uint64, rules *Rules) Plan {
	p := Random(seed, rules)
	r := rand.New(rand.NewPCG(seed, 3)) // #nosec G404 -- runs must be repeatable
	c, l := &p.Config, lastingFaults[r.IntN(len(lastingFaults))]
	f := Fault{Kind: l.kind, A: r.IntN(c.Instances), B: r.IntN(c.Instances), At: p.Faults[0].At, For: ForGood}
	if r.IntN(2) == 0 {
		f.A = 0
	}
	f.At += time.Duration(r.Int64N(int64(10 * time.Second)))
	if r.IntN(4) == 0 {
		p.Faults = nil
	}
	if r.IntN(4) == 0 && c.Instances >= max(c.SemiSync, 1)+2 {
		c.NeverPromote, c.Choice = 2+r.IntN(c.Instances-1), 0
	}
	p.Faults = append(p.Faults, f.written())
	if l.adapt != nil {
		l.adapt(&p, r)
	}
	return p
}

// sometimesSingle turns one plan in five into that of a single instance, with no other fault.
func sometimesSingle(p *Plan, r *rand.Rand) {
	if r.IntN(5) == 0 {
		p.Config = Config{Instances: 1, Kept: r.IntN(2) == 0, Drift: p.Config.Drift, Rules: p.Config.Rules}
		p.Faults = p.Faults[len(p.Faults)-1:]
		p.Faults[0].A, p.Faults[0].B = 0, 0
	}
}

// endsDuringFailover aims the fault at the first primary, and repairs it at about the time of its demotion.
func endsDuringFailover(p *Plan, r *rand.Rand) {
	f := &p.Faults[len(p.Faults)-1]
	f.A, f.For = 0, 3*time.Second+time.Duration(r.IntN(22_000))*time.Millisecond
}

// lasting returns the kind of a plan's lasting fault, or "".
func (p Plan) lasting() FaultKind {
	for _, f := range slices.Backward(p.Faults) {
		if l, ok := lastingOf(f.Kind); ok && (f.For == ForGood || l.strike != nil) {
			return f.Kind
		}
	}
	return ""
}

// lasts returns how long a fault delays the final repair.
func (f Fault) lasts() time.Duration {
	switch {
	case slices.Contains(heavyKinds, f.Kind):
		return min(f.For, heavyWorkLasts)
	case f.For != ForGood:
		return min(f.For, 25*time.Second)
	case slices.Contains(lastingCuts, f.Kind), f.Kind == Isolate, f.Kind == cutSomeLinks:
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
		if w.nodes[n].lost || !w.member(n) || w.disregarded(n) || !w.cutOff(n) && !w.dead(n) && !w.refuses(n) && !w.unknownToHolder(n) && !w.listed(n) && errant.empty() {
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
