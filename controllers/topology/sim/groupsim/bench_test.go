package groupsim

import "testing"

func BenchmarkRandomSchedule(b *testing.B) {
	for seed := uint64(0); b.Loop(); seed++ {
		Run(Random(seed))
	}
}
