package sim

import (
	"slices"
	"time"

	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
)

var (
	ofServer = Config{Source: ExternalServer}
	ofPeer   = Config{Source: PeerCluster}
)

// sourceMutants each remove one guard of replica clusters.
var sourceMutants = []Mutant{
	{Name: "a read-only Cluster is not taken for a demoted one", change: trustReadOnly, config: ofPeer, scene: []Fault{
		{Kind: PromoteCluster, At: time.Second, For: ForGood}, {Kind: MakeReadOnly, Peer: true, At: 4 * time.Second},
	}},
	{Name: "the handover lock is dropped before the source is read", change: keepHandoverLock, config: ofPeer, scene: []Fault{
		{Kind: DemoteCluster, Peer: true, At: time.Second, For: 5 * time.Second}, {Kind: PromoteCluster, At: 6 * time.Second, For: ForGood},
	}},
	{Name: "the primary of a replica cluster stays read-only", change: ignoreReplicaMode, config: ofServer, scene: []Fault{{Kind: KillServer, At: time.Second}}},
	{Name: "a promotion waits for the source's last transactions", change: ignoreBacklog, config: ofServer, scene: slices.Concat(
		[]Fault{{Kind: SlowApplier, At: time.Second, For: 10 * time.Second}}, cutoverAt(5*time.Second),
	)},
	{Name: "no instance is elected that lacks what the Cluster was promoted with", change: forgetPromoted, config: Config{Source: ExternalServer, Preferred: true}, scene: slices.Concat(
		replicasCutAt(time.Second), cutoverAt(5*time.Second), []Fault{{Kind: LoseMachine, At: 7 * time.Second}},
	)},
	{Name: "a lost source causes no failover", change: failWithSource, config: ofServer, scene: []Fault{{Kind: LoseSource, At: time.Second, For: 25 * time.Second}}},
	{Name: "an instance that is ahead of its primary is not marked", change: sourceEqualsPrimary, config: ofServer, scene: slices.Concat(replicasCutAt(time.Second), []Fault{
		{Kind: CutSource, A: 1, At: time.Second, For: time.Minute}, {Kind: CutSource, A: 2, At: time.Second, For: time.Minute},
		{Kind: CrashMachine, At: 5 * time.Second, For: 25 * time.Second}, {Kind: CancelAsked, At: 40 * time.Second},
	})},
	{Name: "the source channel stops before writes begin", change: overlookChannel, config: ofServer, scene: []Fault{
		{Kind: PromoteCluster, At: time.Second, For: ForGood}, {Kind: ForcePromotion, At: 3 * time.Second}, {Kind: CancelAsked, At: 6 * time.Second},
	}},
	{Name: "a completed promotion is recorded", change: overlookCompletion, config: ofServer, scene: cutoverAt(time.Second)},
}

func cutoverAt(at time.Duration) []Fault {
	return []Fault{{Kind: StopSourceWrites, At: at, For: ForGood}, {Kind: PromoteCluster, At: at, For: ForGood}}
}

func replicasCutAt(at time.Duration) []Fault {
	return []Fault{{Kind: CutInstances, B: 1, At: at, For: 10 * time.Second}, {Kind: CutInstances, B: 2, At: at, For: 10 * time.Second}}
}

// roleSeesSource changes a copy of the facts about the source.
func roleSeesSource(r *Rules, change func(*role.SourceFacts, role.Facts, *role.ReplicaIntent)) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		if f.Source != nil && i.Replica != nil {
			f.Source = new(*f.Source)
			if f.Source.Read != nil {
				f.Source.Read = new(*f.Source.Read)
			}
			change(f.Source, f, i.Replica)
		}
		return role.Decide(f, i)
	}
}

func trustReadOnly(r *Rules) {
	roleSeesSource(r, func(s *role.SourceFacts, _ role.Facts, _ *role.ReplicaIntent) {
		if s.Read != nil {
			s.Read.State.HandsOver = s.Read.State.ReadOnly
		}
	})
}

func keepHandoverLock(r *Rules) {
	roleSeesSource(r, func(s *role.SourceFacts, _ role.Facts, replica *role.ReplicaIntent) {
		if s.Read != nil && replica.Promoting() {
			s.Locked, s.Read.Attempt = false, replica.Attempt
		}
	})
}

func ignoreBacklog(r *Rules) {
	roleSeesSource(r, func(s *role.SourceFacts, f role.Facts, replica *role.ReplicaIntent) {
		if s.Read != nil && replica.Promoting() {
			s.Read.State.Executed = f.MySQL.Executed.Position()
		}
	})
}

func overlookChannel(r *Rules) {
	roleSeesSource(r, func(s *role.SourceFacts, _ role.Facts, replica *role.ReplicaIntent) {
		if replica.Forced {
			s.Channel = nil
		}
	})
}

func ignoreReplicaMode(r *Rules) {
	r.Role = func(f role.Facts, i role.Intent) role.Decision {
		i.Replica = nil
		return role.Decide(f, i)
	}
}

// coreSeesFollowing changes a copy of the report of a read-only primary.
func coreSeesFollowing(r *Rules, change func(*protocol.Report)) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		s.Instances = slices.Clone(s.Instances)
		for n, i := range s.Instances {
			if i.Report != nil && i.Report.Following != nil {
				report := *i.Report
				report.Following = new(*report.Following)
				change(&report)
				s.Instances[n].Report = &report
			}
		}
		return decide.Run(s)
	}
}

func failWithSource(r *Rules) {
	coreSeesFollowing(r, func(report *protocol.Report) { report.Role.ReadOnlyPrimary = len(report.Following.Problems) == 0 })
}

func sourceEqualsPrimary(r *Rules) {
	coreSeesFollowing(r, func(report *protocol.Report) {
		report.Following.Source = &protocol.SourceState{Executed: report.MySQL.Executed.Position()}
	})
}

func overlookCompletion(r *Rules) {
	coreSeesFollowing(r, func(report *protocol.Report) { report.Following.Completed = "" })
}

func forgetPromoted(r *Rules) {
	r.Core = func(s snapshot.Snapshot) plan.Decision {
		d := decide.Run(s)
		if d.Status.Replica != nil {
			d.Status.Replica.PromotedGTIDSet = ""
		}
		return d
	}
}
