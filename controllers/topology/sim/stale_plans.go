package sim

import (
	"math/rand/v2"
	"time"
)

// Reading is the plan of a seed in which the primary is cut off, usually from every writer too. In half of the plans
// that is the only fault.
func Reading(seed uint64, rules *Rules) Plan {
	p := Random(seed, rules)
	r := rand.New(rand.NewPCG(seed, 80)) // #nosec G404 -- runs must be repeatable
	within := func(d time.Duration) time.Duration { return time.Duration(r.Int64N(int64(d))) }
	p.Config.Readers = r.IntN(4) > 0
	if r.IntN(2) == 0 {
		p.Faults = nil
	}
	// The start covers every phase of the renewals, and the length the liveness probe's restart of the container.
	cut := Fault{Kind: []FaultKind{Isolate, IsolatePod, CollectPod}[r.IntN(3)], At: time.Second + within(10*time.Second), For: 5*time.Second + within(time.Minute)}
	p.Faults = append(p.Faults, cut.written())
	return p.sorted()
}

// cutOff isolates the primary for longer than its lease lasts.
var cutOff = []Fault{{Kind: Isolate, At: 3 * time.Second, For: 50 * time.Second}}

// staleMutants each remove one limit of stale reads.
var staleMutants = []Mutant{
	{Name: "a primary that has lost its lease refuses readers", change: readmit, config: Config{MariaDB: true, Readers: true}, scene: cutOff},
}

// readmit admits readers after self-fencing. The role loop does not refuse them either.
func readmit(r *Rules) { r.readmitFenced = true }
