package decide

import (
	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/lifecycle"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/primary"
	"cnmsql.co/operator/controllers/topology/quorum"
	"cnmsql.co/operator/controllers/topology/record"
	"cnmsql.co/operator/controllers/topology/replicacluster"
	"cnmsql.co/operator/controllers/topology/routing"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/topology/switchover/catchup"
)

// CodeDeleting is the code of the decision about a Cluster that is being deleted, to which no rule is applied.
const CodeDeleting = "ClusterDeleting"

// Run decides what to record and what to do.
func Run(s snapshot.Snapshot) plan.Decision { return modeOf(s.Cluster).run(&s) }

// Observe returns the plan as it is just before the primary rules run.
func Observe(s *snapshot.Snapshot) *plan.Plan { return modeOf(s.Cluster).observe(s) }

// LossOf returns what promoting an instance would lose, or why an accept-loss request for it would be refused now.
func LossOf(s snapshot.Snapshot, to string) (l durability.Loss, problem string) {
	return modeOf(s.Cluster).lossOf(Observe(&s), to)
}

func (m mode) observe(s *snapshot.Snapshot) *plan.Plan {
	p := plan.New(s)
	record.CorrectTimes(p)
	record.ManagerProtocol(p)
	p.Judge = m.judge(p)
	for n := range s.Instances {
		lifecycle.CancelUnsafeReinit(p, &s.Instances[n])
	}
	lifecycle.RecordStorage(p)
	lifecycle.Hibernation(p)
	if meta.IsStatusConditionTrue(p.Status.Conditions, api.ConditionHibernated) {
		failover.EndHealthyPeriod(p, s.Now)
	}
	return p
}

func (m mode) run(s *snapshot.Snapshot) plan.Decision {
	if s.Cluster.DeletionTimestamp != nil {
		return deleting(s)
	}
	p := m.observe(s)
	d := &p.Decision
	primary.Apply(p, m.rules)
	if d.Refresh {
		return plan.Decision{Rule: d.Rule, Code: d.Code, Refresh: true}
	}
	catchup.Finish(p)
	quorum.RefuseRequests(p)
	lifecycle.Reconcile(p)
	routing.UpdateLabels(p)
	replicacluster.HandleForce(p)
	m.finish(p)
	if d.Refresh {
		return plan.Decision{Rule: d.Rule, Code: d.Code, Refresh: true}
	}
	for _, a := range []*plan.Action{p.RecordFailover, p.ClearAcceptLoss, p.ClearGroupRecover} {
		if a != nil {
			p.Act(*a)
		}
	}
	summarize(p)
	d.Brake = failover.CooldownOf(p).Left
	p.Recheck(record.Interval)
	if s.Patience > 0 {
		p.Recheck(s.Patience)
	}
	return *d
}

func deleting(s *snapshot.Snapshot) plan.Decision {
	d := plan.Decision{Rule: "the Cluster is being deleted", Code: CodeDeleting, Status: *s.Cluster.Status.DeepCopy()}
	d.Status.Phase, d.Status.PhaseReason = api.PhaseDeleting, "its Pods are removed; volumes follow their reclaim policy"
	if held := objects.HoldingFinalizers("Cluster", s.Cluster); held != "" {
		d.Status.PhaseReason = held + "; there is no failover meanwhile"
	}
	return d
}
