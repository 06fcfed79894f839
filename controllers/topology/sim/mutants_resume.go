package sim

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/role"
)

// resumeMutants each remove one guard of a primary that takes the role back.
var resumeMutants = []Mutant{
	{Name: "a restarted primary takes the role back from a busy successor", change: neverResume, config: rewinding, scene: killedWhenBusy()},
	{Name: "a recalled primary starts during the promotion", change: recoverWith(func(c *role.Crash) { c.Recalled = false }), config: rewinding, scene: killedWhenBusy()},
	{Name: "a primary that crashes again gets no further chance", change: forgetResume, config: rewinding, scene: killedWhenBusy(
		Fault{Kind: KillServer, At: 15 * time.Second})},
	{Name: "a withdrawn successor releases the lease before the old primary takes it", change: takeFromSuccessor, config: rewinding, contract: "C7", scene: killedWhenBusy(unawareSuccessor)},
	{Name: "a withdrawn successor records no promotion", change: func(r *Rules) { r.ClaimBlindly = true }, config: rewinding, scene: []Fault{
		{Kind: longTransaction, At: 2 * time.Second, For: 7 * time.Second}, {Kind: KillServer, At: 3 * time.Second}, unawareSuccessor,
	}},
}

// unawareSuccessor keeps the successor from seeing that its promotion is withdrawn.
var unawareSuccessor = Fault{Kind: StaleInstance, A: 1, At: 3500 * time.Millisecond, For: 20 * time.Second}

func killedWhenBusy(more ...Fault) []Fault {
	return append([]Fault{{Kind: longTransaction, At: 2 * time.Second, For: heavyWorkLasts}, {Kind: KillServer, At: 3 * time.Second}}, more...)
}

// neverResume lets every primary look as if it had just taken the role back.
func neverResume(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		s.Cluster = s.Cluster.DeepCopy()
		s.Cluster.Status.PrimaryResumedAt = new(metav1.NewMicroTime(s.Now))
		d := decide.Run(s)
		d.Status.PrimaryResumedAt = nil
		return d
	}
}

// forgetResume does not record that the primary has taken the role back.
func forgetResume(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		d := decide.Run(s)
		d.Status.PrimaryResumedAt = nil
		return d
	}
}

// takeFromSuccessor lets the old primary take the lease over as if its holder were revoked.
func takeFromSuccessor(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		if t := i.Transition; t != nil && t.To == t.From && f.Lease.Holder != "" {
			i.Transition = new(*t)
			i.Transition.Revocation.LeaseVersion = f.Lease.Version
		}
		return role.Decide(f, i)
	}
}
