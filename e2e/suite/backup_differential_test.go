package suite

import (
	"context"
	"testing"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// The recovery needs the full backup, although its Backup was deleted with reclaimPolicy Delete.
func aPointInTimeIsRecoveredFromADifferentialBackup(t *testing.T) {
	e, g, ctx := environment(t), NewWithT(t), t.Context()
	bucket := newBucket(t, namespace, "differential")
	source := newCluster("differential", 1)
	source.Spec.Backup = framework.Archiving(bucket.Store())
	key := create(t, e, source)
	explainFailure(t, e, key)
	ready(t, e, key)
	db, err := e.Database(ctx, key)
	must(t, err)
	run := func(statements string) {
		must(t, e.SQL(ctx, named(key, status(t, e, key).Status.CurrentPrimary), key.Name, statements))
	}
	becomesTrue(t, e, key, api.ConditionRecoverable)
	g.Eventually(func() []api.Backup { return backupsOf(t, e, key) }, readyWithin, "200ms").
		Should(ConsistOf(HaveField("Status.Type", api.BackupFull)))
	full := &backupsOf(t, e, key)[0]

	run("CREATE TABLE app.history (id BIGINT PRIMARY KEY); INSERT INTO app.history VALUES (1)")
	plugin(t, e, key, "backup", key.Name, "--name", "differential-daily", "--type", "differential", "--wait")
	daily := &api.Backup{}
	must(t, e.Client.Get(ctx, named(key, "differential-daily"), daily))
	t.Cleanup(func() { _ = e.Client.Delete(context.Background(), daily) })
	g.Expect(daily.Status).To(And(HaveField("Type", api.BackupDifferential), HaveField("BaseBackupID", full.Status.BackupID)))
	t.Logf("the full backup has %d bytes, the differential one %d", full.Status.Size, daily.Status.Size)
	g.Expect(daily.Status.Size).To(BeNumerically("<", full.Status.Size))

	run("INSERT INTO app.history VALUES (2)")
	target := targetNow(t)
	targetNow(t)
	run("INSERT INTO app.history VALUES (3)")
	must(t, e.AwaitArchived(ctx, db, readyWithin))

	_, err = e.Kubectl(ctx, "-n", key.Namespace, "patch", "mybackup", full.Name, "--type=merge", "-p", `{"spec":{"reclaimPolicy":"Delete"}}`)
	must(t, err)
	g.Eventually(func() ([]string, error) {
		err := e.Client.Get(ctx, named(key, full.Name), full)
		return full.Finalizers, err
	}, readyWithin, "200ms").ShouldNot(BeEmpty())
	must(t, e.Client.Delete(ctx, full))
	g.Eventually(func() []api.Backup { return backupsOf(t, e, key) }, readyWithin, "200ms").Should(ConsistOf(HaveField("Name", daily.Name)))

	recovered := create(t, e, withNewPassword(t, e, tested.RecoveredCluster(named(key, "differential-copy"), key.Name, bucket.Store(), target)))
	explainFailure(t, e, recovered)
	ready(t, e, recovered)
	g.Expect(recoveredKeys(t, e, recovered, "history")).To(Equal([]int64{1, 2}))
	becomesTrue(t, e, recovered, api.ConditionRecovered)
	g.Expect(status(t, e, recovered).Status.Recovery).To(HaveField("BackupID", daily.Status.BackupID))
}
