package suite

import (
	"context"
	"fmt"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/protocol"
)

func TestRestoreSurvivesAFailoverAndRunsOnce(t *testing.T) {
	extended(featureBackup).parallel(t)
	e, g, ctx := environment(t), NewWithT(t), t.Context()
	c := newCluster("restore", 2)
	c.Spec.Backup = framework.Archiving(newBucket(t, c.Namespace, "restore").Store())
	key := create(t, e, c)
	explainFailure(t, e, key)
	t.Cleanup(func() {
		_, err := e.Kubectl(context.Background(), "-n", key.Namespace, "delete", "myrestore", "orders", "refused", "--ignore-not-found", "--wait=false")
		must(t, err)
	})
	ready(t, e, key)
	becomesTrue(t, e, key, api.ConditionRecoverable)
	root := func(statements string) (string, error) {
		out, err := e.Kubectl(ctx, "cnmsql", "-n", key.Namespace, "mysql", key.Name, "--", "-Nse", statements)
		return strings.TrimSpace(out), err
	}
	db, err := e.Database(ctx, key)
	must(t, err)
	rw, err := db.Service("rw")
	must(t, err)
	defer rw.Close()
	_, err = root("USE app; CREATE TABLE orders (id int AUTO_INCREMENT PRIMARY KEY, v varchar(500)); INSERT INTO orders (v) VALUES (REPEAT('x', 500)); " +
		strings.Repeat("INSERT INTO orders (v) SELECT v FROM orders; ", 16) + "CREATE TRIGGER mark BEFORE INSERT ON orders FOR EACH ROW SET NEW.v = 'marked'")
	must(t, err)
	before, err := tested.Executed(ctx, rw)
	must(t, err)
	_, err = root("DROP TABLE app.orders")
	must(t, err)
	after, err := tested.Executed(ctx, rw)
	must(t, err)

	// The DROP is probably not archived yet.
	spec := api.RestoreSpec{
		Cluster: corev1.LocalObjectReference{Name: key.Name}, Tables: []api.TableName{{Database: "app", Name: "orders"}},
		RecoveryTarget: &api.RecoveryTarget{TargetBeforeGTID: after.Minus(before).String()},
	}
	restore := &api.Restore{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: "orders"}, Spec: spec}
	read := func() (api.RestoreStatus, error) {
		now := &api.Restore{}
		err := e.Client.Get(ctx, client.ObjectKeyFromObject(restore), now)
		if now.Status.Error != "" {
			err = StopTrying(fmt.Sprintf("%+v", now.Status))
		}
		return now.Status, err
	}
	must(t, e.Client.Create(ctx, restore.DeepCopy()))
	g.Eventually(read, readyWithin, "50ms").Should(HaveField("Progress", And(Not(BeNil()), HaveField("Step", protocol.StepCopying))))
	old := status(t, e, key).Status.CurrentPrimary
	_, err = e.ForceFailover(ctx, key, old, readyWithin)
	must(t, err)
	g.Expect(read()).To(HaveField("Phase", api.RestoreRunning), "the failover interrupted the restore")
	g.Eventually(read, readyWithin, "200ms").Should(And(HaveField("Phase", api.RestoreCompleted), HaveField("Rows", int64(1<<16)), HaveField("Retries", BeZero())))
	ready(t, e, key)
	const count = "SELECT COUNT(*), SUM(v = 'marked') FROM app.orders"
	g.Expect(root("INSERT INTO app.orders (v) VALUES (''); " + count)).To(Equal("65537\t1"))

	// GitOps recreates the object.
	_, err = e.Kubectl(ctx, "-n", key.Namespace, "delete", "myrestore", restore.Name)
	must(t, err)
	must(t, e.Client.Create(ctx, restore.DeepCopy()))
	g.Eventually(read, readyWithin, "200ms").Should(And(HaveField("Phase", api.RestoreCompleted), HaveField("Warning", Not(BeEmpty()))))

	_, err = e.Plugin(ctx, key.Namespace, "restore", key.Name, "--name", "refused", "--tables", "app.orders", "--wait", "--timeout", "5m")
	g.Expect(err).To(MatchError(ContainSubstring(string(protocol.CauseTableExists))))
	g.Expect(root(count)).To(Equal("65537\t1"))
	g.Eventually(root, "1m", "1s").WithArguments("SELECT User FROM mysql.user WHERE User LIKE 'cnmsql-restore-%'; SHOW DATABASES LIKE 'cnmsql\\_restore\\_%'").Should(BeEmpty())
	must(t, e.AwaitArchived(ctx, db, readyWithin))
}
