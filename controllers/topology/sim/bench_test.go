package sim

import "testing"

// To run a million schedules in ten minutes on two cores, each may take 1.2 ms.
func BenchmarkSchedule(b *testing.B) {
	sets := &Sets{}
	seed := uint64(1)
	for b.Loop() {
		if r := Run(Random(seed, nil), sets, nil); r.Violation != nil {
			b.Fatalf("seed %d: %s", seed, r.Violation)
		}
		seed++
	}
}
