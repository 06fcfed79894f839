package judge

import (
	"fmt"
	"maps"
	"slices"
	"sort"
	"time"
)

// shortestReturn is less than a group needs to move the primary role to another member and back. Each move takes the
// group at least 0.1 s, after a failure was detected or the operator has requested it.
const shortestReturn = 300 * time.Millisecond

// GroupWriters looks for two members of a replication group that commit at the same time. Unlike Writers it cannot use
// generations: the status lags behind the group, and misses elections while the operator is down. A write is a clash if
// another instance committed both before and after it, and those two commits are too close for two changes of primary.
func GroupWriters(writes []Write) []Clash {
	byInstance := map[string][]Write{}
	for _, w := range writes {
		byInstance[w.Instance] = append(byInstance[w.Instance], w)
	}
	var all []commits
	for _, name := range slices.Sorted(maps.Keys(byInstance)) {
		all = append(all, commitsOf(byInstance[name]))
	}
	var clashes []Clash
	for _, w := range writes {
		for _, other := range all {
			before, after, found := other.around(w)
			if span := after.Acked.Sub(before.Sent); found && before.Instance != w.Instance && span < shortestReturn {
				clashes = append(clashes, Clash{Write: w, Overlap: w.Sent.Sub(before.Acked), Why: fmt.Sprintf(
					"%s committed between two commits of %s that are at most %s apart", w.Instance, before.Instance, span.Round(time.Millisecond))})
				break
			}
		}
	}
	slices.SortFunc(clashes, func(a, b Clash) int { return a.Write.Sent.Compare(b.Write.Sent) })
	return clashes
}

// commits are the writes of one instance, in two orders.
type commits struct{ bySent, byAcked []Write }

func commitsOf(writes []Write) commits {
	return commits{
		bySent:  slices.SortedFunc(slices.Values(writes), func(a, b Write) int { return a.Sent.Compare(b.Sent) }),
		byAcked: slices.SortedFunc(slices.Values(writes), func(a, b Write) int { return a.Acked.Compare(b.Acked) }),
	}
}

// around returns the last write that was acknowledged before w was sent, and the first that was sent after w was
// acknowledged.
func (c commits) around(w Write) (before, after Write, found bool) {
	i := sort.Search(len(c.byAcked), func(n int) bool { return !c.byAcked[n].Acked.Before(w.Sent) })
	j := sort.Search(len(c.bySent), func(n int) bool { return c.bySent[n].Sent.After(w.Acked) })
	if i == 0 || j == len(c.bySent) {
		return Write{}, Write{}, false
	}
	return c.byAcked[i-1], c.bySent[j], true
}
