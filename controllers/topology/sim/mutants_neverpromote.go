package sim

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/role"
)

// neverPromoteMutants each remove one guard of failoverPolicy.neverPromote.
var neverPromoteMutants = []Mutant{
	{Name: "a listed instance is not elected", change: ignoreListing, config: Config{NeverPromote: 2}, scene: []Fault{{Kind: LoseMachine, At: 3 * time.Second}}},
	{Name: "a listed instance is no switchover target", change: ignoreListing, config: Config{NeverPromote: 2}, scene: []Fault{{Kind: AskSwitchover, A: 1, At: 3 * time.Second}}},
	{Name: "a listed instance does not acknowledge", change: acknowledgeAlways, config: Config{NeverPromote: 2}, scene: []Fault{{Kind: CancelAsked, At: 3 * time.Second}}},
	{Name: "a listed instance counts until others hold what it acknowledged", change: excludeAtOnce, scene: soleAckerListed},
	{Name: "a listed instance counts if commits may not have waited", change: disregardAlways, config: Config{NeverPromote: 2, AckTimeout: 1}, scene: confirmedOnListed},
}

func ignoreListing(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		c, policy := *s.Cluster, *s.Cluster.Spec.FailoverPolicy
		policy.NeverPromote, c.Spec.FailoverPolicy, s.Cluster = nil, &policy, &c
		return decide.Run(s)
	}
}

func acknowledgeAlways(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		i.NonAcker = 0
		return role.Decide(f, i)
	}
}

func excludeAtOnce(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		d := decide.Run(s)
		for n, e := range d.Status.NeverPromote {
			if e.State == api.NonAckerStopped {
				d.Status.NeverPromote[n].State = api.NonAckerExcluded
			}
		}
		return d
	}
}

// disregardAlways hides the reports of excluded instances.
func disregardAlways(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		s.Instances = slices.Clone(s.Instances)
		for n, i := range s.Instances {
			if s.Cluster.Status.Excluded(i.Name) {
				s.Instances[n].Report = nil
			}
		}
		return decide.Run(s)
	}
}

// In confirmedOnListed, commits time out and reach only the listed replica. The primary is lost before that is recorded.
var confirmedOnListed = []Fault{
	{Kind: CutInstances, A: 0, B: 2, At: time.Second, For: 20 * time.Second},
	{Kind: CutOperator, A: 0, At: time.Second, For: 20 * time.Second},
	{Kind: LoseMachine, A: 0, At: 6 * time.Second},
}

// In soleAckerListed, the only replica that has the last commits is listed, and then the primary is lost.
var soleAckerListed = []Fault{
	{Kind: CutInstances, A: 0, B: 2, At: time.Second, For: 20 * time.Second},
	{Kind: ListNeverPromote, A: 1, At: 5 * time.Second, For: ForGood},
	{Kind: LoseMachine, A: 0, At: 8 * time.Second},
}
