package suite

import (
	"regexp"
	"testing"

	. "github.com/onsi/gomega"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/protocol"
)

const earlierPatch, laterPatch = "8.4.0", "8.4"

// The instance runs MySQL 8.4.0. On every other node its tag then moves to a later patch, and one of them runs a backup.
func TestTwoPatchVersionsUnderOneTag(t *testing.T) {
	extended(featureBackup).require(t)
	onlyMySQL(t, "the lab has one patch version of each MariaDB series")
	e, nodes := environment(t), &corev1.NodeList{}
	must(t, e.Client.List(t.Context(), nodes))
	if len(nodes.Items) < 2 {
		t.Skip("it needs two nodes")
	}
	for _, version := range []string{earlierPatch, laterPatch} {
		must(t, loadServer(e, framework.MySQLSeries(version)))
	}
	t.Run("pulled", func(t *testing.T) { backUpAfterTheTagMoves(t, e, nodes.Items, "tag-pulled", true) })
	t.Run("imported", func(t *testing.T) { backUpAfterTheTagMoves(t, e, nodes.Items, "tag-imported", false) })
}

func backUpAfterTheTagMoves(t *testing.T, e *framework.Environment, nodes []corev1.Node, name string, hasDigest bool) {
	t.Helper()
	g, ctx, repository := NewWithT(t), t.Context(), "lab.local/"+name
	images := func(node string, args ...string) string {
		out, err := e.Lab.Exec(ctx, node, append([]string{"ctr", "-n", "k8s.io", "images"}, args...)...)
		must(t, err)
		return out
	}
	earlier, tag := "lab.local/mysql:"+earlierPatch, repository+":stable"
	for _, node := range nodes {
		images(node.Name, "tag", "--force", earlier, tag)
		if hasDigest { // A pull adds this name.
			digest := regexp.MustCompile(`sha256:[0-9a-f]{64}`).FindString(images(node.Name, "ls", "name=="+earlier))
			images(node.Name, "tag", "--force", earlier, repository+"@"+digest)
		}
	}
	server, store := framework.MySQLSeries(earlierPatch), newBucket(t, namespace, name).Store()
	c := server.SmallCluster(client.ObjectKey{Namespace: namespace, Name: name}, 1)
	c.Spec.ImageName, c.Spec.Backup = tag, framework.Archiving(store)
	key := createReady(t, e, c)
	explainFailure(t, e, key)
	becomesTrue(t, e, key, api.ConditionRecoverable)
	must(t, e.SQL(ctx, named(key, name+"-1"), name, "CREATE TABLE app.kept (id BIGINT PRIMARY KEY); INSERT INTO app.kept VALUES (7)"))

	b := &api.Backup{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, GenerateName: name + "-"}}
	b.Spec.Cluster.Name = name
	for _, node := range nodes {
		if node.Name != pod(t, e, key, name+"-1").Spec.NodeName {
			images(node.Name, "tag", "--force", "lab.local/mysql:"+laterPatch, tag)
			b.Spec.JobTemplate = &api.JobTemplate{NodeSelector: map[string]string{corev1.LabelHostname: node.Name}}
		}
	}
	must(t, e.Client.Create(ctx, b))
	g.Eventually(func() (*api.Backup, error) { return b, e.Client.Get(ctx, client.ObjectKeyFromObject(b), b) }, readyWithin, "200ms").
		Should(HaveField("Status.Phase", api.BackupCompleted))
	if hasDigest {
		job := &batchv1.Job{}
		must(t, e.Client.Get(ctx, named(key, b.Status.JobName), job))
		g.Expect(job.Spec.Template.Spec.Containers[0].Image).To(HavePrefix(tag + "@sha256:"))
	} else {
		reportsCause(t, e, key, api.ConditionRecoverable, protocol.CauseIncompatibleServer)
		becomesTrue(t, e, key, api.ConditionRecoverable)
	}

	// No binary log is replayed, so only a backup from after the move has the row.
	recovered := create(t, e, withNewPassword(t, e, server.RecoveredCluster(named(key, name+"-copy"), name, store, api.RecoveryTarget{TargetImmediate: true})))
	explainFailure(t, e, recovered)
	ready(t, e, recovered)
	g.Expect(recoveredKeys(t, e, recovered, "kept")).To(Equal([]int64{7}))
}
