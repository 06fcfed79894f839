package sim

import (
	"math/rand/v2"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// The faults and user actions of a Cluster with a source. The repair of a promotion or demotion reverts the spec, which
// cancels it or goes the way back.
const (
	PromoteCluster   FaultKind = "the user promotes the Cluster"
	DemoteCluster    FaultKind = "the user demotes the Cluster"
	ForcePromotion   FaultKind = "the user forces the promotion"
	LoseSource       FaultKind = "no instance reaches the source"
	CutSource        FaultKind = "an instance does not reach the source"
	StopSourceWrites FaultKind = "the user makes the external source read-only"
	FailSourceOver   FaultKind = "the external source fails over"
	FailSourceLosing FaultKind = "the external source fails over and loses transactions"
)

// ReplicaKinds are those kinds. They do nothing in a plan without such a source.
var ReplicaKinds = []FaultKind{PromoteCluster, DemoteCluster, ForcePromotion, LoseSource, CutSource, StopSourceWrites, FailSourceOver, FailSourceLosing}

// aim injects a fault into the Cluster that it is meant for.
func (w *World) aim(f Fault) (repair func()) {
	if f.Peer && w.peer != nil {
		w = w.peer
	}
	if !slices.Contains(ReplicaKinds, f.Kind) {
		w.follow.disturbed = true
		return w.strike(f)
	}
	if w.cfg.Source == NoSource {
		return nil
	}
	w.say("FAULT", "%s (%s)", f.Kind, name(f.A))
	switch x := w.external; {
	case f.Kind == PromoteCluster, f.Kind == DemoteCluster:
		return w.enableReplica(f.Kind == DemoteCluster)
	case f.Kind == ForcePromotion:
		if r := w.api.cluster.c.Status.Replica; r != nil && r.State == api.ReplicaPromoting {
			w.api.annotate(map[string]*string{api.AnnotationForcePromotion: new(string(r.Attempt))})
		}
	case f.Kind == LoseSource:
		return w.cutSource(w.follow.cut[:])
	case f.Kind == CutSource:
		return w.cutSource(w.follow.cut[f.A : f.A+1])
	case x == nil:
	case f.Kind == StopSourceWrites:
		return x.stopWrites()
	default:
		return x.failOver(f.Kind == FailSourceLosing)
	}
	return nil
}

// enableReplica sets spec.replica.enabled, and returns what reverts that.
func (w *World) enableReplica(enabled bool) (repair func()) {
	set := func(to bool) {
		w.editSpec(func(s *api.ClusterSpec) { s.Replica = &api.ReplicaConfiguration{Source: sourceName, Enabled: &to} })
	}
	if w.api.cluster.c.Spec.WantsReplica() == enabled {
		return nil
	}
	set(enabled)
	return func() { set(!enabled) }
}

func (*World) cutSource(counts []int) (repair func()) {
	add := func(by int) {
		for n := range counts {
			counts[n] += by
		}
	}
	add(1)
	return func() { add(-1) }
}

// besideSources are the faults of a Cluster in the plans of Following. A replayed binary log would have the same GTIDs
// in both Clusters.
var besideSources = slices.DeleteFunc(slices.Clone(Kinds), func(k FaultKind) bool { return k == ReplayLog })

// Following returns a seed's plan for a replica cluster. Its source is an external server or a peer Cluster. Most plans
// have a cutover, whose steps come in any order and may be reverted, and some have a second one. The faults of Random
// are spread over both Clusters.
func Following(seed uint64, rules *Rules) Plan {
	p := RandomOf(seed, rules, besideSources)
	r := rand.New(rand.NewPCG(seed, 51)) // #nosec G404 -- runs must be repeatable
	c := &p.Config
	c.Source, c.ReinitAfter, c.Unwaited, c.Choice = []SourceKind{ExternalServer, PeerCluster, PeerCluster}[r.IntN(3)], 0, false, 0
	if r.IntN(5) == 0 {
		p = p.withListing()
	}
	d := script{r: r, peer: c.Source == PeerCluster}
	at := p.Faults[0].At
	for n := range p.Faults {
		p.Faults[n].Peer = d.peer && r.IntN(2) == 0
	}
	if r.IntN(5) == 0 {
		p.Faults = slices.DeleteFunc(p.Faults, func(f Fault) bool { return !f.Peer }) // only the source fails
	}
	if r.IntN(3) == 0 {
		d.leaveAhead(at, c.Instances)
		at += d.within(25 * time.Second)
	}
	for range r.IntN(3) {
		d.sourceFault(at, c.Instances)
	}
	if r.IntN(6) > 0 {
		d.cutover(at, false)
		if r.IntN(3) == 0 {
			d.cutover(at+d.within(20*time.Second), true)
		}
	}
	p.Faults = append(p.Faults, d.faults...)
	return p.sorted()
}

// script draws the faults that Following adds.
type script struct {
	r      *rand.Rand
	peer   bool
	faults []Fault
}

func (d *script) within(limit time.Duration) time.Duration {
	return time.Duration(d.r.Int64N(int64(limit)))
}

// add schedules a fault within a few seconds of a time.
func (d *script) add(f Fault, around time.Duration) {
	f.At = max(around-2*time.Second+d.within(5*time.Second), 0)
	d.faults = append(d.faults, f.written())
}

// leaveAhead makes the primary of one Cluster fail while it has more than its replicas.
func (d *script) leaveAhead(at time.Duration, instances int) {
	peer := d.peer && d.r.IntN(3) == 0
	for _, f := range leaveAhead(d.r, at, instances, -1) {
		f.Peer = peer
		d.faults = append(d.faults, f)
	}
	if d.r.IntN(2) == 0 {
		d.add(Fault{Kind: LoseSource, For: 25 * time.Second}, at+d.within(20*time.Second))
	}
}

func (d *script) sourceFault(at time.Duration, instances int) {
	kinds := []FaultKind{LoseSource, CutSource, FailSourceOver, FailSourceLosing}
	if d.peer {
		kinds = kinds[:2]
	}
	d.add(Fault{Kind: kinds[d.r.IntN(len(kinds))], A: d.r.IntN(instances) * d.r.IntN(2), For: d.within(20 * time.Second)}, at)
}

// cutover moves the writes to the replica cluster or, with back, to its source.
func (d *script) cutover(at time.Duration, back bool) {
	edit := func(kind FaultKind, peer bool) {
		f := Fault{Kind: kind, Peer: peer, For: ForGood}
		switch d.r.IntN(8) {
		case 0:
			f.For = d.within(500 * time.Millisecond)
		case 1, 2:
			f.For = d.within(10 * time.Second)
		}
		d.add(f, at)
	}
	switch {
	case d.peer:
		edit(DemoteCluster, !back)
		edit(PromoteCluster, back)
	case back:
		edit(DemoteCluster, false)
		d.add(Fault{Kind: StopSourceWrites, For: d.within(5 * time.Second)}, at)
	default:
		edit(StopSourceWrites, false)
		edit(PromoteCluster, false)
	}
	if d.r.IntN(6) == 0 {
		d.add(Fault{Kind: ForcePromotion, Peer: d.peer && back}, at+time.Second)
	}
}
