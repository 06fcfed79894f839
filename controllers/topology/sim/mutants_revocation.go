package sim

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
)

var revoking = Config{Revoking: true}

var revocationMutants = []Mutant{
	{Name: "enough replicas are revoked", change: revokeOneLess, config: revoking, scene: backWith(
		Fault{Kind: CutAPI, A: 2, At: 5 * time.Second, For: 20 * time.Second})},
	{Name: "a restarted replica does not acknowledge a revoked primary", change: reattach, config: revoking, scene: backWith(
		Fault{Kind: CutAPI, A: 2, At: 8100 * time.Millisecond, For: 20 * time.Second}, Fault{Kind: SlowApplier, A: 1, For: 20 * time.Second},
		Fault{Kind: KillServer, A: 2, At: 8200 * time.Millisecond})},
	{Name: "a restarted manager reads the current Cluster first", from: 540, change: func(r *Rules) { r.StaleFirstRead = true }, config: revoking, scene: backWith(
		Fault{Kind: KillContainer, A: 2, At: 9 * time.Second})},
	{Name: "a replica stops its receiver before it confirms a revocation", change: confirmAtOnce, config: revoking, scene: backWith(
		Fault{Kind: CutAPI, A: 2, At: 8100 * time.Millisecond, For: 20 * time.Second})},
	{Name: "a primary with a short semi-sync timeout is not revoked", change: misreport(func(r *protocol.Report, c *api.Cluster) {
		r.MySQL.SemiSync.TimeoutMillis, c.Spec.MySQL.SemiSync.TimeoutMillis = api.LongestSemiSyncTimeout, api.LongestSemiSyncTimeout
	}), config: Config{Revoking: true, AckTimeout: 3}, scene: backWith()},
	{Name: "a primary whose commits have waited for long is not revoked", change: misreport(func(r *protocol.Report, _ *api.Cluster) {
		r.MySQL.SemiSync.Blocked = false
	}), config: Config{Revoking: true, AckTimeout: fencingAckTimeout}, scene: blockedForLong},
	{Name: "a primary with an external replica is not revoked", change: misreport(func(r *protocol.Report, c *api.Cluster) {
		r.MySQL.SemiSync.Outsiders, c.Status.SemiSync.Lapse = nil, nil
	}), config: Config{Revoking: true, Preferred: true}, scene: backWith(Fault{Kind: AdmitOutsider, At: time.Second, For: 30 * time.Second})},
	{Name: "a primary that has not applied the current spec is not revoked", change: misreport(func(r *protocol.Report, c *api.Cluster) {
		r.Role.SpecGeneration = c.Generation
	}), config: revoking, scene: hurriedUnseen},
	{Name: "a revocation outlasts the first election", change: dropRevocation, config: revoking, scene: backWith(
		Fault{Kind: LoseWatchdog, A: 1, For: 30 * time.Second}), contract: "C5"},
	{Name: "only the lease version of the election is taken over", change: takeAnyVersion, config: revoking, scene: renewsAfterTheElection},
}

// backWith silences the primary for 4 s. It then reaches the other instances again, but not the API server. Its
// watchdog does not pause it, so only the revocation keeps it from committing.
func backWith(more ...Fault) []Fault {
	return append(more, neverPaused, Fault{Kind: Isolate, At: 6 * time.Second, For: 4 * time.Second}, Fault{Kind: CutAPI, At: 6 * time.Second, For: 20 * time.Second})
}

var neverPaused = Fault{Kind: delayPause, At: time.Second, For: 90 * time.Second}

// blockedForLong lets commits wait for most of their timeout before the operator loses the primary too. The last fault
// only prolongs the run.
var blockedForLong = []Fault{
	{Kind: CutInstances, B: 1, At: time.Second, For: 80 * time.Second}, {Kind: CutInstances, B: 2, At: time.Second, For: 80 * time.Second},
	{Kind: CutInstances, A: 1, B: 2, At: time.Second, For: 56 * time.Second}, // or the primary would step down
	{Kind: Isolate, At: 58 * time.Second, For: 20 * time.Second}, neverPaused,
}

// hurriedUnseen shortens the timeout for a moment that only the primary sees.
var hurriedUnseen = []Fault{
	{Kind: CutOperator, At: 5 * time.Second, For: 20 * time.Second}, {Kind: HurryCommits, At: 5500 * time.Millisecond, For: time.Second},
	{Kind: Isolate, At: 6 * time.Second, For: 20 * time.Second}, neverPaused,
}

