package sim

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// ListNeverPromote adds an instance to failoverPolicy.neverPromote, and its repair removes it. It is not in Kinds.
const ListNeverPromote FaultKind = "the user lists an instance in neverPromote"

// Listing returns a seed's plan in which instances are added to failoverPolicy.neverPromote and removed from it. In half
// of the plans one is listed from the start, and in half the primary fails while its other replicas lag. In some of the
// rest it fails together with its acker.
func Listing(seed uint64, rules *Rules) Plan { return Random(seed, rules).withListing() }

func (p Plan) withListing() Plan {
	r := rand.New(rand.NewPCG(p.Seed, 50)) // #nosec G404 -- runs must be repeatable
	within := func(d time.Duration) time.Duration { return time.Duration(r.Int64N(int64(d))) }
	c := &p.Config
	c.Instances, c.Choice = max(c.Instances, 3, c.SemiSync+2), 0
	if r.IntN(2) == 0 {
		c.NeverPromote = 2 + r.IntN(c.Instances-1)
	}
	first := p.Faults[0].At
	for range r.IntN(2) + oneIf(c.NeverPromote == 0) {
		f := Fault{Kind: ListNeverPromote, A: r.IntN(c.Instances), At: max(first-2*time.Second+within(4*time.Second), 0), For: ForGood}
		if r.IntN(2) == 0 {
			f.For = within(10 * time.Second)
		}
		p.Faults = append(p.Faults, f.written())
	}
	if r.IntN(2) == 0 {
		p.Faults = append(p.Faults, leaveAhead(r, first, c.Instances, c.NeverPromote-1)...)
	} else if c.NeverPromote > 0 && c.Instances > 3 {
		p.Faults = append(p.Faults, loseWithAcker(r, first, c.Instances, c.NeverPromote-1)...)
	}
	return p.sorted()
}

// loseWithAcker is leaveAhead, except that one more replica keeps its connection, and fails together with the primary.
func loseWithAcker(r *rand.Rand, at time.Duration, instances, spared int) []Fault {
	faults := leaveAhead(r, at, instances, spared)
	cut, failure := r.IntN(len(faults)-1), faults[len(faults)-1]
	failure.A = faults[cut].B
	faults[cut] = failure
	return faults
}

// leaveAhead partitions the first primary from every replica but one, or from all with -1, and then makes it fail.
func leaveAhead(r *rand.Rand, at time.Duration, instances, spared int) (faults []Fault) {
	within := func(d time.Duration) time.Duration { return time.Duration(r.Int64N(int64(d))) }
	for n := 1; n < instances; n++ {
		if n != spared {
			faults = append(faults, Fault{Kind: CutInstances, B: n, At: at, For: 6*time.Second + within(10*time.Second)}.written())
		}
	}
	kinds := []FaultKind{KillServer, CrashMachine, CrashMachine, LoseMachine, Isolate, PauseMachine}
	return append(faults, Fault{Kind: kinds[r.IntN(len(kinds))], At: at + within(6*time.Second), For: 15*time.Second + within(10*time.Second)}.written())
}

// sorted orders the faults by time.
func (p Plan) sorted() Plan {
	slices.SortStableFunc(p.Faults, func(a, b Fault) int { return cmp.Compare(a.At, b.At) })
	return p
}

// withNeverPromote lists the instance with this number, and records that elections have long disregarded it.
func withNeverPromote(c *api.Cluster, number int) {
	if number == 0 {
		return
	}
	listed := name(number - 1)
	c.Spec.FailoverPolicy.NeverPromote = []string{listed}
	c.Status.NeverPromote = []api.NonAcker{{Instance: listed, Generation: c.Generation, State: api.NonAckerExcluded}}
	if s := c.Status.SemiSync; s != nil {
		s.Ackers = slices.DeleteFunc(slices.Clone(s.Ackers), c.Spec.NeverPromotes)
	}
}

func (w *World) listed(n int) bool { return w.api.cluster.c.Spec.NeverPromotes(name(n)) }

// spareInstances returns how many instances admission lets the user remove or list: a failover candidate and the ackers
// must remain.
func (w *World) spareInstances() int {
	spec := &w.api.cluster.c.Spec
	return int(spec.Instances) - len(spec.FailoverPolicy.NeverPromote) - 1 - max(w.cfg.SemiSync, 1)
}

