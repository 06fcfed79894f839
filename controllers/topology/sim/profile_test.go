package sim

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestSchedulesOfTheDefaultRunViolateNothing(t *testing.T) {
	var plans []Plan
	for seed := range uint64(schedules / 2) {
		plans = append(plans, Defaults(seed, nil), Defaults(seed, nil).OnMariaDB())
	}
	harmless(t, plans)
}

func TestTheProductChoosesTheSettingsOfTheProfile(t *testing.T) {
	for _, mariadb := range []bool{false, true} {
		written := Config{Instances: 3, MariaDB: mariadb, Profile: true, Preferred: true, AckTimeout: 1}
		want := Config{Instances: 3, MariaDB: mariadb, Profile: true, SemiSync: 1, Background: true, Revoking: true, Rewind: !mariadb, ReinitAfter: 300}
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

func TestADynamicParameterRestartsNothingWithTheProfile(t *testing.T) {
	p := Plan{Config: Config{Instances: 3, SemiSync: 1, Profile: true, Rollouts: true}, Faults: changed(ChangeDynamic)}
	story, r := Tell(p)
	if r.Violation != nil || strings.Contains(story, "deletes the Pod") {
		t.Errorf("want a rollout without a restart; %v\n%s", r.Violation, story)
	}
}

// P1 must not depend on the other checks: here they are blind, because the ledger promises nothing.
func TestTheProfileExcusesNoLostCommit(t *testing.T) {
	w := newWorld(Config{Instances: 3, SemiSync: 1, Profile: true}, rand.New(rand.NewPCG(1, 1)), &Sets{}, nil)
	w.runFor(5 * time.Second)
	id, _ := w.fresh()
	w.led.succeeded.add(id)
	w.led.waive(ackTimedOut, id)
	if w.runFor(time.Second); w.violation == nil || w.violation.Invariant != "P1" {
		t.Errorf("the primary lacks a success, and the violation is %v; want P1", w.violation)
	}
}

func TestClientsWriteUntilALongRunEnds(t *testing.T) {
	p := Plan{Config: Config{Instances: 3, SemiSync: 1}, Faults: []Fault{{Kind: KillServer, At: 10 * time.Minute}}}
	if r := Run(p, &Sets{}, nil); r.Violation != nil || r.Promotions != 1 || r.pause > 10*time.Second {
		t.Errorf("a pause of %s, %d promotions, %v; want a failover between steady commits", r.pause, r.Promotions, r.Violation)
	}
}
