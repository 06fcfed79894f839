package replicacluster

import (
	"cmp"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// Recover restores the state of a Cluster that has spec.replica and data but no status, before any instance is elected.
// Its source may have become the writer, so even with enabled false it needs a promotion. Demoting would not be safe:
// cancelling it makes the Cluster writable without a check. See wasWriter for when that promotion does not wait.
func Recover(p *plan.Plan) {
	t := p.Pending()
	if p.Status.Replica != nil || p.Status.CurrentPrimary != "" || p.Cluster.Spec.Replica == nil || t != nil && t.Kind == api.TransitionBootstrap {
		return
	}
	ours := func(v snapshot.Volume) bool { return v.Ours }
	if slices.ContainsFunc(p.Snapshot.Instances, func(i snapshot.Instance) bool { return slices.ContainsFunc(i.Volumes, ours) }) {
		enter(p, api.ReplicaFollowing)
	}
}

// Advance moves the state on, and records what the primary reports of the source. It runs after the primary rules, so
// that they all see the state that the instances act on.
func Advance(p *plan.Plan) {
	if t := p.Pending(); t != nil && t.Kind == api.TransitionBootstrap && t.Attempt == p.Snapshot.NewAttempt {
		p.Status.Replica = nil
		if p.Cluster.Spec.WantsReplica() {
			enter(p, api.ReplicaSeeding)
		}
	}
	wait := p.Status.DemotionWait
	p.Status.DemotionWait = nil
	switch r := p.Status.Replica; {
	case !p.Status.ReadOnly() && watched(p).Superseded:
		supersede(p)
	case !p.Status.ReadOnly():
		lowerAfterReset(p)
		if p.Cluster.Spec.WantsReplica() && p.Status.CurrentPrimary != "" && demotionBlocker(p) == "" && mayDemote(p, wait) {
			enter(p, api.ReplicaDemoting)
		}
	case r.State == api.ReplicaDemoting:
		demote(p)
	case r.State == api.ReplicaSeeding && p.Status.CurrentPrimary == "":
	default:
		follow(p)
	}
	if p.Status.Replica != nil {
		recordSeeding(p)
	}
}

// enter starts a state. Promoting and Demoting get a new attempt.
func enter(p *plan.Plan, state api.ReplicaState) {
	r := cmp.Or(p.Status.Replica, &api.ReplicaStatus{})
	r.State, r.Since, r.Attempt = state, new(p.Now()), ""
	if state == api.ReplicaPromoting || state == api.ReplicaDemoting {
		r.Attempt = api.ReplicaAttempt(p.Snapshot.NewAttempt)
	}
	if spec := p.Cluster.Spec.Replica; spec != nil && r.Source == "" {
		r.Source = spec.Source
	}
	p.Status.Replica = r
}

// demotionBlocker returns why a writable Cluster is not demoted although its spec asks for it, or "".
func demotionBlocker(p *plan.Plan) string {
	switch {
	case p.Cluster.Spec.ReplicaSource() == nil:
		return "spec.replica.source names no entry of spec.externalClusters"
	case p.Snapshot.SpecProblem != "":
		return "the spec is invalid: " + p.Snapshot.SpecProblem
	}
	return ""
}

// wantsPromotion reports whether the spec asks for writes. A missing spec.replica or source does not.
func wantsPromotion(p *plan.Plan) bool {
	return p.Cluster.Spec.ReplicaSource() != nil && !p.Cluster.Spec.WantsReplica()
}

// demote completes or cancels a demotion. Cancelling is safe, because the primary has not taken the handover lock yet.
func demote(p *plan.Plan) {
	r := p.Status.Replica
	switch done, cancelled := completed(p), wantsPromotion(p) && !r.Superseded; {
	case cancelled && r.PromotedGeneration == 0:
		p.Status.Replica = nil
	case cancelled:
		enter(p, api.ReplicaPromoted)
	case done != nil:
		p.Status.Replica = &api.ReplicaStatus{Handover: !r.Superseded, Superseded: r.Superseded, FinalGTIDSet: done.Executed.Position().String()}
		enter(p, api.ReplicaFollowing)
		p.Status.Replica.Source = cmp.Or(p.Status.Replica.Source, r.Source)
		p.Event(api.EventClusterDemoted, "the Cluster has stopped writes at %s, and follows %s", orEmpty(p.Status.Replica.FinalGTIDSet), p.Status.Replica.Source)
	}
}

// follow handles a Cluster that has its data and gets its transactions from the source.
func follow(p *plan.Plan) {
	r := p.Status.Replica
	switch {
	case r.State == api.ReplicaSeeding:
		enter(p, api.ReplicaFollowing)
	case r.State == api.ReplicaPromoting && p.Cluster.Spec.WantsReplica():
		enter(p, api.ReplicaFollowing)
		r.Forced = false
	}
	if r.State == api.ReplicaFollowing && wantsPromotion(p) {
		enter(p, api.ReplicaPromoting)
	}
	trackSource(p)
	recordLeftOut(p)
	r.Superseded = r.Superseded && !p.Cluster.Spec.WantsReplica()
	if r.State == api.ReplicaPromoting && wasWriter(p) {
		r.Forced = true
	}
	if done := completed(p); done != nil && r.State == api.ReplicaPromoting && wantsPromotion(p) {
		promote(p, done)
	}
}

// promote allows writes.
func promote(p *plan.Plan, done *protocol.MySQL) {
	r := p.Status.Replica
	recordSource(p, true)
	switch {
	case wasWriter(p):
		r.Forced = false
		p.Event(api.EventClusterPromoted, "the volumes show that the Cluster accepted writes until it lost its status, so it accepts them again")
	case r.Forced:
		recordLoss(p, done.Executed)
		p.Warn(api.EventPromotionForced, "the promotion was forced; %s; %s may still accept writes, so stop its clients", describeLoss(r), r.Source)
	default:
		p.Event(api.EventClusterPromoted, "the Cluster has all transactions of the read-only source %s, and accepts writes", r.Source)
	}
	enter(p, api.ReplicaPromoted)
	r.PromotedGTIDSet, r.PromotedGeneration = done.Executed.Position().String(), p.Status.CurrentPrimaryGeneration
	r.FinalGTIDSet, r.Handover, r.Superseded, r.LagSeconds = "", false, false, nil
}

// completed returns the server state with which the primary has completed the attempt in progress, or nil.
func completed(p *plan.Plan) *protocol.MySQL {
	f, attempt := following(p), p.Status.Replica.Attempt
	if f == nil || attempt == "" || f.Completed != attempt || !p.Primary().Report.MySQL.Closed() {
		return nil
	}
	return p.Primary().Report.MySQL
}

// following returns what the current primary reports of the source in this generation. It is nil during a transition.
func following(p *plan.Plan) *protocol.Following {
	i := p.Primary()
	if p.Pending() != nil || !i.Running() || i.Report.Role.Generation != p.Status.CurrentPrimaryGeneration {
		return nil
	}
	return i.Report.Following
}

// lowerAfterReset forgets the promoted transactions that a writable primary no longer has, as after a reset of its
// binary log. Otherwise no instance could be elected again.
func lowerAfterReset(p *plan.Plan) {
	if p.Status.Replica != nil && p.Pending() == nil && p.PrimaryWritable() {
		p.LowerFloor(p.Primary().Report.MySQL.Executed)
	}
}

func orEmpty(set string) string { return cmp.Or(set, "the empty GTID set") }
