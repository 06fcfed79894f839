package sim

import (
	"testing"
	"time"
)

// The pauses are in simulated time, and include up to 3 s between the client's writes.
func TestALastingFaultAloneStopsWritesForABoundedTime(t *testing.T) {
	const s = time.Second
	three := Config{Instances: 3, SemiSync: 1, Rewind: true}
	for name, tc := range map[string]struct {
		config     Config
		fault      Fault
		lease, ack time.Duration
		promotions int64
	}{
		"a stopped primary":                {three, Fault{Kind: PauseServer}, 18 * s, 10 * s, 1},
		"a primary that answers nothing":   {three, Fault{Kind: muteServer}, 21 * s, 15 * s, 1},
		"commits that hang":                {three, Fault{Kind: hangCommits}, 21 * s, 15 * s, 1},
		"a stalled disk":                   {three, Fault{Kind: stallDisk}, 18 * s, 10 * s, 1},
		"a frozen Pod":                     {three, Fault{Kind: freezePod}, 24 * s, 10 * s, 1},
		"a partition from all replicas":    {three, Fault{Kind: cutPeers}, 18 * s, 12 * s, 1},
		"a partition from a spare acker":   {three, Fault{Kind: CutInstances, B: 1}, 3 * s, 3 * s, 0},
		"a partition from a needed acker":  {Config{Instances: 3, SemiSync: 2, Rewind: true}, Fault{Kind: CutInstances, B: 1}, 21 * s, 18 * s, 1},
		"the same, of a preferred primary": {Config{Instances: 3, SemiSync: 2, Rewind: true, Choice: 1}, Fault{Kind: CutInstances, B: 1}, 21 * s, 18 * s, 1},
		"a primary in the minority":        {Config{Instances: 5, SemiSync: 2, Rewind: true}, Fault{Kind: splitPeers, B: 1}, 21 * s, 18 * s, 1},
		"a stopped last acker":             {Config{Instances: 3, SemiSync: 1, NeverPromote: 3}, Fault{Kind: PauseServer, A: 1}, 45 * s, 45 * s, 0},
		"a stopped single instance":        {Config{Instances: 1}, Fault{Kind: PauseServer}, 45 * s, 45 * s, 0},
	} {
		t.Run(name, func(t *testing.T) {
			tc.fault.At, tc.fault.For = 3*s, ForGood
			for seed := range uint64(4) {
				// The last fault has no effect, and only prolongs the run.
				p := Plan{Config: tc.config, Seed: seed, Faults: []Fault{tc.fault, {Kind: SlowApplier, At: 2 * time.Minute}}}
				bound := tc.lease
				if seed%2 == 1 && p.Config.SemiSync > 0 {
					p.Config.Revoking, bound = true, tc.ack
				}
				if seed >= 2 && p.Config.SemiSync < 2 {
					p = p.OnMariaDB()
				}
				if r := Run(p, &Sets{}, nil); r.Violation != nil || r.pause > bound || r.Promotions != tc.promotions {
					t.Errorf("a pause of %s, %d promotions, %v\n%s", r.pause, r.Promotions, r.Violation, p)
				}
			}
		})
	}
}

func TestAStallIsExcusedOnlyForItsCause(t *testing.T) {
	const s = time.Second
	lost := Fault{Kind: PauseMachine, At: 10 * s, For: ForGood}
	for want, p := range map[excuse]Plan{
		tooFew:       {Config: Config{Instances: 2, SemiSync: 1}, Faults: []Fault{lost}},
		needsReclone: {Config: Config{Instances: 3, SemiSync: 1}, Faults: []Fault{{Kind: DamageFiles, A: 1, At: s}, lost}},
		noOperator:   {Config: Config{Instances: 2}, Faults: []Fault{{Kind: CutOperator, A: 1, At: s, For: ForGood}, lost}},
		ackersHidden: {Config: Config{Instances: 4, SemiSync: 1}, Faults: []Fault{{Kind: LoseMachine, A: 1, At: 9 * s}, lost}},
		commitLost: {Config: Config{Instances: 4, SemiSync: 1}, Faults: []Fault{
			{Kind: splitPeers, B: 1, At: s, For: ForGood}, {Kind: LoseMachine, A: 1, At: 9 * s}, lost,
		}},
	} {
		if r := Run(p, &Sets{}, nil); r.Violation != nil || r.excuse != want {
			t.Errorf("excused by %q, want %q; %v\n%s", r.excuse, want, r.Violation, p)
		}
	}
}
