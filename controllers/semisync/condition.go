package semisync

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

func say(is metav1.ConditionStatus, reason, format string, args ...any) metav1.Condition {
	return metav1.Condition{Type: api.ConditionSemiSyncReady, Status: is, Reason: reason, Message: fmt.Sprintf(format, args...)}
}

// offCondition is for a Cluster that does not ask for semi-sync.
func offCondition(primary *protocol.Report) metav1.Condition {
	if primary != nil && primary.MySQL.SemiSync.SourceEnabled {
		return say(metav1.ConditionFalse, api.ReasonConfigurationNotApplied,
			"semi-synchronous replication is not asked for, and the primary's server still has it on")
	}
	return say(metav1.ConditionTrue, api.ReasonSemiSyncNotConfigured, "semi-synchronous replication is not asked for")
}

// condition compares what is configured with what the running servers say; the first difference speaks.
func (f Facts) condition(primary *protocol.Report, ackers []string, want int) metav1.Condition {
	c := f.Cluster
	if c.Status.CurrentPrimary == "" {
		return say(metav1.ConditionUnknown, api.ReasonNoPrimary, "there is no primary yet")
	}
	if c.Hibernated() {
		return say(metav1.ConditionTrue, api.ReasonHibernated, "the Cluster is hibernated; there are no commits to acknowledge")
	}
	if primary == nil && hibernationReason(&c.Status) == api.ReasonWaking {
		return say(metav1.ConditionUnknown, api.ReasonWaking, "the Cluster is waking; %s has not started yet", c.Status.CurrentPrimary)
	}
	if primary == nil {
		return say(metav1.ConditionUnknown, api.ReasonPrimaryUnreachable, "%s does not answer as the primary", c.Status.CurrentPrimary)
	}
	return f.primaryCondition(primary, ackers, want)
}

// hibernationReason is the reason of the condition Hibernated, or empty without one.
func hibernationReason(s *api.ClusterStatus) string {
	if c := meta.FindStatusCondition(s.Conditions, api.ConditionHibernated); c != nil {
		return c.Reason
	}
	return ""
}

// primaryCondition is the condition while the primary answers.
func (f Facts) primaryCondition(primary *protocol.Report, ackers []string, want int) metav1.Condition {
	c, s := f.Cluster, primary.MySQL.SemiSync
	switch {
	case s.SourceMissing:
		return say(metav1.ConditionFalse, api.ReasonSemiSyncOff, "the server of %s has no plugin for it until it starts anew: kubectl cnmsql restart %s", primary.Instance, c.Name)
	case !s.SourceEnabled && !c.Status.AcksBegan():
		return say(metav1.ConditionFalse, api.ReasonSemiSyncOff, "%s goes on without acknowledgements until replicas can give them; who can: %s", primary.Instance, nobodyOr(ackers))
	case !s.SourceEnabled:
		return say(metav1.ConditionFalse, api.ReasonSemiSyncOff, "%s has it switched off: commits are not acknowledged", primary.Instance)
	case !s.SourceActive:
		return say(metav1.ConditionFalse, api.ReasonSemiSyncOff, "clients of %s were answered without acknowledgements, and may still be until enough replicas hold everything again (%d of %d acknowledge)",
			primary.Instance, len(ackers), want)
	case s.WaitFor != want && !primary.AcksMissing():
		return say(metav1.ConditionFalse, api.ReasonConfigurationNotApplied, "%s waits for %s, not for %d", primary.Instance, api.Acknowledgements(s.WaitFor), want)
	case len(s.Outsiders) > 0 && !primary.AcksMissing():
		return say(metav1.ConditionFalse, api.ReasonOutsidersAcknowledge, "servers that are no instances acknowledge commits, too: %s; %s should the primary fail: set rpl_semi_sync_replica_enabled to OFF there, and start its receiver anew",
			strings.Join(s.Outsiders, ", "), f.outsidersCost())
	case len(ackers) < s.WaitFor:
		return say(metav1.ConditionFalse, api.ReasonSemiSyncStalled, "commits wait for %s, and who can give one: %s", api.Acknowledgements(s.WaitFor), nobodyOr(ackers))
	case primary.AcksMissing():
		return say(metav1.ConditionFalse, api.ReasonSemiSyncStalled, "commits wait for %s, and none comes, although these should give one: %s", api.Acknowledgements(s.WaitFor), nobodyOr(ackers))
	}
	return f.workingCondition(ackers, want)
}

// workingCondition is the condition while commits get the acknowledgements that they wait for.
func (f Facts) workingCondition(ackers []string, want int) metav1.Condition {
	c := f.Cluster
	switch {
	case want < int(c.Spec.MinSyncReplicas) && len(ackers) > want:
		return say(metav1.ConditionFalse, api.ReasonSemiSyncLowered, "each commit waits for %s and not for %d, until more of %s have received what was committed while they were away; dataDurability is %s",
			api.Acknowledgements(want), c.Spec.MinSyncReplicas, strings.Join(ackers, ", "), c.Spec.MySQL.SemiSync.DataDurability)
	case want < int(c.Spec.MinSyncReplicas):
		return say(metav1.ConditionFalse, api.ReasonSemiSyncLowered, "each commit waits for %s and not for %d, since only %s can give one; dataDurability is %s",
			api.Acknowledgements(want), c.Spec.MinSyncReplicas, strings.Join(ackers, ", "), c.Spec.MySQL.SemiSync.DataDurability)
	}
	if deaf := f.deaf(); len(deaf) > 0 {
		return say(metav1.ConditionFalse, api.ReasonConfigurationNotApplied, "the replica side is off on %s", strings.Join(deaf, ", "))
	}
	return say(metav1.ConditionTrue, api.ReasonHealthy, "every commit waits for %s", api.Acknowledgements(want))
}

// outsidersCost is what comes of their acknowledgements in a failover.
func (f Facts) outsidersCost() string {
	if f.lowers() {
		return "what no replica has received yet would be lost"
	}
	return "with required durability nobody could be promoted"
}

// nobodyOr lists instances.
func nobodyOr(names []string) string {
	if len(names) == 0 {
		return "nobody"
	}
	return strings.Join(names, ", ")
}

// deaf are the replicas that follow the primary without acknowledging.
func (f Facts) deaf() []string {
	var names []string
	for name, report := range f.Reports {
		if f.attached(name) && !report.MySQL.SemiSync.ReplicaEnabled {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
