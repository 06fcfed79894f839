package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// L5 fails a run in which writes wait for the backlog.
func TestARestartedPrimaryTakesTheRoleBackFromABusySuccessor(t *testing.T) {
	for _, mariadb := range []bool{false, true} {
		for _, kind := range restartKinds {
			t.Run(fmt.Sprintf("MariaDB %t/%s", mariadb, kind), func(t *testing.T) {
				for seed := range uint64(10) {
					p := Plan{Config: Config{Instances: 3, SemiSync: 1, Profile: true, MariaDB: mariadb}, Seed: seed, Faults: []Fault{
						{Kind: heavyKinds[seed%2], At: 2 * time.Second, For: heavyWorkLasts}, {Kind: kind, At: 3 * time.Second},
					}}
					story, r := Tell(p)
					if r.Violation != nil || p.restartsAfterHeavyWork() != 1 || !strings.Contains(story, "c1-1 is the primary in generation 2") {
						t.Fatalf("want c1-1 back as the primary; %v\n%s", r.Violation, story)
					}
				}
			})
		}
	}
}

func TestARevokedPrimaryTakesTheRoleBack(t *testing.T) {
	for _, kind := range []FaultKind{Isolate, CrashMachine} {
		for seed := range uint64(10) {
			p := Plan{Config: Config{Instances: 3, SemiSync: 1, Profile: true}, Seed: seed, Faults: []Fault{
				{Kind: longTransaction, At: 5 * time.Second, For: heavyWorkLasts}, {Kind: kind, At: 6 * time.Second, For: 6 * time.Second},
			}}
			story, r := Tell(p)
			if r.Violation != nil || r.Revocations.TakenOver == 0 || r.pause > 25*time.Second || !strings.Contains(story, "c1-1 is the primary in generation 2") {
				t.Fatalf("want c1-1 revoked and back as the primary; a pause of %s, %v\n%s", r.pause, r.Violation, story)
			}
		}
	}
}

// W2 fails a run in which the primary has diverged. The backlog ends before, during and after its crash recovery.
func TestARecalledPrimaryRejoinsIfItLosesTheRace(t *testing.T) {
	lost := 0
	for seed := range uint64(40) {
		length := 2*time.Second + time.Duration(seed)*100*time.Millisecond // #nosec G115 -- small
		p := Plan{Config: Config{Instances: 3, SemiSync: 1, Profile: true}, Seed: seed, Faults: []Fault{
			{Kind: longTransaction, At: time.Second, For: length}, {Kind: KillServer, At: 3 * time.Second},
			{Kind: SlowReceiver, A: 1, At: 1500 * time.Millisecond, For: 2 * time.Second}, {Kind: SlowReceiver, A: 2, At: 1500 * time.Millisecond, For: 2 * time.Second},
		}}
		story, r := Tell(p)
		if r.Violation != nil || !p.failsOnlyThePrimary() {
			t.Fatalf("%v\n%s", r.Violation, story)
		}
		early, _, replaced := strings.Cut(story, "c1-2 is the primary in generation 2")
		lost += oneIf(replaced && strings.Contains(early, "rewinds:"))
	}
	if lost == 0 {
		t.Error("no primary was rewound early and then replaced")
	}
}

func TestHeavyWorkAmidOtherFaultsViolatesNothing(t *testing.T) {
	var plans []Plan
	for seed := range uint64(60) {
		plans = append(plans, Resuming(seed, nil), Resuming(seed, nil).OnMariaDB())
	}
	harmless(t, plans)
}
