package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"cnmsql.co/operator/internal/protocol/pace"
)

// orders returns all permutations of the numbers below n.
func orders(n int) [][]int {
	if n == 0 {
		return [][]int{{}}
	}
	var all [][]int
	for _, shorter := range orders(n - 1) {
		for at := range n {
			all = append(all, slices.Insert(slices.Clone(shorter), at, n-1))
		}
	}
	return all
}

// fences fences every instance in one order, and then unfences them in another.
func fences(begin, end []int, apart time.Duration) []Fault {
	// All instances stay fenced for longer than a primary waits for a replica to catch up.
	const first, whole = 2 * time.Second, pace.HandoffBound + 3*time.Second
	var out []Fault
	for n, instance := range begin {
		at := first + time.Duration(n)*apart
		over := first + time.Duration(len(begin)-1)*apart + whole + time.Duration(slices.Index(end, instance))*apart
		out = append(out, Fault{Kind: FenceInstance, A: instance, At: at, For: over - at})
	}
	return out
}

// The user fences all instances and unfences them again, in every order, quickly and slowly. No fenced instance is
// promoted and no Pod is deleted. No acknowledged commit is lost, even where that would be allowed. In the end there is
// a primary again.
func TestEveryInstanceIsFencedAndUnfencedInEveryOrder(t *testing.T) {
	const instances = 3
	sets := &Sets{}
	runs := 0
	for _, cfg := range []Config{{SemiSync: 0, Lossless: true}, {SemiSync: 1}, {SemiSync: 1, Preferred: true}} {
		cfg.Instances = instances
		for _, apart := range []time.Duration{200 * time.Millisecond, 4 * time.Second} {
			for _, begin := range orders(instances) {
				for _, end := range orders(instances) {
					p := Plan{Config: cfg, Faults: fences(begin, end, apart)}
					for p.Seed = range 3 {
						runs++
						if r := Run(p, sets, nil); r.Violation != nil || r.Excused || r.LetGo > 0 {
							story, _ := Tell(p)
							t.Fatalf("fenced %v, unfenced %v, %s apart: excused %t, %d lost, %v\n%s", begin, end, apart, r.Excused, r.LetGo, r.Violation, story)
						}
					}
				}
			}
		}
	}
	t.Logf("%d schedules", runs)
}

func TestFenceOrdersAreComplete(t *testing.T) {
	seen := map[string]bool{}
	for _, o := range orders(3) {
		seen[fmt.Sprint(o)] = true
	}
	if len(seen) != 6 {
		t.Errorf("%v", seen)
	}
	for _, f := range fences([]int{2, 0, 1}, []int{1, 2, 0}, 4*time.Second) {
		// A run repairs every fault at most this long after it began.
		if f.For <= 0 || f.For > 25*time.Second {
			t.Errorf("%s", f)
		}
	}
}
