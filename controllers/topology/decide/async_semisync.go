package decide

import (
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
)

// blockedWrites is why commits on the writable primary do not complete, with a condition's reason; empty when they do.
func blockedWrites(p *plan.Plan) (reason, text string) {
	i := p.Primary()
	if !i.Writable(p.Status.CurrentPrimaryGeneration) || i.StorageProblem() != "" {
		return "", ""
	}
	if i.RefusesClients() && !i.Pod.Ready {
		return api.ReasonSemiSyncStalled, fmt.Sprintf("%s refuses clients until enough semi-sync replicas hold its last transactions (%d needed)",
			i.Name, i.Report.MySQL.SemiSync.WaitFor)
	}
	if i.Report.CommitsWait() {
		return api.ReasonCommitsWait, "commits on " + i.Name + " do not complete, and none waits for an acknowledgement " +
			"(check kubectl cnmsql status for a large transaction, SHOW PROCESSLIST for a lock, and the disk; after a full volume mysqld retries once a minute)"
	}
	// The replicas of a new primary need a moment to connect, so their number alone is no proof.
	s, c := i.Report.MySQL.SemiSync, meta.FindStatusCondition(p.Status.Conditions, api.ConditionSemiSyncReady)
	confirmed := !s.CanAcknowledge() && c != nil && c.Reason == api.ReasonSemiSyncStalled
	if !confirmed && !i.Report.AcksMissing() {
		return "", ""
	}
	text = fmt.Sprintf("each commit on %s waits for %s (connected semi-sync replicas: %d)", i.Name, api.Acknowledgements(s.WaitFor), s.Clients)
	if p.Cluster.Spec.Flavor == api.FlavorMariaDB {
		text += ", and new connections may get error 1203"
	}
	if s.CanAcknowledge() {
		text += "; if a large transaction is the cause, kubectl cnmsql status names it"
	}
	return api.ReasonSemiSyncStalled, text
}

// neededToAcknowledge returns why commits would block without an instance; empty if they would not.
func neededToAcknowledge(p *plan.Plan, name string) string {
	if !health.Following(p.View, p.Instance(name)) || p.Cluster.Spec.NeverPromotes(name) {
		return ""
	}
	others := 0
	for n := range p.Snapshot.Instances {
		if i := &p.Snapshot.Instances[n]; i.Name != name && health.Following(p.View, i) && !p.Cluster.Spec.NeverPromotes(i.Name) {
			others++
		}
	}
	need := durability.MinAckers(p.Cluster)
	if others >= need {
		return ""
	}
	return fmt.Sprintf("commits wait for %s, and only %d other replicas are available, so commits would block without it: first %s", api.Acknowledgements(need), others, health.AckRemedy(p.Cluster))
}
