package bootstrap

import (
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

const fieldImport = "spec.bootstrap.initdb.import"

// importing reports whether bootstrap.initdb.import still applies.
func importing(c *api.Cluster) bool { return c.Spec.Import() != nil && !c.Established() }

func importSource(c *api.Cluster) *Source {
	return &Source{BackupReference: c.Spec.Import().BackupReference, Field: fieldImport, cluster: c, begin: beginImport, checkMethod: checkLogical}
}

func beginImport(c *api.Cluster) (protocol.Recovery, error) {
	selection := &protocol.DatabaseSelection{}
	for _, name := range c.Spec.Import().Databases {
		selection.Databases = append(selection.Databases, string(name))
	}
	return protocol.Recovery{Import: selection}, nil
}

func checkLogical(b *api.Backup) error {
	if !b.IsLogical() {
		return protocol.Failf(protocol.CauseBackupNotFound,
			"%s.backup: Backup %s is not a logical backup; take one with method logical, or use bootstrap.recovery", fieldImport, b.Name)
	}
	return nil
}

// importOutcome is what the first instance has imported; nil if no report has it.
func (p Progress) importOutcome() *protocol.Imported {
	for _, report := range p.Reports {
		if report.Recovered != nil && report.Recovered.Imported != nil {
			return report.Recovered.Imported
		}
	}
	return nil
}

// Imported is the condition Imported; nil if the Cluster has none. Once true, it outlasts the instance that imported.
func (p Progress) Imported() *metav1.Condition {
	stored := meta.FindStatusCondition(p.Cluster.Status.Conditions, api.ConditionImported)
	switch outcome := p.importOutcome(); {
	case outcome != nil && outcome.Host != "":
		return serverImported(outcome)
	case outcome != nil:
		message := fmt.Sprintf("imported %d tables with %d rows from backup %s of %s, as of %s",
			outcome.Tables, outcome.Rows, outcome.BackupID, outcome.Server, outcome.ConsistentAt.UTC().Format(time.RFC3339))
		if outcome.Warning != "" {
			message += "; " + outcome.Warning
		}
		return condition(metav1.ConditionTrue, api.ReasonImportCompleted, message)
	case p.Cluster.AwaitsServerImport():
		return p.importingServer()
	case importing(p.Cluster):
	case stored != nil && stored.Status == metav1.ConditionTrue:
		return stored
	case p.Cluster.Spec.Import() == nil:
		return nil
	default:
		return condition(metav1.ConditionUnknown, api.ReasonImportUnconfirmed, "no instance reports the import. If the Cluster adopted volumes, "+
			"nothing was imported: check the data, and create a new Cluster to import it")
	}
	return p.unfinished("import", protocol.StepImporting, protocol.StepChecking)
}

// ImportWarning returns the warning of an import when it first reaches the status, and "" otherwise.
func (p Progress) ImportWarning() string {
	if o := p.importOutcome(); o != nil && !meta.IsStatusConditionTrue(p.Cluster.Status.Conditions, api.ConditionImported) {
		return o.Warning
	}
	return ""
}
