package sim

import (
	"slices"
	"testing"
)

func TestSchedulesOfTheProfileViolateNothing(t *testing.T) {
	var plans []Plan
	for seed := range uint64(schedules / 2) {
		plans = append(plans, Production(seed, nil), Production(seed, nil).OnMariaDB())
	}
	harmless(t, plans)
}

func TestTheProductChoosesTheSettingsOfTheProfile(t *testing.T) {
	for _, mariadb := range []bool{false, true} {
		written := Config{Instances: 3, MariaDB: mariadb, Profile: true, Preferred: true, AckTimeout: 1}
		want := Config{Instances: 3, MariaDB: mariadb, Profile: true, SemiSync: 1, Background: true, Revoking: !mariadb, Rewind: !mariadb, ReinitAfter: 300}
		if got := written.expanded(); got != want {
			t.Errorf("%q is expanded to %q, want %q", written, got, want)
		}
	}
}

func TestPlansOfTheProfileHaveEveryFaultButTheWaivers(t *testing.T) {
	drawn := map[FaultKind]bool{}
	for seed := range uint64(2000) {
		for _, f := range Production(seed, nil).Faults {
			drawn[f.Kind] = true
		}
	}
	for _, kind := range slices.Concat(Kinds, RolloutKinds, execKinds, waivers, []FaultKind{ListNeverPromote, LosePower, DamageFiles, stallDisk}) {
		if want := !slices.Contains(waivers, kind); drawn[kind] != want {
			t.Errorf("%q is drawn: %t, want %t", kind, drawn[kind], want)
		}
	}
}

func BenchmarkScheduleOfTheProfile(b *testing.B) {
	sets := &Sets{}
	for seed := uint64(1); b.Loop(); seed++ {
		Run(Production(seed, nil), sets, nil)
	}
}
