package sim

import "testing"

func TestLimitingRepairsEveryCrash(t *testing.T) {
	for seed := range uint64(5000) {
		for _, f := range Limiting(seed, nil).Faults {
			if (f.Kind == CrashMachine || f.Kind == KillServer) && f.For == ForGood {
				t.Fatalf("seed %d has the fault %q, want it repaired", seed, f)
			}
		}
	}
}
