package archive

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

const fieldRecovery = "spec.bootstrap.recovery"

// request is a recovery whose store is not resolved yet. field is where the user configured that store, if anywhere.
type request struct {
	protocol.Recovery
	source api.Store
	field  string
}

// recoveryRequest translates bootstrap.recovery. named is the Backup that it names; nil if that does not exist.
func recoveryRequest(c *api.Cluster, named *api.Backup) (request, error) {
	r := c.Recovery()
	target, err := recoveryTarget(r)
	if err != nil {
		return request{}, protocol.Failf(protocol.CauseInvalidTarget, "%s.recoveryTarget: %s", fieldRecovery, err)
	}
	q := request{Recovery: protocol.Recovery{Target: target, Generation: c.Generation}}
	if (r.Backup != nil) == (r.Source != "") {
		return request{}, protocol.Failf(protocol.CauseStoreMisconfigured, "%s: set exactly one of backup and source", fieldRecovery)
	}
	if r.Backup != nil {
		if err := checkRestorable(r.Backup.Name, named); err != nil {
			return request{}, err
		}
		q.Cluster, q.ArchiveID, q.BackupID = named.Spec.Cluster.Name, named.Status.ArchiveID, named.Status.BackupID
		q.source = named.Status.Store
		return q, nil
	}
	i := slices.IndexFunc(c.Spec.ExternalClusters, func(e api.ExternalCluster) bool { return e.Name == r.Source })
	if i < 0 {
		return request{}, protocol.Failf(protocol.CauseStoreMisconfigured,
			"%s.source: spec.externalClusters has no entry %q; add one with the source's store", fieldRecovery, r.Source)
	}
	q.Cluster, q.ArchiveID, q.BackupID = r.Source, r.ArchiveID, r.BackupID
	q.source, q.field = c.Spec.ExternalClusters[i].Store, fmt.Sprintf("spec.externalClusters[%d]", i)
	return q, nil
}

func recoveryTarget(r *api.RecoveryConfiguration) (protocol.Target, error) {
	t := r.RecoveryTarget
	if t == nil {
		t = &api.RecoveryTarget{TargetImmediate: r.Backup != nil || r.BackupID != ""}
	}
	return protocol.TargetText{Time: t.TargetTime, GTID: t.TargetGTID, BeforeGTID: t.TargetBeforeGTID, Immediate: t.TargetImmediate}.Parse()
}

func checkRestorable(name string, b *api.Backup) error {
	if b != nil && b.IsLogical() {
		return protocol.Failf(protocol.CauseLogicalBackup,
			"%s.backup: Backup %s is a logical backup, which is no base of a recovery; name it in %s.backup instead", fieldRecovery, name, fieldImport)
	}
	return checkCompleted(fieldRecovery, name, b)
}

func checkCompleted(field, name string, b *api.Backup) error {
	switch {
	case b == nil:
		return protocol.Failf(protocol.CauseBackupNotFound,
			"%s.backup: Backup %s does not exist in this namespace; correct the name, or use source to read it from the store", field, name)
	case b.Status.Phase == api.BackupFailed:
		return protocol.Failf(protocol.CauseBackupNotFound, "%s.backup: Backup %s failed; name a completed one", field, name)
	case b.Status.Phase != api.BackupCompleted:
		return waiting("waiting for Backup %s to complete", name)
	}
	return nil
}

// recordRecovery copies the outcome of a recovery to the status. It does not change once the Cluster is established.
func recordRecovery(f *facts, next *api.ClusterStatus) {
	if next.Recovery != nil && f.cluster.Established() {
		return
	}
	for _, instance := range f.cluster.Status.InstanceNames {
		// The outcome of a replica cluster's dump names no backup.
		if report := f.reports[instance]; report != nil && report.Recovered != nil && report.Recovered.BackupID != "" {
			r := report.Recovered
			next.Recovery = &api.RecoveryStatus{ArchiveID: r.ArchiveID, BackupID: r.BackupID, EndGTID: r.End.String(), Warning: r.Warning}
			if !r.EndTime.IsZero() {
				next.Recovery.EndTime = new(metav1.NewMicroTime(r.EndTime.Truncate(time.Microsecond)))
			}
			return
		}
	}
}

// warnOfRecovery emits the warning of a recovery when it first reaches the status.
func (p *pass) warnOfRecovery() {
	if r := p.next.Recovery; r != nil && r.Warning != "" && p.cluster.Status.Recovery == nil {
		p.warn("recovery", api.EventRecoveryWarning, "%s", r.Warning)
	}
}

// parentKnown reports whether it is settled which archive, if any, this Cluster's archive descends from. A running primary
// settles it even without an outcome: the status may have been lost after the recovered instance was replaced.
func parentKnown(f *facts, next *api.ClusterStatus) bool {
	if f.cluster.Recovery() == nil || next.Recovery != nil {
		return true
	}
	primary := f.primary()
	return primary != nil && primary.MySQL != nil && primary.Provision == nil
}

// recovered is the condition Recovered; nil if the Cluster has none.
func recovered(f *facts, next *api.ClusterStatus) *metav1.Condition {
	if r := next.Recovery; r != nil {
		message := fmt.Sprintf("recovered from backup %s of archive %s", r.BackupID, r.ArchiveID)
		if r.EndTime != nil {
			message += " to " + r.EndTime.UTC().Format(time.RFC3339Nano)
		}
		if r.Warning != "" {
			message += ". " + r.Warning
		}
		return condition(metav1.ConditionTrue, api.ReasonRecoveryCompleted, message)
	}
	if !f.recovering() {
		return nil
	}
	provision, first := &protocol.Provision{}, ""
	for _, instance := range f.cluster.Status.InstanceNames {
		if report := f.reports[instance]; report != nil && report.Provision != nil {
			provision, first = report.Provision, instance
			break
		}
	}
	copying := provision.Step == protocol.StepRestoring || provision.Step == protocol.StepReplaying
	switch {
	case f.sourceProblem != nil && !copying: // a running recovery has the settings it needs
		return condition(metav1.ConditionFalse, f.sourceProblem.reason, f.sourceProblem.message)
	case provision.Cause != "":
		return f.storeFailure(first, protocol.Failure{Cause: provision.Cause, Message: provision.LastError})
	}
	return condition(metav1.ConditionFalse, api.ReasonProvisioning, "the recovery is in progress; status.phaseReason shows its step")
}