func (w *World) listNeverPromote(n int) (repair func()) {
	if w.listed(n) || !w.member(n) || w.spareInstances() <= 0 {
		return nil
	}
	edit := func(change func([]string) []string) {
		w.editSpec(func(s *api.ClusterSpec) {
			policy := *s.FailoverPolicy
			policy.NeverPromote = change(slices.Clone(policy.NeverPromote))
			s.FailoverPolicy = &policy
		})
	}
	edit(func(list []string) []string { return append(list, name(n)) })
	return func() {
		edit(func(list []string) []string {
			return slices.DeleteFunc(list, func(s string) bool { return s == name(n) })
		})
	}
}

// editSpec stores a new generation of the spec. change must not modify what the spec points to.
func (w *World) editSpec(change func(*api.ClusterSpec)) {
	c := *w.api.cluster.c
	change(&c.Spec)
	c.Generation++
	w.api.store(&c)
}

// targeted checks a transition that has just been stored.
//
// N1: no instance in failoverPolicy.neverPromote is chosen as the next primary.
func (w *World) targeted(c *api.Cluster) {
	if to := c.Status.PrimaryTransition.To; to != c.Status.CurrentPrimary && c.Spec.NeverPromotes(to) {
		w.violate("N1", "%s is chosen as the next primary although failoverPolicy.neverPromote lists it", to)
	}
}

// acknowledging checks a replica that sends an acknowledgement.
//
// N2: an instance in failoverPolicy.neverPromote sends none once the status says that it has stopped.
func (w *World) acknowledging(s *server) {
	if e := w.api.cluster.c.Status.NonAcker(name(s.n)); e.State == api.NonAckerStopped || e.State == api.NonAckerExcluded {
		w.violate("N2", "%s acknowledges commits although its entry in status.neverPromote is %s", e.Instance, e.State)
	}
}

// excluded checks a write after which elections disregard a listed replica.
//
// N3: as many other replicas hold each acknowledged commit as must acknowledge one, or else as many as did before.
// While the Cluster follows a source, its final set protects them instead; see S3.
func (w *World) excluded(a, b *api.ClusterStatus) {
	if b.FollowsSource() || !slices.ContainsFunc(b.NeverPromote, func(e api.NonAcker) bool { return b.Excluded(e.Instance) && !a.Excluded(e.Instance) }) {
		return
	}
	sure := w.led.acked.minus(&w.led.alone)
	for _, id := range sure.list() {
		if holders := w.holders(id, b); holders < min(b.Acknowledgements(), w.holders(id, a)) {
			w.violate("N3", "a listed replica is excluded, and transaction %d, which was acknowledged, is left on %d replicas", id, holders)
			return
		}
	}
}

// passedOver checks an election whose winner holds less than an excluded replica that was read.
//
// N4: with required durability, no client saw a commit succeed that the replica holds and the winner lacks, with or
// without an acknowledgement.
func (w *World) passedOver(excluded, winner int) {
	if c := w.api.cluster.c; w.cfg.Preferred || !c.SemiSyncEnabled() || c.Status.FollowsSource() {
		return
	}
	theirs, held, confirmed := w.inst[excluded].srv.contents(), w.inst[winner].srv.contents(), w.led.acked.plus(w.led.alone)
	more := theirs.minus(&held)
	unconfirmed := more.minus(&confirmed)
	if lost := w.excuseCancelled(more.minus(&unconfirmed)); !lost.empty() {
		w.violate("N4", "%s is elected without commits that clients saw succeed and that %s holds: %v", name(winner), name(excluded), lost.list())
	}
}

// disregarded reports whether what an instance holds may block no election: it is excluded, and either durability is not
// required or every commit is known to have waited for an acknowledgement.
func (w *World) disregarded(n int) bool {
	c := w.api.cluster.c
	st := &c.Status
	waited := st.AcksBegan() && st.SemiSync.Active && !lapsed(st) && ackTimeout(c) >= unseen &&
		(st.AutoReinit == nil || !st.AutoReinit.MayLapse)
	return st.Excluded(name(n)) && (w.cfg.Preferred || !c.SemiSyncEnabled() || st.FollowsSource() || waited)
}
