package durability_test

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// order is a transition as the status stores it; the zero value for none.
type order struct {
	kind       api.TransitionKind
	to         string
	generation int64
	lossless   bool
}

func ordersFor(generation int64) (all []order) {
	for _, to := range names[:2] {
		all = append(all, order{api.TransitionSwitchover, to, generation, true},
			order{api.TransitionFailover, to, generation, true}, order{api.TransitionFailover, to, generation, false})
	}
	return all
}

// visible is what the operator can read of the promotions since it recorded the primary of generation 1.
type visible struct {
	primary    string
	generation int64
	stored     order
	// mayLapse is set if that first primary may have confirmed commits without an acknowledgement.
	mayLapse bool
	// inherited is whether the present primary has the commits that the first one was promoted with.
	inherited bool
	// unreadable is the generation whose promotion set is corrupt, or 0.
	unreadable int64
}

// succession is what really happened. own is whether the present primary has the commits that the first one confirmed.
type succession struct {
	visible
	own bool
}

// promotions returns every state that one more promotion can lead to.
func (s succession) promotions() (all []succession) {
	for _, o := range ordersFor(s.generation + 1) {
		for _, primary := range names[:2] {
			// An order protects only its target, and only the commits that the outgoing primary confirmed itself. An
			// election finds those on the ackers, so it may miss a commit that had none.
			protected := s.generation == 1 && primary == o.to && o.lossless && (o.kind == api.TransitionSwitchover || !s.mayLapse)
			for kept := range 4 {
				next := s
				next.primary, next.generation = primary, s.generation+1
				next.own, next.inherited = s.own && (protected || kept&1 != 0), s.inherited && kept&2 != 0
				// The status has that order, still the one before, none, or already the next.
				for _, next.stored = range append(ordersFor(next.generation+1), o, s.stored, order{}) {
					all = append(all, next)
				}
			}
		}
	}
	return all
}

// certainlyKept runs every succession of one or two promotions. It maps each status that they leave to whether all of
// those that leave it have kept every commit.
func certainlyKept() map[visible]bool {
	kept, states := map[visible]bool{}, map[succession]bool{}
	for _, mayLapse := range []bool{false, true} {
		states[succession{visible{primary: names[0], generation: 1, mayLapse: mayLapse, inherited: true}, true}] = true
	}
	for range 2 {
		next := map[succession]bool{}
		for s := range states {
			for _, after := range s.promotions() {
				next[after] = true
			}
		}
		states = next
		for s := range states {
			for _, unreadable := range []int64{0, 1, s.generation} {
				v := s.visible
				v.unreadable, v.inherited = unreadable, s.inherited && unreadable == 0
				sofar, seen := kept[v]
				kept[v] = s.own && s.inherited && (sofar || !seen)
			}
		}
	}
	return kept
}

func (v visible) view() (*plan.View, *api.AutoReinitStatus) {
	earlier := &api.AutoReinitStatus{Generation: 1, MayLapse: v.mayLapse, PromotionGTIDExecuted: commits(2).String()}
	c := &api.Cluster{Status: api.ClusterStatus{CurrentPrimary: v.primary, CurrentPrimaryGeneration: v.generation, PromotionGTIDExecuted: commits(1).String()}}
	if v.inherited {
		c.Status.PromotionGTIDExecuted = commits(3).String()
	}
	switch v.unreadable {
	case earlier.Generation:
		earlier.PromotionGTIDExecuted = "corrupt"
	case v.generation:
		c.Status.PromotionGTIDExecuted = "corrupt"
	}
	if o := v.stored; o != (order{}) {
		c.Status.PrimaryTransition = &api.PrimaryTransition{Kind: o.kind, To: o.to, Generation: o.generation, Lossless: o.lossless}
	}
	// The decision has already removed the completed transition.
	decided := c.Status
	decided.PrimaryTransition = nil
	return &plan.View{Snapshot: &snapshot.Snapshot{Cluster: c}, Cluster: c, Status: &decided}, earlier
}

func TestKeptCommitsAgreesWithBruteForce(t *testing.T) {
	results := answers{}
	for v, want := range certainlyKept() {
		got := durability.KeptCommits(v.view())
		if got != want {
			t.Fatalf("%+v: KeptCommits is %t, want %t", v, got, want)
		}
		results[got]++
	}
	// For either target: a switchover with and without mayLapse, and a lossless failover without it.
	if results[true] != 6 || results[false] == 0 {
		t.Errorf("KeptCommits was true for %d statuses and false for %d, want 6 and some", results[true], results[false])
	}
}
