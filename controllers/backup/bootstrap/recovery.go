package bootstrap

import (
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

const fieldRecovery = "spec.bootstrap.recovery"

// Recovering reports whether bootstrap.recovery or recoverIfExists still applies.
func Recovering(c *api.Cluster) bool { return c.MayRecover() && !c.Established() }

func recoverySource(c *api.Cluster) *Source {
	r := c.Recovery()
	if r == nil {
		return ownSource(c)
	}
	from := api.BackupReference{Backup: r.Backup, Source: r.Source, ArchiveID: r.ArchiveID, BackupID: r.BackupID}
	return &Source{BackupReference: from, Field: fieldRecovery, cluster: c, begin: beginRecovery, checkMethod: checkPhysical}
}

func beginRecovery(c *api.Cluster) (protocol.Recovery, error) {
	target, err := recoveryTarget(c.Recovery())
	if err != nil {
		return protocol.Recovery{}, protocol.Failf(protocol.CauseInvalidTarget, "%s.recoveryTarget: %s", fieldRecovery, err)
	}
	return protocol.Recovery{Target: target}, nil
}

func recoveryTarget(r *api.RecoveryConfiguration) (protocol.Target, error) {
	t := r.RecoveryTarget
	if t == nil {
		t = &api.RecoveryTarget{TargetImmediate: r.Backup != nil || r.BackupID != ""}
	}
	return protocol.TargetText{Time: t.TargetTime, GTID: t.TargetGTID, BeforeGTID: t.TargetBeforeGTID, Immediate: t.TargetImmediate}.Parse()
}

func checkPhysical(b *api.Backup) error {
	if b.IsLogical() {
		return protocol.Failf(protocol.CauseLogicalBackup,
			"%s.backup: Backup %s is a logical backup, which is no base of a recovery; name it in %s.backup instead", fieldRecovery, b.Name, fieldImport)
	}
	return nil
}

// RecordRecovery copies the outcome of a recovery to the status. It does not change once the Cluster is established.
func (p Progress) RecordRecovery(next *api.ClusterStatus) {
	if next.Recovery != nil && p.Cluster.Established() {
		return
	}
	for _, instance := range p.Cluster.Status.InstanceNames {
		// The outcome of a replica cluster's dump names no backup.
		if report := p.Reports[instance]; report != nil && report.Recovered != nil && report.Recovered.BackupID != "" {
			r := report.Recovered
			next.Recovery = &api.RecoveryStatus{ArchiveID: r.ArchiveID, BackupID: r.BackupID, EndGTID: r.End.String(), Warning: r.Warning, Automatic: r.Automatic}
			if !r.EndTime.IsZero() {
				next.Recovery.EndTime = new(metav1.NewMicroTime(r.EndTime.Truncate(time.Microsecond)))
			}
			return
		}
	}
}

// Recovered is the condition Recovered; nil if the Cluster has none.
func (p Progress) Recovered(next *api.ClusterStatus) *metav1.Condition {
	if r := next.Recovery; r != nil {
		message := fmt.Sprintf("recovered from backup %s of archive %s", r.BackupID, r.ArchiveID)
		if r.EndTime != nil {
			message += " to " + r.EndTime.UTC().Format(time.RFC3339Nano)
		}
		if r.Warning != "" {
			message += ". " + r.Warning
		}
		return condition(metav1.ConditionTrue, p.recoveryReason(), message)
	}
	if !Recovering(p.Cluster) {
		return p.initialized()
	}
	return p.unfinished("recovery", protocol.StepRestoring, protocol.StepReplaying)
}

// recoveryReason keeps the reported reason once no instance reports the outcome, as after a re-clone.
func (p Progress) recoveryReason() string {
	before := meta.FindStatusCondition(p.Cluster.Status.Conditions, api.ConditionRecovered)
	if before != nil && before.Reason == api.ReasonRecoveryIncomplete {
		return api.ReasonRecoveryIncomplete
	}
	for _, report := range p.Reports {
		if report != nil && report.Recovered != nil && report.Recovered.Incomplete {
			return api.ReasonRecoveryIncomplete
		}
	}
	return api.ReasonRecoveryCompleted
}

// RecoveryWarning returns the warning of a recovery when it first reaches the status, and "" otherwise.
func (p Progress) RecoveryWarning(next *api.ClusterStatus) string {
	if next.Recovery != nil && p.Cluster.Status.Recovery == nil {
		return next.Recovery.Warning
	}
	return ""
}
