package durability

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// RecordMayLapse keeps status.autoReinit.mayLapse, which outlives a semi-sync timeout that the spec has dropped. Elections
// need it with or without automatic re-clones, so it runs after they have written their part of that field.
func RecordMayLapse(p *plan.Plan) {
	switch is := p.Status.CurrentPrimary != "" && mayLapse(p.View); {
	case p.Status.AutoReinit != nil:
		p.Status.AutoReinit.MayLapse = is
	case is:
		p.Status.AutoReinit = &api.AutoReinitStatus{MayLapse: true}
	}
}

func mayLapse(view *plan.View) bool {
	c := view.Cluster
	if !c.SemiSyncEnabled() {
		return false
	}
	// Automatic re-clones discard data, so they start by assuming that an earlier spec had a timeout.
	reclonesBegin := c.Status.AutoReinit == nil && view.Status.AutoReinit != nil
	return limitsWait(c.Spec.MySQL.SemiSync.TimeoutMillis) || (mayHaveLapsed(view) || reclonesBegin) && !timeoutDisproved(view)
}

// timeoutDisproved needs a report from a manager that has read the present spec. The manager enforces the timeout that
// it knows, and a partitioned one's last report can be older than the timeout's change. A replica must also hold what
// the primary has committed, because the operator may have missed a lapse under the earlier spec.
func timeoutDisproved(view *plan.View) bool {
	if !view.PrimaryWritable() {
		return false
	}
	r := view.Primary().Report
	replicated := view.Names(func(i *snapshot.Instance) bool {
		return i.Name != view.Status.CurrentPrimary && i.Running() && !view.Status.Excluded(i.Name) && i.Report.MySQL.Held().Contains(r.MySQL.Executed)
	})
	s := r.MySQL.SemiSync
	return len(replicated) > 0 && r.Server.ConfigGeneration >= view.Cluster.Generation && s.SourceActive && s.TimeoutMillis >= api.LongestSemiSyncTimeout
}

// Lossless reports whether a transition that starts now is certain to keep every confirmed commit. risk is its election's.
// A former primary is truncated, rewound or re-cloned automatically only across such transitions, so any Doubt counts,
// even with a Proof.
func Lossless(view *plan.View, t *api.PrimaryTransition, risk plan.Risk) bool {
	elected := t.From != "" && t.To != "" && t.Cause != api.CauseAcceptedLoss
	return t.Kind == api.TransitionSwitchover || elected && risk == plan.Risk{} && !doubt(view).Exists() && !inheritsLoss(view)
}

// inheritsLoss reports whether an election replaces a failover that may have given up commits. Their holders may be marked
// as diverged by now, so that this election does not count them.
func inheritsLoss(view *plan.View) bool {
	stored := &view.Cluster.Status
	t := stored.PendingTransition()
	return t != nil && t.Kind == api.TransitionFailover && t.To != "" && !t.Lossless && len(stored.DivergedInstances) > 0
}

// KeptCommits reports whether the primary has every confirmed commit of the earlier primary in this record. The stored
// transition covers the previous generation. Those of earlier ones are in what the previous primary was promoted with.
func KeptCommits(view *plan.View, earlier *api.AutoReinitStatus) bool {
	st := &view.Cluster.Status
	t := st.PrimaryTransition
	if t == nil || !t.Lossless || t.To != st.CurrentPrimary || t.Generation != st.CurrentPrimaryGeneration || t.Generation != earlier.Generation+1 {
		return false
	}
	if earlier.MayLapse && t.Kind != api.TransitionSwitchover {
		return false
	}
	before, errBefore := view.Snapshot.Timeline.Parse(earlier.PromotionGTIDExecuted)
	now, errNow := view.Snapshot.Timeline.Parse(st.PromotionGTIDExecuted)
	return errBefore == nil && errNow == nil && now.Contains(before)
}
