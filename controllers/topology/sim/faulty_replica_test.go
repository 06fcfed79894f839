package sim

import (
	"strings"
	"testing"
	"time"
)

func TestADeadOrDivergedReplicaDelaysNoFailover(t *testing.T) {
	sets := &Sets{}
	for _, c := range []Config{{}, {Preferred: true, Revoking: true}, {MariaDB: true}} {
		c.Instances, c.SemiSync, c.Background = 4, 1, true
		for _, faults := range replicaFaults(1) {
			p := Plan{Config: c, Seed: 1, Faults: thenThePrimary(faults)}
			if r := Run(p, sets, nil); r.Violation != nil {
				t.Errorf("%s\n%s", r.Violation, p)
			}
		}
	}
}

// The guarantees name this pair of faults. The next test shows why the primary must stop.
func TestAnAPIServerOutageStopsWritesOnlyIfAnInstanceIsUnreachable(t *testing.T) {
	for _, lost := range []bool{false, true} {
		p := Plan{Config: Config{Instances: 3, SemiSync: 1}}
		if lost {
			p.Faults = replicaFaults(2)[0]
		}
		p.Faults = append(p.Faults, Fault{Kind: APIOutage, At: excludedWithin, For: 12 * time.Second}, Fault{Kind: CancelAsked, At: excludedWithin + time.Minute})
		if story, r := Tell(p); r.Violation != nil || strings.Contains(story, "fences its server") != lost {
			t.Errorf("a replica is lost: %t: %v\n%s", lost, r.Violation, story)
		}
	}
}

// The replica returns when the other instances reach only each other. To them, that is an API server outage.
func TestSkippingTheConfirmationOfADownReplicaAllowsTwoWriters(t *testing.T) {
	p := Plan{Config: Config{Instances: 3}, Faults: []Fault{{Kind: CrashMachine, A: 2, At: time.Second, For: 80 * time.Second}}}
	for a := range 2 {
		for _, kind := range []FaultKind{CutInstances, CutAPI, CutOperator} {
			p.Faults = append(p.Faults, Fault{Kind: kind, A: a, B: 2, At: 75 * time.Second, For: 2 * time.Minute})
		}
	}
	p.Faults = append(p.Faults, Fault{Kind: CancelAsked, At: 3 * time.Minute})
	harmless(t, []Plan{p})
	p.Config.Rules = Shipped()
	p.Config.Rules.skipDownPeers = true
	if story, r := Tell(p); r.Violation == nil || r.Violation.Invariant != "I1" {
		t.Errorf("%v\n%s", r.Violation, story)
	}
}
