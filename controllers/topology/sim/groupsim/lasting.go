package groupsim

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"time"
)

// lastingKinds are the faults that a plan may leave unrepaired.
var lastingKinds = []FaultKind{
	hangServer, hangCommits, freezePod, stallDisk, makeReadOnly, PowerOff, FreezeNode, Isolate, CutMembers, CutPair, CutAPI, CutOperator,
}

// Lasting returns the plan of a seed in which one or two faults stay until writes have resumed. Up to three others come
// and go.
func Lasting(seed uint64) Plan {
	r := rand.New(rand.NewPCG(seed, 4)) // #nosec G404 -- repeatable
	within := func(seconds int) time.Duration { return time.Duration(r.IntN(1000*seconds)) * time.Millisecond }
	p := Plan{Seed: seed, Config: Random(seed).Config}
	p.Config.FromStart = false
	spread, lasting := pick(r, 3, 20, 90), pick(r, 1, 1, 1, 2)
	// Most of all, a change of primary brings out a fault of a secondary.
	passing := [][]FaultKind{Kinds(), slices.Sorted(maps.Keys(stalls)), {KillServer, DeletePod, Switchover, Restart}}
	for n := range lasting + r.IntN(4) {
		f := Fault{Kind: pick(r, lastingKinds...), At: within(spread), A: r.IntN(MaxInstances), B: r.IntN(MaxInstances), Lasts: n < lasting}
		if !f.Lasts {
			f.A *= r.IntN(2)
			f.Kind, f.For = pick(r, pick(r, passing...)...), within(pick(r, 2, 20, 90))
		}
		if n > 0 && r.IntN(6) == 0 {
			f.During = pick(r, DuringBootstrap, DuringJoin, DuringLeave, DuringHandover)
		}
		p.Faults = append(p.Faults, f)
	}
	slices.SortStableFunc(p.Faults, func(a, b Fault) int { return cmp.Compare(a.At, b.At) })
	return p
}
