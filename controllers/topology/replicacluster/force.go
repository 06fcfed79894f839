package replicacluster

import (
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// HandleForce applies and removes the force-promotion annotation. It counts only for the promotion that it names, so
// one that a manifest keeps cannot force a later promotion.
func HandleForce(p *plan.Plan) {
	text, there := p.Cluster.Annotations[api.AnnotationForcePromotion]
	if !there {
		return
	}
	p.Act(plan.Action{Kind: plan.ClearForcePromotion, Instance: p.Cluster.Name, Value: text, Why: "the request was handled"})
	refuse := func(why string) {
		p.Warn(api.EventForcePromotionRefused, "the annotation %s=%s was refused: %s", api.AnnotationForcePromotion, text, why)
	}
	switch r := p.Status.Replica; {
	case r != nil && r.State == api.ReplicaPromoted && r.Forced:
		// The promotion completed before the annotation was removed.
	case r == nil || r.State != api.ReplicaPromoting:
		refuse("no promotion is in progress; set spec.replica.enabled to false first")
	case api.ReplicaAttempt(text) != r.Attempt:
		refuse(fmt.Sprintf("its value must be status.replica.attempt, %s", r.Attempt))
	default:
		r.Forced = true
	}
}

// recordLoss adds to the missing transactions those that only the Cluster knows of: the ones from before its demotion,
// and the ones that another instance received.
func recordLoss(p *plan.Plan, executed gtid.Set) {
	r := p.Status.Replica
	known := p.ParseOrEmpty(r.SourceGTIDSet).Union(p.ParseOrEmpty(r.FinalGTIDSet))
	for _, name := range p.Status.InstanceNames {
		held := p.LastRecorded(name)
		if i := p.Instance(name); i.Running() {
			held = i.Report.MySQL.Held()
		}
		known = known.Union(held.Minus(p.Errant(name)))
	}
	if lost := known.Minus(executed); !lost.IsEmpty() {
		setMissing(r, lost)
	}
}

// describeLoss describes what the primary is known to lack.
func describeLoss(r *api.ReplicaStatus) string {
	text := "no transaction is known to be missing"
	if n := r.MissingTransactions; n != nil && *n > 0 {
		text = fmt.Sprintf("%d transactions are missing (%s)", *n, r.MissingGTIDSet)
	}
	if r.SourceCheckedAt == nil {
		return text + ", but the source was never read"
	}
	return text + ", and the source may have committed more since " + formatTime(r.SourceCheckedAt)
}