// In renewsAfterTheElection, the primary reaches the API server again before the winner does, and sees no revocation.
var renewsAfterTheElection = slices.Concat(unheard, []Fault{
	{Kind: StaleInstance, At: time.Second, For: 30 * time.Second}, {Kind: CutAPI, At: 6 * time.Second, For: 2500 * time.Millisecond},
	{Kind: PauseOperator, At: 8100 * time.Millisecond, For: 10 * time.Second},
	{Kind: CutAPI, A: 1, At: 8035 * time.Millisecond, For: 4 * time.Second},
})

// unheard cuts the primary off from the operator and the replicas at 6 s.
var unheard = []Fault{
	{Kind: CutOperator, At: 6 * time.Second, For: 30 * time.Second},
	{Kind: CutInstances, B: 1, At: 6 * time.Second, For: 30 * time.Second}, {Kind: CutInstances, B: 2, At: 6 * time.Second, For: 30 * time.Second},
}

// edited changes copies of the reports that the operator decides on.
func edited(s snapshot.Snapshot, pick func(*snapshot.Instance) **protocol.Report, change func(*protocol.Report)) snapshot.Snapshot {
	s.Instances = slices.Clone(s.Instances)
	for n := range s.Instances {
		if at := pick(&s.Instances[n]); *at != nil && (*at).MySQL != nil {
			r, m := **at, *(*at).MySQL
			r.MySQL, *at = &m, &r
			change(&r)
		}
	}
	return s
}

func current(i *snapshot.Instance) **protocol.Report { return &i.Report }

// assumeConfirmed makes a report confirm a revocation.
func assumeConfirmed(r *protocol.Report, id api.RevocationID) {
	if r.Role.Revoked, r.Withheld = id, id; r.MySQL.Replication != nil {
		stopped := *r.MySQL.Replication
		stopped.IORunning, stopped.Connected, r.MySQL.Replication = false, false, &stopped
	}
}

// revokeOneLess counts one replica that has not confirmed.
func revokeOneLess(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		if pending := s.Cluster.Status.PendingRevocation(); pending != nil {
			spare := true
			s = edited(s, current, func(r *protocol.Report) {
				if spare && r.Instance != s.Cluster.Status.CurrentPrimary && !r.Confirms(pending.ID) {
					spare = false
					assumeConfirmed(r, pending.ID)
				}
			})
		}
		return decide.Run(s)
	}
}

// confirmAtOnce confirms a revocation without stopping the receiver, and the operator does not check that.
func confirmAtOnce(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		d := role.Decide(f, i)
		if id := i.Revocation().ID; id != "" && d.Step.Kind == role.StopReceiver && i.Transition.To != f.Instance {
			d.Step.Kind, d.Revoked = role.Wait, id
		}
		return d
	}
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		return decide.Run(edited(s, current, func(r *protocol.Report) {
			if r.Role.Revoked != "" {
				assumeConfirmed(r, r.Role.Revoked)
			}
		}))
	}
}

// reattach ignores a revocation on a restarted server, which refuses clients until it follows a primary.
func reattach(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		if i.Revocation().ID != "" && i.CurrentPrimary != f.Instance && f.MySQL != nil && f.MySQL.Offline {
			i.Transition, f.LatelyPrimary = nil, true
		}
		return role.Decide(f, i)
	}
}

// misreport changes the last report of an unreachable instance, and the Cluster that it is compared with.
func misreport(change func(*protocol.Report, *api.Cluster)) func(*Rules) {
	return func(r *Rules) {
		r.Core = func(s snapshot.Snapshot) plan.Decision {
			s.Cluster = s.Cluster.DeepCopy()
			last := func(i *snapshot.Instance) **protocol.Report { return &i.LastReport }
			return decide.Run(edited(s, last, func(r *protocol.Report) { change(r, s.Cluster) }))
		}
	}
}

// dropRevocation forgets the revocation in a second election.
func dropRevocation(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		d := decide.Run(s)
		if was, t := s.Cluster.Status.PendingTransition(), d.Status.PendingTransition(); was != nil && was.To != "" && t != nil && t.Attempt == s.NewAttempt {
			t.Revocation = nil
		}
		return d
	}
}

func takeAnyVersion(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		if i.Revocation().LeaseVersion != "" {
			t := *i.Transition
			t.Revocation.LeaseVersion, i.Transition = f.Lease.Version, &t
		}
		return role.Decide(f, i)
	}
}
