package semisync

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func newCondition(is metav1.ConditionStatus, reason, format string, args ...any) metav1.Condition {
	return metav1.Condition{Type: api.ConditionSemiSyncReady, Status: is, Reason: reason, Message: fmt.Sprintf(format, args...)}
}

// offCondition is the condition of a Cluster without semi-sync.
func offCondition(c *api.Cluster, primary *protocol.Report) metav1.Condition {
	switch {
	case c.DefaultsToSemiSync():
		return newCondition(metav1.ConditionFalse, api.ReasonConfigurationNotApplied, "commits do not wait for a replica, so a failover can "+
			"lose writes: the instance managers are too old for the default semi-sync; run kubectl cnmsql restart %s", c.Name)
	case primary != nil && primary.MySQL.SemiSync.SourceEnabled:
		return newCondition(metav1.ConditionFalse, api.ReasonConfigurationNotApplied,
			"semi-sync is disabled in the spec but still enabled on the primary")
	}
	return newCondition(metav1.ConditionTrue, api.ReasonSemiSyncNotConfigured, "semi-synchronous replication is not enabled")
}

// condition compares the spec with what the running servers report, and returns the first difference.
func (f Facts) condition(primary *protocol.Report, ackers []string, want int) metav1.Condition {
	c := f.Cluster
	if c.Status.CurrentPrimary == "" {
		return newCondition(metav1.ConditionUnknown, api.ReasonNoPrimary, "there is no primary yet")
	}
	if c.Hibernated() {
		return newCondition(metav1.ConditionTrue, api.ReasonHibernated, "the Cluster is hibernated; there are no commits to acknowledge")
	}
	if f.stoppedWrites() {
		return readOnlyCondition(api.ReasonDemoting)
	}
	if primary == nil && hibernationReason(&c.Status) == api.ReasonWaking {
		return newCondition(metav1.ConditionUnknown, api.ReasonWaking, "the Cluster is waking; %s has not started yet", c.Status.CurrentPrimary)
	}
	if primary == nil {
		return newCondition(metav1.ConditionUnknown, api.ReasonPrimaryUnreachable, "the primary %s is unreachable or does not report the primary role", c.Status.CurrentPrimary)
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

// primaryCondition is the condition while the primary is reachable.
func (f Facts) primaryCondition(primary *protocol.Report, ackers []string, want int) metav1.Condition {
	c, s := f.Cluster, primary.MySQL.SemiSync
	switch {
	case s.SourceMissing:
		return newCondition(metav1.ConditionFalse, api.ReasonSemiSyncOff, "the semi-sync plugin is not loaded on %s; to load it, "+
			"run kubectl cnmsql restart %s", primary.Instance, c.Name)
	case want == 0:
		return newCondition(metav1.ConditionFalse, api.ReasonSemiSyncOff, "%s commits alone until a replica has caught up; "+
			"replicas that can acknowledge: %s", primary.Instance, listOrNone(f.staying()))
	case !s.SourceEnabled && !c.Status.AcksBegan():
		return newCondition(metav1.ConditionFalse, api.ReasonSemiSyncOff, "%s commits without acknowledgements until enough "+
			"replicas are ready; replicas that can acknowledge: %s", primary.Instance, listOrNone(ackers))
	case !s.SourceEnabled:
		return newCondition(metav1.ConditionFalse, api.ReasonSemiSyncOff, "semi-sync is switched off on %s, so commits are not acknowledged", primary.Instance)
	case primary.Lapse != nil && s.TimeoutMillis >= api.LongestSemiSyncTimeout:
		return newCondition(metav1.ConditionFalse, api.ReasonSemiSyncOff, "%s confirmed commits without an acknowledgement, as "+
			"MariaDB does after KILL QUERY; no replica is known to have them yet (%d of %d acknowledge)", primary.Instance, len(ackers), want)
	case !s.SourceActive:
		return newCondition(metav1.ConditionFalse, api.ReasonSemiSyncOff, "%s fell back to asynchronous replication and commits "+
			"without acknowledgements until enough replicas catch up (%d of %d acknowledge)",
			primary.Instance, len(ackers), want)
	case s.WaitFor != want && !primary.AcksMissing():
		return newCondition(metav1.ConditionFalse, api.ReasonConfigurationNotApplied, "%s waits for %s instead of %d", primary.Instance, api.Acknowledgements(s.WaitFor), want)
	case len(s.Outsiders) > 0 && !primary.AcksMissing():
		return newCondition(metav1.ConditionFalse, api.ReasonOutsidersAcknowledge, "external replicas also acknowledge commits: %s; "+
			"if the primary fails, %s. On those replicas, set rpl_semi_sync_replica_enabled to OFF and restart the "+
			"receiver (I/O) thread",
			strings.Join(s.Outsiders, ", "), f.externalAckersEffect())
	case len(ackers) < s.WaitFor:
		return newCondition(metav1.ConditionFalse, api.ReasonSemiSyncStalled, "commits are blocked waiting for %s; replicas that can acknowledge: %s", api.Acknowledgements(s.WaitFor), listOrNone(ackers))
	case primary.AcksMissing():
		return newCondition(metav1.ConditionFalse, api.ReasonSemiSyncStalled, "commits are blocked waiting for %s, and none is "+
			"arriving; replicas that should acknowledge: %s", api.Acknowledgements(s.WaitFor), listOrNone(ackers))
	}
	return f.workingCondition(ackers, want)
}

// workingCondition is the condition while commits get the acknowledgements that they wait for.
func (f Facts) workingCondition(ackers []string, want int) metav1.Condition {
	c := f.Cluster
	switch {
	case want < int(c.SyncReplicas()) && len(ackers) > want:
		return newCondition(metav1.ConditionFalse, api.ReasonSemiSyncLowered, "each commit waits for %s instead of %d until more of "+
			"%s have caught up; dataDurability is %s",
			api.Acknowledgements(want), c.SyncReplicas(), strings.Join(ackers, ", "), c.Spec.MySQL.SemiSync.DataDurability)
	case want < int(c.SyncReplicas()):
		return newCondition(metav1.ConditionFalse, api.ReasonSemiSyncLowered, "each commit waits for %s instead of %d, because only "+
			"%s can acknowledge; dataDurability is %s",
			api.Acknowledgements(want), c.SyncReplicas(), strings.Join(ackers, ", "), c.Spec.MySQL.SemiSync.DataDurability)
	}
	if nonAckers := f.nonAckers(); len(nonAckers) > 0 {
		return newCondition(metav1.ConditionFalse, api.ReasonConfigurationNotApplied, "replica-side semi-sync is off on %s", strings.Join(nonAckers, ", "))
	}
	if lost := f.lostRelayLogs(); len(lost) > 0 {
		return newCondition(metav1.ConditionFalse, api.ReasonRelayLogLost, "%s may have lost acknowledged commits from the relay log; the primary "+
			"still has them. A failover counts such a replica as unreachable until it has caught up or is re-cloned", strings.Join(lost, ", "))
	}
	detail := ""
	if slices.ContainsFunc(ackers, func(name string) bool { return f.Reports[name].MySQL.SemiSync.RelayLogUnsynced }) {
		detail = "; replicas acknowledge before they flush the relay log to disk"
	}
	if down := f.unaccounted(); want > int(c.SyncReplicas()) && len(down) > 0 {
		detail = ", so that a failover does not need " + strings.Join(down, ", ") + detail
	}
	return newCondition(metav1.ConditionTrue, api.ReasonHealthy, "every commit waits for %s%s", api.Acknowledgements(want), detail)
}

// lostRelayLogs returns the replicas that may have acknowledged commits which they no longer have.
func (f Facts) lostRelayLogs() []string {
	var names []string
	for name, report := range f.Reports {
		if name != f.Cluster.Status.CurrentPrimary && report.MySQL.RelayLogLost && !f.Cluster.Status.Excluded(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// externalAckersEffect describes the effect of external replicas' acknowledgements on a failover.
func (f Facts) externalAckersEffect() string {
	if f.Cluster.AcceptsLoss() {
		return "commits that no instance has received are lost"
	}
	return "the failover is blocked"
}

// listOrNone lists instances for a message.
func listOrNone(names []string) string {
	if len(names) == 0 {
		return "none"
	}
	return strings.Join(names, ", ")
}

// nonAckers returns the replicas that replicate from the primary without acknowledging.
func (f Facts) nonAckers() []string {
	var names []string
	for name, report := range f.Reports {
		if f.attached(name) && !report.MySQL.SemiSync.ReplicaEnabled && !f.Cluster.Spec.NeverPromotes(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
