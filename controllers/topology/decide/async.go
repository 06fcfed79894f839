package decide

import (
	"fmt"

	"cnmsql.co/operator/controllers/topology/divergence"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/lifecycle"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/primary"
	"cnmsql.co/operator/controllers/topology/record"
	"cnmsql.co/operator/controllers/topology/replicacluster"
	"cnmsql.co/operator/controllers/topology/routing"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/topology/switchover"
	"cnmsql.co/operator/controllers/topology/transition"
)

// The code in async*.go is the asynchronous replication mode, with or without semi-sync. It turns the lease, the replication
// channel and the semi-sync state into the plan.Standing that the shared code reads.

// asyncJudge records the state of the primary and the replicas in the status, and returns the judgment of them.
func asyncJudge(p *plan.Plan) plan.Judge {
	replicacluster.Recover(p)
	divergence.RecordTimeline(p)
	primary.Observe(p)
	record.Replicas(p)
	return judge{p}
}

// finishAsync classifies a new transition and advances status.replica. It releases the lease of a holder whose container has
// exited.
func finishAsync(p *plan.Plan) {
	durability.RecordMayLapse(p)
	movesVolumes := p.Status.Storage != nil && p.Status.Storage.Step != nil
	if divergence.TimelineRecorded(p.View) || p.Status.AutoReinit != nil || movesVolumes {
		transition.Classify(p)
	}
	replicacluster.Advance(p)
	if !transition.FreeLease(p) {
		transition.YieldToPromotion(p)
	}
}

type judge struct{ p *plan.Plan }

func (j judge) Standing(instance string) plan.Standing {
	return standing{j.p, instance, j.p.Instance(instance)}
}

func (j judge) Primary() plan.PrimaryStanding {
	i := j.p.Primary()
	v := failover.Evidence(j.p, i)
	s := plan.PrimaryStanding{
		Failed: v.State == health.Failed, Unreachable: v.State == health.Unreachable,
		AcksMissing: i != nil && i.Report.AcksMissing(),
		Origin:      j.p.Status.CurrentPrimaryServerUUID, Unflushed: i.Running() && i.Report.MySQL.SemiSync.CommitsUnsynced,
	}
	if v.State != health.Healthy {
		s.Problem = plan.WithCause(fmt.Sprintf("the primary %s is unhealthy (%s)", j.p.Status.CurrentPrimary, v.State), v.Why)
	}
	return s
}

func (j judge) ScaleUpBlocker() string {
	if !j.p.Snapshot.Lease.Kept {
		return ""
	}
	// No replica could take over from a primary whose lease never expires.
	return j.p.Status.CurrentPrimary + " renews the primary lease"
}

func (j judge) BlockedWrites() (reason, text string) { return blockedWrites(j.p) }

// DisruptionBlocker adds nothing to the shared checks: the primary commits without a majority.
func (j judge) DisruptionBlocker(string) string { return "" }

func (j judge) Traits() plan.Traits {
	name := j.p.Status.CurrentPrimary
	return plan.Traits{
		Leaving: "is being removed, once other replicas have all its transactions",
		Asleep:  name + " remains the primary",
		Awake:   name + " resumes as the primary",
		Waking: fmt.Sprintf("%s resumes as the primary once its server is up, and for %d minutes no replica is promoted unless you request it (kubectl cnmsql promote %s INSTANCE)",
			name, int(lifecycle.WakeTimeout.Minutes()), j.p.Cluster.Name),
	}
}

// standing is one instance; i is nil while it has no Pod and no volume.
type standing struct {
	p    *plan.Plan
	name string
	i    *snapshot.Instance
}

func (s standing) Replica() plan.Replica {
	view, i := s.p.View, s.i
	return plan.Replica{
		Receiving:     health.Receiving(view, i),
		Following:     health.Following(view, i),
		Disconnected:  health.Disconnected(view, i),
		Lagging:       health.Lagging(view, i),
		Acknowledging: !view.SemiSync() || view.Cluster.Spec.NeverPromotes(s.name) || i.Running() && i.Report.MySQL.SemiSync.ReplicaActive,
		NeedsPurged:   s.needsPurged(),
		FailoverNote:  health.ExclusionNote(view, s.name),
		NeedsRestart:  health.CannotAcknowledge(view, i),
	}
}

func (s standing) Removal(stay []string, leaving bool) plan.Removal {
	return removal(s.p, s.name, stay, leaving)
}

func (s standing) Route() (role string, routable bool) { return routing.Route(s.p, s.i) }
func (s standing) UpToDate() bool                      { return health.HasRecorded(s.p.View, s.name) }
func (s standing) Problem() string                     { return health.ReplicationProblem(s.p.View, s.i) }
func (s standing) Handover() string                    { return switchover.Handover(s.p) }
func (s standing) Indispensable() string               { return neededToAcknowledge(s.p, s.name) }
func (s standing) OutageWarning() string               { return health.AckNote(s.p.View, s.name) }
