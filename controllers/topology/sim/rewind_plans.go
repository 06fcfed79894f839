package sim

import (
	"math/rand/v2"
	"slices"
	"time"
)

// Rewinding is the plan of a seed in which primaries fail while their commits wait, amid the faults of Random. Few plans
// of Random get there, because a commit is usually acknowledged within milliseconds.
func Rewinding(seed uint64, rules *Rules) Plan {
	r := rand.New(rand.NewPCG(seed, 40)) // #nosec G404 -- must be repeatable
	p := Random(seed, rules)
	c := &p.Config
	c.SemiSync, c.Rewind, c.Background = max(c.SemiSync, 1), true, r.IntN(2) == 0
	within := func(d time.Duration) time.Duration { return time.Duration(r.Int64N(int64(d))) }
	add := func(f Fault) { p.Faults = append(p.Faults, f.written()) }
	fail := func(instance int, at time.Duration) {
		add(Fault{Kind: rewoundAfter[r.IntN(len(rewoundAfter))], A: instance, At: at, For: within(40 * time.Second)})
	}
	at := 2*time.Second + within(8*time.Second)
	for n := range c.Instances {
		add(Fault{Kind: SlowReceiver, A: n, For: at + within(30*time.Second)})
	}
	fail(0, at)
	switch later := at + within(30*time.Second); r.IntN(3) {
	case 0:
		fail(1, later) // the most likely successor
	case 1:
		add(Fault{Kind: AskSwitchover, At: later, For: 10 * time.Second})
	}
	slices.SortStableFunc(p.Faults, func(a, b Fault) int { return int(a.At - b.At) })
	return p
}
