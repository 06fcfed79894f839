package sim

import (
	"math/rand/v2"
	"slices"
	"time"
)

// Moving returns a seed's plan in which the user changes the storage class, and the other faults meet any step of the
// move. One plan in eight has no other fault.
func Moving(seed uint64, rules *Rules) Plan {
	p := Random(seed, rules)
	r := rand.New(rand.NewPCG(seed, 80)) // #nosec G404 -- runs must be repeatable
	c := &p.Config
	if c.Instances == MaxInstances {
		c.Instances, c.Choice = 3, min(c.Choice, 3) // a successor needs a name
	}
	c.Moves, c.NoSpareNode = true, r.IntN(3) == 0
	if r.IntN(4) == 0 {
		c.Choice = 1 + r.IntN(c.Instances) // such an instance is re-cloned under its name
	}
	if r.IntN(8) == 0 {
		p.Faults = nil
	}
	// A step takes about 10 s.
	shift := upTo(r, 15*time.Second)
	for n := range p.Faults {
		f := &p.Faults[n]
		f.At += shift.Truncate(time.Millisecond)
		if r.IntN(3) == 0 && !f.Kind.ofTwo() {
			f.A = c.Instances // the first successor
		}
	}
	change := Fault{Kind: changeClass, A: r.IntN(c.Instances), At: 500*time.Millisecond + upTo(r, 6*time.Second)}
	if r.IntN(4) == 0 {
		p = p.with(Fault{Kind: []FaultKind{revertClass, changeClass}[r.IntN(2)], At: change.At + upTo(r, 20*time.Second)})
	}
	if r.IntN(8) == 0 {
		survivor, at := c.Instances-r.IntN(2), change.At+500*time.Millisecond // the successor, or the newest replica
		p = p.with(Fault{Kind: SlowReceiver, A: survivor, At: at, For: 20 * time.Second}, Fault{Kind: loseAtRetirement, A: survivor, At: at, For: 20 * time.Second})
	}
	return p.with(change)
}

// Recreating returns a seed's plan of Rolling with primaryUpdateMethod: recreate.
func Recreating(seed uint64, rules *Rules) Plan {
	p := Rolling(seed, rules)
	p.Config.RestartPrimary, p.Config.RestartAll = false, true
	return p
}

// Accepting returns a seed's plan in which the primary fails ahead of some replicas, often together with one, and the
// user accepts a loss. In a third of the plans, a move is under way.
func Accepting(seed uint64, rules *Rules) Plan {
	r := rand.New(rand.NewPCG(seed, 81)) // #nosec G404 -- runs must be repeatable
	p := Random(seed, rules)
	if r.IntN(3) == 0 {
		p = Moving(seed, rules)
	}
	n := p.Config.Instances
	p.Faults = slices.Clone(p.Faults[:r.IntN(len(p.Faults)+1)])
	if r.IntN(2) == 0 {
		p.Config.ReinitAfter = 1 + r.IntN(10)
	}
	at, behind := 3*time.Second+upTo(r, 15*time.Second), 1+r.IntN(n-1)
	fails := func(a int) Fault {
		return Fault{Kind: []FaultKind{LoseMachine, CrashMachine, Isolate}[r.IntN(3)], A: a, At: at + upTo(r, time.Second), For: 20*time.Second + upTo(r, 20*time.Second)}
	}
	p = p.with(Fault{Kind: CutInstances, B: behind, At: at - upTo(r, 3*time.Second), For: 20 * time.Second}, fails(0))
	if other := 1 + r.IntN(n-1); other != behind {
		p = p.with(fails(other))
	}
	for range 1 + r.IntN(2) {
		p = p.with(Fault{Kind: acceptLoss, A: behind, At: at + upTo(r, 20*time.Second), For: 25 * time.Second})
		behind = r.IntN(n)
	}
	return p
}

// upTo returns a random duration below d.
func upTo(r *rand.Rand, d time.Duration) time.Duration { return time.Duration(r.Int64N(int64(d))) }
