package decide

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/text/shortlist"
)

// flaw is a problem that degrades a Cluster which is otherwise healthy. The Cluster stays Ready, because it serves its
// clients. The zero value is no problem.
type flaw struct{ reason, message string }

// explainFlaws adds a note for each flaw, and returns the most serious one.
func explainFlaws(p *plan.Plan) flaw {
	var worst flaw
	for _, f := range []flaw{{api.ReasonUnloggedChanges, unloggedChanges(p)}, {api.ReasonReplicasStale, staleReads(p)}} {
		if f.message == "" {
			continue
		}
		p.AddNote(f.message)
		if worst.message == "" {
			worst = f
		}
	}
	return worst
}

// setDegraded sets the condition Degraded.
func setDegraded(p *plan.Plan, f flaw) {
	phase := p.Status.Phase
	degraded := phase == api.PhaseDegraded || phase == api.PhaseBlocked || phase == api.PhaseFailingOver
	if degraded || f.message == "" {
		p.SetCondition(api.ConditionDegraded, degraded, p.Outcome.Reason, ifSo(degraded, p.Status.PhaseReason, "the Cluster is not degraded"))
		return
	}
	if was := meta.FindStatusCondition(p.Cluster.Status.Conditions, api.ConditionDegraded); was == nil || was.Reason != f.reason {
		p.Warn(f.reason, "%s", f.message)
	}
	p.SetCondition(api.ConditionDegraded, true, f.reason, f.message)
}

// staleReads names the replicas that serve reads if all of them are stale, and otherwise returns "".
func staleReads(p *plan.Plan) string {
	if len(p.Status.StaleReplicas) == 0 {
		return ""
	}
	serving := p.Names(func(i *snapshot.Instance) bool {
		return i.Pod != nil && i.Pod.Routable && i.Pod.Role == api.RoleReplica
	})
	current := func(name string) bool { return !slices.Contains(p.Status.StaleReplicas, name) }
	if len(serving) == 0 || slices.ContainsFunc(serving, current) {
		return ""
	}
	return fmt.Sprintf("every replica that serves reads fell more than %s behind the primary (%s), so reads from replicas return old rows; "+
		"kubectl cnmsql status %s shows the cause", health.StaleLag, shortlist.Of(serving), p.Cluster.Name)
}
