package suite

import (
	"context"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/protocol"
)

// A logical backup skips a series, which an upgrade cannot.
func TestLogicalBackupOfAnOlderSeriesIsImported(t *testing.T) {
	extended(featureBackup).parallel(t)
	onlyMySQL(t, "the real-server tests import into and from MariaDB")
	e, g, older := environment(t), NewWithT(t), framework.MySQLSeries("8.0")
	must(t, loadServer(e, older))
	source := older.SmallCluster(client.ObjectKey{Namespace: namespace, Name: "dumped"}, 1)
	source.Spec.Backup = framework.WithoutArchiving(newBucket(t, namespace, "logical").Store())
	from := createReady(t, e, source)
	serverUpgradeSQL(t, e, from, serverUpgradeData+"; CREATE DEFINER = app@'%' VIEW app.total AS SELECT COUNT(*) AS n FROM app.kept; CREATE DATABASE other")

	_, err := e.Plugin(t.Context(), namespace, "backup", from.Name, "--name", "dumped-app", "--method", "logical", "--databases", "app", "--wait")
	must(t, err)
	t.Cleanup(func() {
		_, _ = e.Kubectl(context.WithoutCancel(t.Context()), "-n", namespace, "delete", "mybackup", "dumped-app")
	})
	g.Expect(status(t, e, from).Status.Backup.LastSuccessful).To(BeNil())
	g.Expect(e.Plugin(t.Context(), namespace, "backup", "list", from.Name, "--store")).To(ContainSubstring("dumped-app"))

	c := framework.SmallCluster(client.ObjectKey{Namespace: namespace, Name: "imported"}, 2)
	c.Spec.Bootstrap = &api.BootstrapConfiguration{InitDB: &api.InitDBConfiguration{Database: "app", Import: &api.Import{
		BackupReference: api.BackupReference{Backup: &corev1.LocalObjectReference{Name: "dumped-app"}}, Databases: []api.DatabaseName{"other"},
	}}}
	to := create(t, e, c)
	explainFailure(t, e, to)
	reportsCause(t, e, to, api.ConditionImported, protocol.CauseImportFailed)
	g.Eventually(func() api.Phase { return status(t, e, to).Status.Phase }, "30s", "200ms").Should(Equal(api.PhaseBlocked))

	changeSpec(t, e, to, "/spec/bootstrap/initdb/import/databases", []string{"app"})
	ready(t, e, to)
	becomesTrue(t, e, to, api.ConditionImported)
	const checksum = "SELECT CONCAT((SELECT n FROM app.total), ' ', SUM(CRC32(CONCAT_WS('|', id, name, price, at, HEX(body))))) FROM app.kept"
	for _, name := range status(t, e, to).Status.InstanceNames {
		g.Expect(asked(t, e, to, name, "SELECT VERSION()")).To(HavePrefix("9.7."))
		g.Expect(asked(t, e, to, name, checksum)).To(Equal(asked(t, e, from, from.Name+"-1", checksum)), name)
	}
}
