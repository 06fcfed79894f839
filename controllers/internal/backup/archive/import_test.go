package archive

import (
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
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

func TestImportRequestFollowsTheSpec(t *testing.T) {
	byName := api.BackupReference{Backup: &corev1.LocalObjectReference{Name: "dump"}}
	for _, tc := range []struct {
		name  string
		from  api.BackupReference
		named *api.Backup
		want  string // cluster, archive, backup and databases; or the reason of the refusal
	}{
		{"a source", api.BackupReference{Source: "old", BackupID: "b"}, nil, "old//b/app"},
		{"a Backup", byName, healthy().addLogical("dump", api.BackupCompleted, noon), "c1/uid/dump/app"},
		{"a running Backup", byName, healthy().addLogical("dump", api.BackupRunning, noon), "Provisioning"},
		{"a base backup", byName, healthy().add("dump", api.BackupCompleted, noon), "BackupNotFound"},
		{"an unknown Backup", byName, nil, "BackupNotFound"},
		{"an unknown source", api.BackupReference{Source: "other"}, nil, "StoreMisconfigured"},
		{"neither", api.BackupReference{}, nil, "StoreMisconfigured"},
	} {
		c := archivingCluster()
		imports(c, tc.from)
		var got string
		if q, err := importRequest(c, tc.named); err == nil {
			got = strings.Join(append([]string{q.Cluster, q.ArchiveID, q.BackupID}, q.Import.Databases...), "/")
		} else {
			p, _ := classify(err)
			got = p.reason
		}
		if got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
		}
	}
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
	f.cluster.Spec.Backup.ContinuousArchiving = nil
	f.reports["c1-1"] = &protocol.Report{MySQL: &protocol.MySQL{}}
	dump := f.addLogical("dump", api.BackupCompleted, noon.Add(-time.Hour))
	s := f.step(0)
	g.Expect(s.Backup.LastSuccessful).To(BeNil())
	g.Expect(shown(s, api.ConditionRecoverable)).To(Equal("False/NoBaseBackup"))
	g.Expect(pruneDue(f, s)).To(BeTrue())
	g.Expect(expired(f, noon)).To(BeEmpty())
	g.Expect(expiredLogical(f, noon)).To(HaveLen(1))
	g.Expect(protocol.CauseOf(checkRestorable("dump", dump))).To(Equal(protocol.CauseLogicalBackup))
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
