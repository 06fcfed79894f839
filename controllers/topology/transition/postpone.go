package transition

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/plan"
)

// A status write waits in three cases, and never if it changes which instances have diverged:
//
//   - It would delay this Cluster's promotion. YieldToPromotion decides that as part of the rules.
//   - It would end a transition before the labels have moved. See YieldToLabels.
//   - It would delay the failovers of other Clusters. The caller knows of the others, and calls YieldToOthers.
//
// FreeLease also ends a pass before its commit. The release starts the next pass at once.

// The codes of the rules that follow a promotion.
const (
	CodeOpening = "PrimaryOpening"
	CodeHealthy = "PrimaryHealthy"
)

// OpeningQuietPeriod is how long the status omits the steps by which a primary becomes writable. Each step would add a
// status write, at a time when status writes delay clients.
const OpeningQuietPeriod = 3 * time.Second

// A pass waits for the target to record its promotion until claimPeriod after the transition began, and then for openPeriod
// until it is writable.
const (
	claimPeriod = 5 * time.Second
	openPeriod  = 2 * time.Second
)

// YieldToPromotion ends a pass before its commit while a promotion is about to finish. On a slow API server, each status
// write would make the target's own write conflict, or delay the pass that routes clients to it.
func YieldToPromotion(p *plan.Plan) {
	stored := &p.Cluster.Status
	t := stored.PrimaryTransition
	if t == nil || t.From == "" || !aboutToServe(p, t) || changesDiverged(stored, p.Status) {
		return
	}
	var left time.Duration
	switch next := p.Status.PrimaryTransition; {
	case stored.PendingTransition() != nil && next != nil && next.Attempt == t.Attempt:
		left = claimPeriod - p.Snapshot.Now.Sub(t.StartedAt.Time).Abs()
	case stored.PendingTransition() == nil && next == nil && stored.CurrentPrimaryTimestamp != nil:
		left = openPeriod - p.Snapshot.Now.Sub(stored.CurrentPrimaryTimestamp.Time).Abs()
	}
	if left > 0 {
		p.Decision.FirstOnly = true
		p.Recheck(left)
	}
}

// aboutToServe reports whether the target needs nothing more from the operator, and has nothing left to apply.
func aboutToServe(p *plan.Plan, t *api.PrimaryTransition) bool {
	from, to := p.InstanceOrEmpty(t.From), p.Instance(t.To)
	return to.Running() && !to.Report.Leads() && !to.RefusesPromotion(t) && !p.Fenced(t.To) && to.Report.MySQL.Unapplied().IsEmpty() &&
		p.Snapshot.Lease.HeldBy(t.To) && (p.Snapshot.Pin != nil || from.Pod == nil || from.Pod.Role != api.RolePrimary)
}

// YieldToLabels ends a pass before its commit if that would remove a completed transition while the labels still wait
// for the pin. The former primary refuses clients only while the status has the transition.
func YieldToLabels(p *plan.Plan) {
	if stored := &p.Cluster.Status; stored.PrimaryTransition != nil && !changesDiverged(stored, p.Status) {
		p.Decision.FirstOnly = true
	}
}

// YieldToOthers ends a pass before its commit, for the failovers of other Clusters. Urgency.MayWait must allow that.
func YieldToOthers(d *plan.Decision) { d.FirstOnly = true }

func changesDiverged(stored, next *api.ClusterStatus) bool {
	return !slices.Equal(stored.DivergedInstances, next.DivergedInstances)
}

// Urgency is how a decision competes with those of other Clusters.
type Urgency struct {
	// MayWait is true if the status write may wait while many Clusters fail over. It does not apply to a group.
	MayWait bool
	// AwaitsPrimary is true if a failover is still in progress once the decision has been carried out.
	AwaitsPrimary bool
	// Completes is true if the decision completes a failover, and Routes if it also points the Services to the new primary.
	Completes, Routes bool
}

// UrgencyOf judges a decision that was made from the Cluster read.
func UrgencyOf(read *api.Cluster, d *plan.Decision) Urgency {
	t, completes := d.Status.PendingTransition(), completesFailover(read, d)
	return Urgency{
		MayWait:       canWait(read, d),
		AwaitsPrimary: t != nil && t.Kind == api.TransitionFailover || completes && d.Code == CodeOpening,
		Completes:     completes,
		Routes:        completes && len(d.First) > 0 && d.Code != CodeOpening,
	}
}

func completesFailover(read *api.Cluster, d *plan.Decision) bool {
	t := read.Status.PrimaryTransition
	return d.Promoted != nil && t != nil && t.Kind == api.TransitionFailover && read.Status.PendingTransition() == nil
}

// stillPromoting reports whether a decision keeps waiting for the elected instance, and has found no obstacle.
func stillPromoting(read *api.Cluster, d *plan.Decision) bool {
	t, ready := read.Status.PendingTransition(), meta.FindStatusCondition(d.Status.Conditions, api.ConditionReady)
	return t != nil && t.Kind == api.TransitionFailover && t.To != "" && equality.Semantic.DeepEqual(t, d.Status.PrimaryTransition) &&
		ready != nil && ready.Reason == api.ReasonFailingOver
}

// canWait reports whether a commit only describes a failover: no action needs it, and it changes no replica's duties.
func canWait(read *api.Cluster, d *plan.Decision) bool {
	finished := completesFailover(read, d) && d.Code == CodeHealthy && d.Status.PrimaryTransition == nil
	urgent := func(a plan.Action) bool {
		cleansUp := finished && a.Kind == plan.DeletePod && a.Instance == read.Status.PrimaryTransition.From
		return a.Kind != plan.RecordFailover && !cleansUp
	}
	return (finished || stillPromoting(read, d)) &&
		!slices.ContainsFunc(d.Actions, urgent) &&
		!changesDiverged(&read.Status, &d.Status) && !durability.RecordsShutdown(&d.Status) &&
		equality.Semantic.DeepEqual(read.Status.NeverPromote, d.Status.NeverPromote)
}
