package replicacluster

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/protocol"
)

// watched returns what the writable primary reports of the source.
func watched(p *plan.Plan) protocol.Writer {
	if !wantsPromotion(p) || p.Pending() != nil || !p.PrimaryWritable() || p.Primary().Report.Writer == nil {
		return protocol.Writer{}
	}
	return *p.Primary().Report.Writer
}

// supersede demotes a Cluster whose source was promoted by force in its place. Its spec still asks for writes, so it then
// waits for a promotion, with the usual checks.
func supersede(p *plan.Plan) {
	enter(p, api.ReplicaDemoting)
	p.Status.Replica.Superseded = true
	p.Warn(api.EventTwoWriters, "%s was promoted by force and accepts writes, so this Cluster stops its own", p.Cluster.Spec.Replica.Source)
}

// judgeWriter warns of a second writer. The Cluster itself is healthy, so it keeps its phase. A warning of commits
// outlasts the source and the primary that saw them.
func judgeWriter(p *plan.Plan) verdict {
	conflict, stored := watched(p).Conflict, p.FailedCondition(api.ConditionReplicaReady)
	switch {
	case stored != nil && stored.Reason == api.ReasonSourceCommitted && wantsPromotion(p):
		return verdict{reason: stored.Reason, message: stored.Message}
	case conflict.Reason != "" && (stored == nil || stored.Reason != string(conflict.Reason)):
		p.Warn(api.EventTwoWriters, "%s", conflict.Message)
	}
	return verdict{reason: string(conflict.Reason), message: conflict.Message}
}

// wasWriter reports whether the Cluster is read-only only because it lost its status. Every volume must have recorded that
// it accepted writes, because an instance can miss a demotion. The volumes of an earlier Cluster may be old copies, so
// they count only if the source is no Cluster that could have taken over since.
func wasWriter(p *plan.Plan) bool {
	r, trusted := p.Status.Replica, false
	if r.Handover || r.Superseded || r.FinalGTIDSet != "" || !sourceNotInCharge(following(p)) {
		return false
	}
	for _, name := range p.Status.InstanceNames {
		report := p.InstanceOrEmpty(name).Report
		if report == nil || report.Writer == nil || report.Writer.Source != r.Source {
			return false
		}
		trusted = trusted || report.Writer.External || report.Writer.ClusterUID == string(p.Cluster.UID)
	}
	return trusted
}

// sourceNotInCharge reports whether the primary has tried to read the source, and has found no sign that it took over. A
// standby is unreachable, and so is a server that was switched off.
func sourceNotInCharge(f *protocol.Following) bool {
	has := func(reason protocol.SourceReason) bool {
		return slices.ContainsFunc(f.Problems, func(s protocol.SourceProblem) bool { return s.Reason == reason })
	}
	switch {
	case f == nil:
		return false
	case f.Source == nil:
		return f.Completed != "" || has(api.ReasonSourceUnreachable)
	case f.Source.Archive:
		return true
	}
	// A server that was made the writer again has the Cluster's transactions.
	return !f.Source.Managed && (f.Source.ReadOnly || f.Completed != "" || has(api.ReasonSourceDiverged))
}
