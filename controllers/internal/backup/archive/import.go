package archive

import (
	"context"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

const fieldImport = "spec.bootstrap.initdb.import"

// importing reports whether bootstrap.initdb.import still applies.
func (f *facts) importing() bool { return f.cluster.Spec.Import() != nil && !f.cluster.Established() }

// importFile fills the recovery's file with the request for an import.
func (p *pass) importFile(ctx context.Context, f file) file {
	c := p.cluster
	var named *api.Backup
	if ref := c.Spec.Import().Backup; ref != nil {
		named = &api.Backup{}
		if err := p.Client.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: ref.Name}, named); apierrors.IsNotFound(err) {
			named = nil
		} else if err != nil {
			f.err = fmt.Errorf("reading Backup %s: %w", ref.Name, err)
			return f
		}
	}
	q, err := importRequest(c, named)
	switch {
	case err != nil:
	case named != nil:
		q.Store, err = p.reachBackup(ctx, fieldImport, named)
	default:
		q.Store, err = p.reach(ctx, q.field, q.source, f.server)
	}
	if f.err = err; err == nil {
		f.content, f.served = q.Recovery, q.Store.Server != nil
	}
	return f
}

// importRequest translates bootstrap.initdb.import. named is the Backup that it names; nil if that does not exist.
func importRequest(c *api.Cluster, named *api.Backup) (request, error) {
	i := c.Spec.Import()
	q := request{Recovery: protocol.Recovery{Import: &protocol.DatabaseSelection{}, Generation: c.Generation}}
	for _, name := range i.Databases {
		q.Import.Databases = append(q.Import.Databases, string(name))
	}
	if (i.Backup != nil) == (i.Source != "") {
		return request{}, protocol.Failf(protocol.CauseStoreMisconfigured, "%s: set exactly one of backup and source", fieldImport)
	}
	if i.Backup != nil {
		if named != nil && !named.IsLogical() {
			return request{}, protocol.Failf(protocol.CauseBackupNotFound,
				"%s.backup: Backup %s is not a logical backup; take one with method logical, or use bootstrap.recovery", fieldImport, named.Name)
		}
		if err := checkCompleted(fieldImport, i.Backup.Name, named); err != nil {
			return request{}, err
		}
		q.Cluster, q.ArchiveID, q.BackupID = named.Spec.Cluster.Name, named.Status.ArchiveID, named.Status.BackupID
		return q, nil
	}
	n := slices.IndexFunc(c.Spec.ExternalClusters, func(e api.ExternalCluster) bool { return e.Name == i.Source })
	if n < 0 {
		return request{}, protocol.Failf(protocol.CauseStoreMisconfigured,
			"%s.source: spec.externalClusters has no entry %q; add one with the source's store", fieldImport, i.Source)
	}
	q.Cluster, q.ArchiveID, q.BackupID = i.Source, i.ArchiveID, i.BackupID
	q.source, q.field = c.Spec.ExternalClusters[n].Store, fmt.Sprintf("spec.externalClusters[%d]", n)
	return q, nil
}

// importOutcome is what the first instance has imported; nil if no report has it.
func (f *facts) importOutcome() *protocol.Imported {
	for _, report := range f.reports {
		if report.Recovered != nil && report.Recovered.Imported != nil {
			return report.Recovered.Imported
		}
	}
	return nil
}

// imported is the condition Imported; nil if the Cluster has none. Once true, it outlasts the instance that imported.
func imported(f *facts) *metav1.Condition {
	stored := meta.FindStatusCondition(f.cluster.Status.Conditions, api.ConditionImported)
	switch outcome := f.importOutcome(); {
	case outcome != nil:
		message := fmt.Sprintf("imported %d tables with %d rows from backup %s of %s, as of %s",
			outcome.Tables, outcome.Rows, outcome.BackupID, outcome.Server, outcome.ConsistentAt.UTC().Format(time.RFC3339))
		if outcome.Warning != "" {
			message += "; " + outcome.Warning
		}
		return condition(metav1.ConditionTrue, api.ReasonImportCompleted, message)
	case f.importing():
	case stored != nil && stored.Status == metav1.ConditionTrue:
		return stored
	case f.cluster.Spec.Import() == nil:
		return nil
	default:
		return condition(metav1.ConditionUnknown, api.ReasonImportUnconfirmed, "no instance reports the import. If the Cluster adopted volumes, "+
			"or an older operator created it, the backup was not loaded: check the data, and create a new Cluster to import it")
	}
	provision, first := &protocol.Provision{}, ""
	for _, instance := range f.cluster.Status.InstanceNames {
		if report := f.reports[instance]; report != nil && report.Provision != nil {
			provision, first = report.Provision, instance
			break
		}
	}
	loading := provision.Step == protocol.StepImporting || provision.Step == protocol.StepChecking
	switch {
	case f.sourceProblem != nil && !loading: // a running import has the settings it needs
		return condition(metav1.ConditionFalse, f.sourceProblem.reason, f.sourceProblem.message)
	case provision.Cause != "":
		return f.storeFailure(first, protocol.Failure{Cause: provision.Cause, Message: provision.LastError})
	}
	return condition(metav1.ConditionFalse, api.ReasonProvisioning, "the import is in progress; status.phaseReason shows its step")
}

// warnOfImport emits the warning of an import when it first reaches the status.
func (p *pass) warnOfImport() {
	if o := p.importOutcome(); o != nil && o.Warning != "" && !meta.IsStatusConditionTrue(p.cluster.Status.Conditions, api.ConditionImported) {
		p.warn("import", api.EventImportWarning, "%s", o.Warning)
	}
}

// lastLogical is when the archive's newest logical Backup stopped, completed or not; nil without one.
func (f *facts) lastLogical() (last *metav1.Time) {
	for i := range f.backups {
		if b := &f.backups[i]; b.IsLogical() && b.Status.StoppedAt != nil && f.inArchive(b) && (last == nil || last.Before(b.Status.StoppedAt)) {
			last = b.Status.StoppedAt
		}
	}
	return last
}

// dumpedSince reports whether a failed Backup is a logical one that a later one has made up for. The time of the last
// successful backup, with which an alert compares failures, does not show that.
func (f *facts) dumpedSince(failed *api.Backup) bool {
	return failed.IsLogical() && slices.ContainsFunc(f.backups, func(b api.Backup) bool {
		return b.IsLogical() && b.Status.Phase == api.BackupCompleted && stoppedAt(&b).After(stoppedAt(failed))
	})
}
