package election

import (
	"fmt"

	"cnmsql.co/operator/controllers/topology/internal/health"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/gtid"
)

// A winner may hold less than a reachable instance that is excluded, or on the side of an isolated primary. That loses
// nothing if every commit waited for an acknowledgement and enough ackers were read. Otherwise clients may have seen
// those transactions succeed, so they count against the loss limits and the verdict names their holder.

// passedOver returns those instances. withPrimary is false if the primary is isolated.
func passedOver(view *plan.View, withPrimary bool) []string {
	return view.Names(func(i *snapshot.Instance) bool {
		isolated := i.Name == view.Status.CurrentPrimary && !withPrimary
		return view.IsMember(i.Name) && answers(i) && (isolated || view.Status.Excluded(i.Name) || health.WithIsolatedPrimary(view, i))
	})
}

// heldBy returns what these reachable instances hold, apart from errant transactions.
func heldBy(view *plan.View, names ...string) gtid.Set {
	var held gtid.Set
	for _, name := range names {
		held = held.Union(view.Comparable(view.Instance(name)).Minus(view.Errant(name)))
	}
	return held
}

// closest returns the best candidate or, if none is eligible, the one that exceeds the loss limits least. Without either,
// it returns one that has no name and holds nothing.
func closest(view *plan.View, e *Result) *candidate {
	if best := bestCandidate(view, e); best >= 0 {
		return &e.candidates[best]
	}
	found := &candidate{}
	for n := range e.candidates {
		if c := &e.candidates[n]; c.limited && (found.name == "" || c.missing < found.missing) {
			found = c
		}
	}
	return found
}

// describeHolders returns the end of a verdict: what each of the counted instances holds beyond a candidate.
func describeHolders(view *plan.View, e *Result, c *candidate) string {
	text := ""
	for _, name := range e.counted {
		more := heldBy(view, name).Minus(c.held).Minus(c.withoutData)
		if c.name == "" || more.IsEmpty() {
			continue
		}
		text += fmt.Sprintf("; %s holds %d transactions that %s lacks and that clients may have seen succeed (%s)", name, more.Count(), c.name, more)
		if e.Winner == "" && listed(view, view.Instance(name)) {
			text += fmt.Sprintf("; to keep them, remove %s from failoverPolicy.neverPromote", name)
		}
	}
	return text
}
