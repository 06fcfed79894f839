package sim

import (
	"testing"
	"time"

	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// outage loses the primary and one replica for good, and gives the other replica a new Pod that never reaches the
// primary.
func outage(rules *Rules) Plan {
	return Plan{Config: Config{Instances: 3, SemiSync: 1, Preferred: true, Rules: rules}, Faults: []Fault{
		{Kind: LoseMachine, A: 0, At: time.Second},
		{Kind: LoseMachine, A: 2, At: time.Second},
		{Kind: DeletePod, A: 1, At: 2 * time.Second},
	}}
}

func TestAFailoverMayWaitForNodesToBootButNotForLonger(t *testing.T) {
	story, r := Tell(outage(nil))
	if r.Violation != nil || r.Promotions != 1 || r.Took < bootWait {
		t.Fatalf("%d promotions after %s, %v\n%s", r.Promotions, r.Took, r.Violation, story)
	}

	// It reports the same reason for waiting, and never stops.
	endless := Shipped()
	endless.Core = func(s snapshot.Snapshot) plan.Decision {
		s.Cluster = s.Cluster.DeepCopy()
		if e := s.Cluster.Status.LastElection; e != nil {
			e.WaitingSince = nil
		}
		for n := range s.Instances {
			s.Instances[n].Unread = min(s.Instances[n].Unread, time.Minute)
		}
		return decide.Run(s)
	}
	if r := Run(outage(endless), &Sets{}, nil); r.Violation == nil || r.Violation.Invariant != "I7" {
		t.Errorf("an endless wait ends with %v, excused %t", r.Violation, r.Excused)
	}
}

func TestScalingDownRemovesADivergedReplica(t *testing.T) {
	p := Plan{Config: Config{Instances: 3, SemiSync: 1}, Faults: []Fault{
		{Kind: FlushTables, A: 1, At: time.Second},
		{Kind: ScaleDown, At: 10 * time.Second, For: ForGood},
	}}
	for p.Seed = range 10 {
		var last plan.Decision
		p.Config.Rules = Shipped()
		p.Config.Rules.Core = func(s snapshot.Snapshot) plan.Decision {
			last = decide.Run(s)
			return last
		}
		r := Run(p, &Sets{}, nil)
		if names := last.Status.InstanceNames; r.Violation != nil || len(names) != 2 || names[1] != "c1-3" {
			t.Errorf("seed %d: instances %v, %v", p.Seed, names, r.Violation)
		}
	}
}
