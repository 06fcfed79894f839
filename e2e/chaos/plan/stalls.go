package plan

import "time"

// Stalls returns rounds of one fault each, during which writes must resume. They are the same for every seed.
func Stalls() []Round {
	var rounds []Round
	for n, f := range []Fault{
		{Kind: FlushStatus, Target: Everybody, For: 10 * time.Second},
		{Kind: WedgeReplicas, Target: Everybody},
		{Kind: WedgeServer, Target: Primary},
		{Kind: FreezeVolume, Target: Primary},
		{Kind: FreezeContainer, Target: Primary},
		{Kind: CutPeers, Target: Primary},
		{Kind: SlowSwitchover, Target: Second},
		{Kind: FreezeVolume, Target: First, For: 10 * time.Second},
		{Kind: WedgeServer, Target: Second},
	} {
		f.UntilWrites = true
		rounds = append(rounds, Round{Number: n + 1, Faults: []Fault{f}})
	}
	return rounds
}
