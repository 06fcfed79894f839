package archive

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/backup/bootstrap"
	"cnmsql.co/operator/internal/protocol"
)

func imports(c *api.Cluster, from api.BackupReference) {
	c.Spec.Bootstrap = &api.BootstrapConfiguration{InitDB: &api.InitDBConfiguration{Import: &api.Import{BackupReference: from, Databases: []api.DatabaseName{"app"}}}}
	c.Spec.ExternalClusters = []api.ExternalCluster{{Name: "old", Store: bucket("source")}}
}

func (f *facts) addLogical(name string, phase api.BackupPhase, at time.Time) *api.Backup {
	f.add(name, phase, at)
	b := &f.backups[len(f.backups)-1]
	b.Spec.Method, b.Status.Method, b.Status.ConsistentAt = api.BackupMethodLogical, api.BackupMethodLogical, new(metav1.NewMicroTime(at))
	return b
}

func TestTheConditionImportedReportsOnlyWhatAnInstanceHasReported(t *testing.T) {
	g, f := NewWithT(t), healthy()
	imports(f.cluster, api.BackupReference{Source: "old"})
	g.Expect(shown(f.step(0), api.ConditionImported)).To(Equal("Unknown/ImportUnconfirmed"))

	f.cluster.Status = api.ClusterStatus{InstanceNames: []string{"c1-1"}}
	g.Expect(shown(f.step(0), api.ConditionImported)).To(Equal("False/Provisioning"))
	f.reports["c1-1"] = &protocol.Report{Provision: &protocol.Provision{Cause: protocol.CauseImportFailed}}
	g.Expect(shown(f.step(0), api.ConditionImported)).To(Equal("False/ImportFailed"))
	f.reports["c1-1"] = &protocol.Report{Recovered: &protocol.Recovered{Imported: &protocol.Imported{BackupID: "dump"}}}
	g.Expect(f.step(0).Recovery).To(BeNil())

	establish(&f.cluster.Status)
	delete(f.reports, "c1-1")
	g.Expect(shown(f.step(0), api.ConditionImported)).To(Equal("True/ImportCompleted"))
}

func TestALogicalBackupIsNoBase(t *testing.T) {
	g, f := NewWithT(t), healthy()
	f.cluster.Spec.Backup.ContinuousArchiving.Enabled = new(false)
	f.reports["c1-1"] = &protocol.Report{MySQL: &protocol.MySQL{}}
	f.addLogical("dump", api.BackupCompleted, noon.Add(-time.Hour))
	s := f.step(0)
	g.Expect(s.Backup.LastSuccessful).To(BeNil())
	g.Expect(shown(s, api.ConditionRecoverable)).To(Equal("False/NoBaseBackup"))
	g.Expect(pruneDue(f, s)).To(BeTrue())
	g.Expect(expired(f, noon)).To(BeEmpty())
	g.Expect(expiredLogical(f, noon)).To(HaveLen(1))
}

func TestALaterLogicalBackupEndsTheFailureOfOnlyALogicalOne(t *testing.T) {
	g, f := NewWithT(t), healthy()
	f.addLogical("failed", api.BackupFailed, noon.Add(-2*time.Hour))
	g.Expect(gauges(f, f.step(0))).To(HaveKey(lastFailure))
	f.addLogical("dump", api.BackupCompleted, noon.Add(-time.Hour))
	g.Expect(gauges(f, f.step(0))).NotTo(HaveKey(lastFailure))
	f.add("clone", api.BackupFailed, noon.Add(-3*time.Hour))
	g.Expect(gauges(f, f.step(0))).To(HaveKey(lastFailure))
}

func TestTheImportOfAServerNeedsNoStoreAndShowsItsProblems(t *testing.T) {
	g, f := NewWithT(t), healthy()
	imports(f.cluster, api.BackupReference{Source: "old"})
	f.cluster.Spec.ExternalClusters = []api.ExternalCluster{{Name: "old", ConnectionParameters: &api.ConnectionParameters{}}}
	f.cluster.Status = api.ClusterStatus{InstanceNames: []string{"c1-1"}}
	g.Expect(bootstrap.SourceOf(f.cluster)).To(BeNil())
	failing := func(problems ...protocol.SourceProblem) string {
		f.reports["c1-1"] = &protocol.Report{Provision: &protocol.Provision{
			Step: protocol.StepCheckingSource, LastError: "why", Source: new(protocol.SourceProblems(problems)),
		}}
		return shown(f.step(0), api.ConditionImported)
	}
	g.Expect(failing(protocol.SourceProblem{Reason: api.ReasonSourceNotChecked})).To(Equal("False/Provisioning"))
	g.Expect(failing(protocol.SourceProblem{Reason: api.ReasonSourceWritable})).To(Equal("False/SourceWritable"))
	g.Expect(failing()).To(Equal("False/ImportFailed"))
	f.cluster.Status.Conditions = []metav1.Condition{{Type: api.ConditionSourceSecretsReady, Reason: api.ReasonSourceSecretInvalid}}
	g.Expect(failing(protocol.SourceProblem{Reason: api.ReasonSourceNotChecked})).To(Equal("False/SourceSecretInvalid"))

	f.reports["c1-1"] = &protocol.Report{Recovered: &protocol.Recovered{Imported: &protocol.Imported{Host: "old"}}}
	f.step(0)
	establish(&f.cluster.Status)
	delete(f.reports, "c1-1")
	f.cluster.Spec.Bootstrap.InitDB.Import, f.cluster.Spec.ExternalClusters = nil, nil
	g.Expect(shown(f.step(0), api.ConditionImported)).To(Equal("True/ServerImported"))
	g.Expect(f.cluster.ImportsAccounts()).To(BeTrue())
}
